/** The sidecar's pages match its sources: error messages, health checks and examples. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import { AgentRuntimeSpec } from '../../../runtime/api/agent-runtime.ts';
import { violationsOf } from '../../../runtime/config/check.ts';
import { portExclusions } from '../../../runtime/config/injection/port-exclusions.ts';
import { isProblem, parseConfig } from '../../../runtime/config/parse-layer.ts';
import { type FailureKind, failureOf } from '../../../runtime/sidecar/capture/failure.ts';
import { degradedChecks, readinessChecks } from '../../../runtime/sidecar/health-checks.ts';
import { namespaceSource } from '../config/layer-values.ts';
import { containerOf, injectedPod } from '../features/injection/fixtures.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');
const sidecar = ['sidecar', 'mutual-tls', 'rollouts'].map((guide) => read(`docs/${guide}.md`)).join('\n');

/** The part under a heading, to the next one. */
function part(heading: string): string {
  const [, after = ''] = read('docs/reference/sidecar.md').split(`${heading}\n`);
  assert.notEqual(after, '', `no heading ${heading}`);
  return after.split(/^#/m)[0] ?? '';
}

/** One iptables error of each kind. */
const failures: Readonly<Record<FailureKind, { readonly output: string; readonly errorCode?: string }>> = {
  'no-program': { output: '', errorCode: 'ENOENT' },
  'no-answer': { output: '', errorCode: 'ETIMEDOUT' },
  'no-capability': { output: 'Permission denied (you must be root)' },
  'lock-file': { output: "can't open lock file /run/xtables.lock: Read-only file system" },
  'lock-held': { output: 'Another app is currently holding the xtables lock' },
  'no-table': { output: "unable to initialize table 'nat'" },
  'no-backend': { output: 'Table does not exist (do you need to insmod?)' },
  'no-match': { output: "Couldn't load match `owner'" },
  other: { output: 'line 3 failed' },
};

test('each error message of proxy-init is documented', () => {
  const words = [...part('## Errors of proxy-init').matchAll(/^\| `([^`]+)`/gm)].map(([, it = '']) => it);
  for (const [kind, ended] of Object.entries(failures)) {
    const { kind: found, sentence } = failureOf({ command: 'x', ...ended });
    assert.equal(found, kind);
    assert.ok(
      words.some((each) => sentence.includes(each)),
      sentence,
    );
  }
});

test('each readiness check is documented, and each line that makes it not ready or degraded', () => {
  const undocumented = (heading: string, checks: readonly string[]) =>
    checks.filter((name) => !part(heading).includes(`\`${name}\``));
  assert.deepEqual(undocumented('## Readiness checks', readinessChecks), []);
  assert.deepEqual(undocumented('## Degraded checks', degradedChecks), []);
});

const examples = [...sidecar.matchAll(/^```yaml\n([\s\S]*?)^```/gm)].map(([, text = '']) => text);

test('every documented example is valid', () => {
  assert.ok(examples.length >= 6);
  for (const text of examples) {
    const value = parse(text) as {
      readonly kind?: string;
      readonly spec?: unknown;
      readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> };
    };
    if (value.kind === 'AgentRuntime') {
      assert.deepEqual(violationsOf(AgentRuntimeSpec, value.spec), [], text);
    } else if (value.kind === 'Service') {
      const { ports = [] } = containerOf(injectedPod(), 'envoy-proxy');
      assert.ok(
        ports.some(
          ({ name, containerPort }) => name === 'rossoctl-in' && text.includes(`targetPort: ${containerPort} `),
        ),
        text,
      );
    } else if (value.kind === 'HorizontalPodAutoscaler') {
      assert.match(text, /type: ContainerResource\n\s+containerResource:\n\s+name: cpu\n\s+container: agent\n/);
    } else if (value.kind === 'Deployment') {
      const [grace = 0, sleep = 0] = [/GracePeriodSeconds: (\d+)/, /sleep: \{ seconds: (\d+)/].map((pattern) =>
        Number(pattern.exec(text)?.[1]),
      );
      assert.ok(grace > sleep, text);
    } else if (value.metadata?.annotations !== undefined) {
      const ports = portExclusions(value.metadata.annotations);
      assert.ok(ports.ok && ports.inbound.length > 0 && ports.outbound.length > 0, text);
    } else {
      const layer = parseConfig(text, namespaceSource);
      assert.ok(!isProblem(layer), isProblem(layer) ? layer.message : '');
    }
  }
});
