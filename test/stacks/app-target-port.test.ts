/** The port that an agent's Service leads to: in mode proxy-sidecar only the proxy's own asks callers for a token. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentProps } from '../../constructs/index.ts';
import { member } from '../../runtime/encoding/json.ts';
import { buildApp } from '../../stacks/app.ts';
import { platformFacts } from '../../stacks/platform-facts.ts';
import type { PlatformSettings } from '../../stacks/settings-schema.ts';
import { manifestsOf } from '../../stacks/tree.ts';

const explicit = { authBridge: { mode: 'proxy-sidecar' } } as const;
const captured = { authBridge: { mode: 'envoy-sidecar' } } as const;
const runtime = { authBridgeMode: 'proxy-sidecar' } as const;

const rows: readonly (readonly [
  what: string,
  platform: PlatformSettings | undefined,
  props: Partial<AgentProps>,
  ofAgentAndTool: readonly unknown[],
])[] = [
  ['by default', {}, {}, ['a2a', 'http']],
  ['its own mode, on an unknown platform', undefined, { runtime }, [15_124, 'http']],
  [
    'its own mode, and the platform’s port',
    { config: { proxy: { inboundPort: 16_000 } } },
    { runtime },
    [16_000, 'http'],
  ],
  ['the platform’s mode', { config: explicit }, {}, [15_124, 'http']],
  [
    'the same where tools are injected',
    { config: explicit, featureGates: { injectTools: true } },
    {},
    [15_124, 15_124],
  ],
  ['the namespace’s mode', { namespaces: [{ name: 'team1', defaults: explicit }] }, {}, [15_124, 'http']],
  [
    'a namespace that captures',
    { config: explicit, namespaces: [{ name: 'team1', defaults: captured }] },
    {},
    ['a2a', 'http'],
  ],
  ['an agent that captures', { config: explicit }, { runtime: { authBridgeMode: 'envoy-sidecar' } }, ['a2a', 'http']],
  [
    'an agent without sidecars',
    { config: explicit },
    { runtime, labels: { 'rossoctl.io/inject': 'disabled' } },
    ['a2a', 'http'],
  ],
  ['a platform without proxies', { config: explicit, featureGates: { envoyProxy: false } }, {}, ['a2a', 'http']],
  ['a port of its own choice', { config: explicit }, { targetPort: 9000 }, [9000, 9000]],
];

for (const [what, platform, props, expected] of rows) {
  test(`the Service's target port: ${what}`, () => {
    const own = { image: 'a:1', ...props };
    const agents = { platform: 'p', namespace: 'team1', agents: { a: own }, tools: { t: own } };
    const manifests = manifestsOf(buildApp({ environment: 't', agents }, platform && platformFacts('p', platform)));
    const ports = manifests.filter(({ kind }) => kind === 'Service').flatMap((each) => member(each, 'spec', 'ports'));
    assert.deepEqual(
      ports.map((port) => member(port, 'targetPort')),
      expected,
    );
  });
}
