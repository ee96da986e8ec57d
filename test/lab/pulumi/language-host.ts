// A minimal replacement for Pulumi's Node.js language host. The CLI starts it, reads the port that it listens on, and
// asks it to run programs, which it does with the SDK's own runner.
import { type ChildProcess, spawn } from 'node:child_process';
import { createRequire, flushCompileCache } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import grpc, { type ServerUnaryCall, type sendUnaryData, type UntypedServiceImplementation } from '@grpc/grpc-js';
import service from '@pulumi/pulumi/proto/language_grpc_pb.js';
import messages, { type RunRequest, type RunResponse } from '@pulumi/pulumi/proto/language_pb.js';
import plugin from '@pulumi/pulumi/proto/plugin_pb.js';
import { nodeFlags } from '../node-flags.ts';

// The CLI kills this process, and Node would write its cache only at an orderly exit.
flushCompileCache();

const engine = process.argv.at(-1) ?? '';
/** The exit code of the SDK's runner when it has logged the error itself. */
const exitAfterLogging = 32;
const runnerFlags = [
  ...nodeFlags,
  // The SDK would set this flag later. Setting it here gives the program a separate compile cache, so that it does not
  // invalidate the cache of the tests.
  '--allow-natives-syntax',
  `--require=${fileURLToPath(import.meta.resolve('./without-source-maps.ts'))}`,
];
const runnerModule = '@pulumi/pulumi/cmd/run/index.js';

/**
 * The arguments of Node for the runner of the project's own SDK. A project without one links to this checkout's
 * sources. Only the checkout's SDK gets the flags that save time, because they swap in the checkout's libraries.
 */
function runnerFor(programDirectory: string): readonly string[] {
  const ofCheckout = fileURLToPath(import.meta.resolve(runnerModule));
  const require = createRequire(path.join(programDirectory, 'index.js'));
  try {
    const own = require.resolve(runnerModule);
    return own === ofCheckout ? [...runnerFlags, own] : [own];
  } catch {
    return [...runnerFlags, ofCheckout];
  }
}

const running = new Set<ChildProcess>();
// A program that waits for agents would outlive a CLI that was killed.
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

function run({ request }: ServerUnaryCall<RunRequest, RunResponse>, answer: sendUnaryData<RunResponse>): void {
  const info = request.getInfo();
  const options = {
    organization: request.getOrganization(),
    project: request.getProject(),
    stack: request.getStack(),
    'root-directory': info?.getRootDirectory() ?? '',
    pwd: request.getPwd(),
    parallel: String(request.getParallel()),
    monitor: request.getMonitorAddress(),
    engine,
    'dry-run': request.getDryrun() ? 'true' : '',
  };
  const flags = Object.entries(options).flatMap(([name, value]) => (value === '' ? [] : [`--${name}=${value}`]));
  const cwd = info?.getProgramDirectory() ?? request.getPwd();
  // As in Pulumi's own host, ts-node is on unless `runtime.options.typescript` of Pulumi.yaml turns it off.
  const { typescript = true } = info?.getOptions()?.toJavaScript() ?? {};
  const child = spawn(process.execPath, [...runnerFor(cwd), ...flags, info?.getEntryPoint() ?? '.'], {
    cwd,
    env: {
      ...process.env,
      PULUMI_CONFIG: JSON.stringify(Object.fromEntries(request.getConfigMap().entries())),
      PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(request.getConfigsecretkeysList()),
      PULUMI_NODEJS_TYPESCRIPT: String(typescript !== false),
    },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  running.add(child);
  child.once('error', (error) => answer(error));
  child.once('exit', (code, signal) => {
    running.delete(child);
    const response = new messages.RunResponse();
    if (code === exitAfterLogging) response.setBail(true);
    else if (code !== 0) response.setError(`the program ended with ${signal ?? `exit code ${code}`}`);
    answer(null, response);
  });
}

const reply =
  (make: () => unknown) =>
  (_: unknown, answer: sendUnaryData<unknown>): void =>
    answer(null, make());

function pluginInfo(): unknown {
  const info = new plugin.PluginInfo();
  info.setVersion('1.0.0');
  return info;
}

// Methods that are not listed here respond with "not implemented".
const handlers = {
  run,
  getPluginInfo: reply(pluginInfo),
  getRequiredPackages: reply(() => new messages.GetRequiredPackagesResponse()),
  getProgramDependencies: reply(() => new messages.GetProgramDependenciesResponse()),
} as unknown as UntypedServiceImplementation;

const server = new grpc.Server({ 'grpc.max_receive_message_length': -1 });
server.addService(service.LanguageRuntimeService, handlers);
server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (error, port) => {
  if (error !== null) throw error;
  process.stdout.write(`${port}\n`);
});

// A CLI that is killed does not stop its plugins.
const parent = process.ppid;
setInterval(() => {
  if (process.ppid !== parent) process.exit();
}, 1_000);
