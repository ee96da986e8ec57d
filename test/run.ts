/** Runs the test suite: pure tests in one process a core, whole programs and cluster tests file by file; ends with one plain line. */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, constants, setPriority } from 'node:os';
import path from 'node:path';
import { run } from 'node:test';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundle } from '../scripts/bundle.ts';
import { startPool } from './lab/control-plane-pool.ts';
import { bundleLibraries } from './lab/library-bundles.ts';
import { ensureNodePackages } from './lab/node/packages.ts';
import { nodeFlags, shortRunFlags } from './lab/node-flags.ts';
import { makeOwnedDir } from './lab/owned-dir.ts';
import { reportToStderr } from './lab/progress.ts';
import { type Part, runAfter } from './support/after-build.ts';
import { runWhileIdle } from './support/pool.ts';
import { type Counts, createTally, type Tally } from './support/tally.ts';
import { measureTimes } from './support/times.ts';

const root = path.resolve(import.meta.dirname, '..');
const usage = `usage: npm test -- [--unit | --cluster] [--times] [FILE…]

  --unit      pure tests only: no cluster, no program of its own
  --cluster   only the tests that need a real API server
  --times     at the end, tables of the slowest files and of CPU time by program (Linux)
  FILE…       only these files
`;

const { values, positionals } = readCommandLine();

function readCommandLine() {
  const flag = { type: 'boolean' } as const;
  try {
    const options = { unit: flag, cluster: flag, times: flag, help: { ...flag, short: 'h' } };
    return parseArgs({ allowPositionals: true, options });
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}`);
    return process.exit(2);
  }
}

/** Programs and servers of ours as they run, without a cluster. */
const processPatterns = ['test/process/*.test.ts', 'test/sidecar-{capture,envoy}/**/*.test.ts'];
/** Modules on real sockets and timers. They start no program, so they share the processes of the pure tests. */
const ioPatterns = ['test/process/io/*.test.ts'];
const unitPatterns = [
  'test/security/*.test.ts',
  'test/*.test.ts',
  'test/{runtime,constructs,stacks,scripts,examples,images,chaos}/**/*.test.ts',
  'test/compatibility/*.test.ts',
];
/** Files with a node or a busy Keycloak. */
const heavy = [
  'sidecar-cluster/sidecar',
  'identity-cluster/identity',
  'examples-cluster/newcomer',
  'chaos-cluster/node',
  'pulumi-cluster/platform',
  'node-cluster/operator',
  'node-cluster/network-policies',
];
/** Files that take longest, or mostly wait: begun first, in this order, so that no core waits for them at the end. */
const longest = [
  ...heavy,
  'operator-cluster/leader',
  'spire-cluster/workload-identity',
  'policy-cluster/install',
  'admission-cluster/admission',
  'engine-cluster/engine',
  'operator-cluster/chaos',
  'operator-cluster/settings',
  'pulumi-cluster/teams',
  'operator-cluster/outage',
  'compatibility/cluster/objects',
  'sidecar-keycloak/keycloak',
  'pulumi-cluster/adoption',
  'pulumi-cluster/life',
  'sync-cluster/discovery',
  'operator-cluster/outliving',
  'spire-cluster/rotation',
  'spire-cluster/strict-pair',
];

/** Tests beside parts whose build takes as long as that of all else: they come last, in this order, each with the options of its builds. */
const slowParts = [
  { options: ['--jaeger'], patterns: ['test/sidecar-envoy/trace*.test.ts'], mayBeMissing: false },
  {
    options: ['--spire'],
    patterns: ['test/spire-cluster/**/*.test.ts'],
    mayBeMissing: false,
  },
  {
    options: ['--python', '--keycloak'],
    patterns: [
      'test/{sidecar-keycloak,identity-cluster,chaos-cluster}/**/*.test.ts',
      // They need Jaeger and SPIRE too, which are built before.
      'test/sidecar-cluster/**/*.test.ts',
      'test/examples-cluster/newcomer.test.ts',
    ],
    mayBeMissing: false,
  },
  // The Node side of Pulumi is tested without its CLI too, so a machine that cannot build that goes without.
  { options: ['--pulumi'], patterns: ['test/{pulumi-cluster,compatibility/pulumi}/**/*.test.ts'], mayBeMissing: true },
  { options: ['--browser'], patterns: ['test/fleet-browser/*.test.ts'], mayBeMissing: false },
];
const clusterPatterns = ['test/*-cluster/**/*.test.ts', 'test/{lab,compatibility/cluster}/**/*.test.ts'];

function files(patterns: readonly string[]): string[] {
  const found = patterns.flatMap((pattern) => globSync(pattern, { cwd: root }));
  const chosen = positionals.map((file) => path.relative(root, path.resolve(file)));
  return longestFirst(found.filter((file) => chosen.length === 0 || chosen.includes(file)));
}

function longestFirst(names: readonly string[]): string[] {
  const rank = (name: string): number => {
    const place = longest.findIndex((each) => name === `test/${each}.test.ts`);
    return place < 0 ? longest.length : place;
  };
  return [...names].sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
}

/** Pure tests share one process a core, up to two. The halves take equally long, and need different libraries. */
async function runUnit(tally: Tally): Promise<void> {
  const isFirst = (file: string) =>
    availableParallelism() < 2 ||
    /^test\/runtime\/(features\/(agent-runtime|injection)|cli|config|encoding)\//.test(file);
  const flags = [...nodeFlags, '--min-semi-space-size=64', '--max-semi-space-size=64'];
  const runPart = async (part: readonly string[]): Promise<void> => {
    const child = spawn(process.execPath, [...flags, 'test/support/unit-part.ts', ...part], {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    let counts: Counts | undefined;
    child.on('message', (message) => (counts = message as Counts));
    const [code, signal] = await once(child, 'close');
    if (counts !== undefined) tally.add(counts);
    if (counts === undefined || code !== 0) tally.fail('unit tests', `their process ended with ${signal ?? code}`);
  };
  const chosen = files(values.unit ? unitPatterns : [...unitPatterns, ...ioPatterns]);
  await Promise.all([...Map.groupBy(chosen, isFirst).values()].map(runPart));
}

/** Each file is a run of its own, so that it is reported as it goes and a hanging one hides no other. */
function runFiles(tally: Tally, chosen: readonly string[]): Promise<void> {
  const how = { cwd: root, execArgv: nodeFlags, timeout: 15 * 60_000 };
  const isHeavy = (file: string) => heavy.some((each) => file === `test/${each}.test.ts`);
  return runWhileIdle(
    chosen.map((file) => ({ run: () => tally.follow(run({ files: [file], ...how })), isHeavy: isHeavy(file) })),
  );
}

/** Some of these files need iptables and ip, which the build of the lab may still be installing. If that fails, the build says so. */
async function runWhileBuilding(tally: Tally, chosen: readonly string[]): Promise<void> {
  if (chosen.length > 0 && process.getuid?.() === 0) await ensureNodePackages(reportToStderr).catch(() => undefined);
  await runFiles(tally, chosen);
}

/** Builds what cluster tests need; on a new machine this takes minutes, so it starts before the pure tests. */
function buildLab(...options: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, ['test/lab/main.ts', 'build', ...options], {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    // What is built beside tests takes only what they leave.
    if (options.length > 0 && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    child.on('error', reject);
    child.on('exit', (code) =>
      code === 0
        ? resolve()
        : reject(new Error(`building the lab failed with exit code ${code}; run: npm run lab -- build`)),
    );
  });
}

/** Bundles the operator once for all tests that start it. Node fills its compile cache only at an orderly exit, hence `--help`. */
async function bundleOperator(): Promise<void> {
  const dir = makeOwnedDir('operator');
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
  const { file } = await bundle('runtime/operator/main.ts', path.join(dir, 'operator.mjs'));
  execFileSync(process.execPath, [...shortRunFlags, file, '--help']);
  Object.assign(process.env, { ROSSOCTL_TEST_OPERATOR: file, ROSSOCTL_TEST_IMAGES: dir });
}

/** Processes that are started with `nodeFlags` find the bundles by this variable. */
async function provideLibraries(): Promise<void> {
  const dir = makeOwnedDir('libraries');
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
  await bundleLibraries(dir);
  process.env['ROSSOCTL_TEST_LIBRARIES'] = dir;
}

/** Fills the compile cache; else each file would start a TypeScript compiler. The first import exits when all are loaded and none has run. */
async function precompile(chosen: readonly string[]): Promise<void> {
  const modules = ['data:text/javascript,process.exit()', ...chosen.map((file) => `./${file}`)];
  const source = modules.map((each) => `import '${each}';`).join('');
  // A file that does not load says so in its own run.
  const how = { cwd: root, stdio: 'ignore' } as const;
  await once(spawn(process.execPath, [...nodeFlags, '--input-type=module', '--eval', source], how), 'exit');
}

/** With all cores taken, CPU time counts and latency does not. Every process of the run inherits these settings. */
function favourThroughput(): void {
  process.env['NODE_COMPILE_CACHE'] = path.join(root, 'node_modules/.cache/compiled');
  // A Go program on one thread that seldom collects garbage needs a quarter less.
  Object.assign(process.env, { GOMAXPROCS: '1', GOGC: '500' });
  if (process.platform !== 'linux') return;
  // Fewer context switches save a tenth: timers may fire 2 ms late, and a process that wakes preempts no other.
  writeFileSync('/proc/self/timerslack_ns', '2000000');
  spawnSync('chrt', ['--batch', '--pid', '0', String(process.pid)]);
}

async function main(): Promise<void> {
  if (values.help) {
    process.stdout.write(usage);
    return;
  }
  favourThroughput();
  const times = values.times ? measureTimes() : undefined;
  const tally = createTally(process.stdout);
  const slow: readonly Slow[] = slowParts.map((part) => ({ ...part, files: values.unit ? [] : files(part.patterns) }));
  const slowFiles = slow.flatMap((part) => part.files);
  const clusterFiles = values.unit ? [] : files(clusterPatterns).filter((file) => !slowFiles.includes(file));
  const processFiles =
    values.cluster || values.unit ? [] : files(processPatterns).filter((file) => !slowFiles.includes(file));
  const prepare = async (): Promise<void> => {
    await Promise.all([bundleOperator(), provideLibraries()]);
    await Promise.all([buildLab(), precompile([...processFiles, ...clusterFiles, ...slowFiles])]);
  };
  const built = clusterFiles.length + slowFiles.length > 0 ? prepare() : Promise.resolve();
  const builds = buildsOf(slow, built);
  if (!values.cluster) await runUnit(tally);
  // They need no lab. If it is built, they fill the time in which cluster tests wait.
  const isBuilt = await Promise.race([
    built.then(
      () => true,
      () => false,
    ),
    setImmediate(false),
  ]);
  if (!isBuilt) await runWhileBuilding(tally, processFiles.splice(0));
  await built.catch(() => undefined);
  // Even a build with nothing to do has had no CPU so far. Taken for a real one, it would leave cores idle at the end.
  await Promise.race([Promise.allSettled(builds.map(({ done }) => done)), sleep(10_000, undefined, { ref: false })]);
  // What is built already joins the others; what is not runs when it is.
  const early = builds.filter(({ isDone }) => isDone());
  const first = {
    files: longestFirst([...processFiles, ...clusterFiles, ...early.flatMap(({ part }) => part.files)]),
    mayBeMissing: false,
  };
  const pool = await startPool();
  const how = { tally, runFiles: (chosen: readonly string[]) => runFiles(tally, chosen) };
  await runAfter(built, first, how);
  for (const build of builds) if (!early.includes(build)) await runAfter(build.done, build.part, how);
  await pool.stop();
  if (times !== undefined) process.stdout.write(times());
  tally.close();
  process.exitCode = tally.failed === 0 && tally.passed > 0 ? 0 : 1;
}

interface Slow extends Part {
  readonly options: readonly string[];
}

interface Build {
  readonly part: Slow;
  readonly done: Promise<void>;
  /** Whether it has succeeded. */
  readonly isDone: () => boolean;
}

/** Builds one slow part after another, after what all need. */
function buildsOf(slow: readonly Slow[], built: Promise<void>): readonly Build[] {
  let before: Promise<unknown> = built;
  return slow.map((part): Build => {
    let isDone = part.files.length === 0;
    const build = async (): Promise<void> => {
      await built;
      for (const option of part.options) await buildLab(option);
      isDone = true;
    };
    const done = part.files.length === 0 ? built : before.then(build, build);
    before = done;
    done.catch(() => undefined);
    return { part, done, isDone: () => isDone };
  });
}

await main();
