/** The paths that the kubelet probes, and probes of a port that the proxy would use. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Container } from '../../../../../runtime/api/kubernetes.ts';
import { probedPaths } from '../../../../../runtime/features/injection/containers/probes.ts';
import { agentPod, judged } from '../fixtures.ts';

const container = (fields: Partial<Container>): Container => ({ name: 'agent', ...fields });

const table: readonly (readonly [what: string, fields: Partial<Container>, paths: readonly string[]])[] = [
  ['nothing', {}, []],
  ['HTTP by number', { livenessProbe: { httpGet: { path: '/live', port: 8000 } } }, ['8000 /live']],
  [
    'HTTP by name',
    {
      ports: [{ name: 'http', containerPort: 8080 }],
      readinessProbe: { httpGet: { path: '/ready?deep=1', port: 'http' } },
    },
    ['8080 /ready?deep=1'],
  ],
  ['a number in quotes', { livenessProbe: { httpGet: { path: '/', port: '8000' } } }, ['8000 /']],
  ['no path', { startupProbe: { httpGet: { port: 8000 } } }, ['8000 /']],
  ['a path without its slash', { startupProbe: { httpGet: { path: 'up', port: 8000 } } }, ['8000 /up']],
  ['a name that no port has', { startupProbe: { httpGet: { path: '/', port: 'admin' } } }, []],
  ['TLS', { livenessProbe: { httpGet: { path: '/live', port: 8443, scheme: 'HTTPS' } } }, []],
  ['gRPC', { livenessProbe: { grpc: { port: 9000 } } }, ['9000 /grpc.health.v1.Health/Check']],
  ['lifecycle hooks', { lifecycle: { preStop: { httpGet: { path: '/bye', port: 8000 } } } }, []],
  [
    'a path that the sidecar would not take',
    { livenessProbe: { httpGet: { path: `/${'x'.repeat(1_024)}`, port: 8000 } } },
    [],
  ],
  [
    'the same twice',
    {
      livenessProbe: { httpGet: { path: '/up', port: 8000 } },
      readinessProbe: { httpGet: { path: '/up', port: 8000 } },
    },
    ['8000 /up'],
  ],
];

test('each probe and hook becomes its port and path', () => {
  for (const [what, one, paths] of table) {
    const found = probedPaths({ containers: [container(one)] }).map(({ port, path }) => `${port} ${path}`);
    assert.deepEqual(found, paths, what);
  }
});

test('init containers are included, and come first', () => {
  const init = container({ startupProbe: { httpGet: { path: '/init', port: 7000 } } });
  const own = container({ livenessProbe: { httpGet: { path: '/live', port: 8000 } } });
  assert.deepEqual(probedPaths({ initContainers: [init], containers: [own] }), [
    { port: 7000, path: '/init' },
    { port: 8000, path: '/live' },
  ]);
});

/** The agent's container → the port that is warned of. */
const misplaced: readonly (readonly [what: string, agent: Partial<Container>, warned: number | undefined])[] = [
  ['TCP at the health port', { readinessProbe: { tcpSocket: { port: 15125 } } as object }, 15125],
  ['HTTP at the health port', { livenessProbe: { httpGet: { path: '/readyz', port: 15125 } } }, 15125],
  ['HTTP at the inbound port', { startupProbe: { httpGet: { path: '/', port: 15124 } } }, 15124],
  ['its own port', { readinessProbe: { httpGet: { path: '/', port: 8080 } } }, undefined],
  [
    'a port of the proxy that it declares',
    { ports: [{ containerPort: 15125 }], readinessProbe: { httpGet: { path: '/', port: 15125 } } },
    undefined,
  ],
  [
    'a port of the proxy that its PORT names',
    { env: [{ name: 'PORT', value: '15125' }], readinessProbe: { httpGet: { path: '/', port: 15125 } } },
    undefined,
  ],
  ['a command', { readinessProbe: { exec: { command: ['true'] } } as object }, undefined],
];

test('a probe on a proxy port belongs to the application, with a warning if the application does not declare that port', () => {
  for (const [what, agent, warned] of misplaced) {
    const { decision } = judged({ pod: agentPod({ container: agent }) });
    assert.equal(decision.reason, 'Injected', what);
    const says = `container agent is probed at port ${warned}, so the proxy uses another `;
    const found = (decision.warnings ?? []).map((warning) => warning.startsWith(says));
    assert.deepEqual(found, warned === undefined ? [] : [true], `${what}: ${decision.warnings?.join()}`);
  }
});
