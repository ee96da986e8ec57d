/** Every mistake that AgentPlatform refuses, with the construct, the prop and what to do. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { AgentPlatform, NamespaceDefaults } from '../../constructs/index.ts';
import { platform, testRefusedProps } from './synthesized.ts';

testRefusedProps('AgentPlatform', platform, [
  [{ image: '' }, /\[test\/rossoctl\] image: "" is not allowed; must be text .*Image/],
  [{ image: 'a b' }, /image: "a b" is not allowed/],
  [{ image: undefined }, /\[test\/rossoctl\] image: is missing; must be text/],
  [
    { image: 'a:undefined' },
    /\[test\/rossoctl\] image: "a:undefined" ends in undefined: it was probably built from a variable that is not set/,
  ],
  [{ replicas: 0 }, /replicas: 0 is not allowed; must be a whole number from 1 to 100/],
  [{ replicas: 1.5 }, /replicas: 1.5/],
  [{ namespace: 'a.b' }, /\[test\/rossoctl\] namespace: "a\.b" is not/],
  [
    { serviceAccountName: 'a" || true || "' },
    /\[test\/rossoctl\] serviceAccountName: .* is not allowed; must .*Name of an object/,
  ],
  [{ deploymentName: '-x' }, /deploymentName: "-x" is not allowed/],
  [{ logLevel: 'trace' }, /logLevel: "trace" .* one of debug, info/],
  [{ certificates: 'me' }, /certificates: "me" .* self-managed, cert-m/],
  [{ imagePullPolicy: 'No' }, /imagePullPolicy: "No" .* one of Alwa/],
  [
    { leaderElection: { renewDeadlineSeconds: 107 } },
    /leaderElection\.leaseDurationSeconds: 15 must be more than leaderElection\.renewDeadlineSeconds \(107\)/,
  ],
  [{ leaderElection: { retryPeriodSeconds: 9 } }, /renewDeadlineSeconds: 10 must be more than 1\.2 times .*\(9\)/],
  [{ apiRequests: { qps: 0 } }, /apiRequests\.qps: 0 is not allowed; must be a number from 1/],
  [{ apiRequests: { burst: -1 } }, /apiRequests\.burst: -1 is not allowed/],
  [{ webhookPort: 443 }, /webhookPort: 443 is not allowed; must be a whole number from 1024 to 65535/],
  [{ webhookPort: 8080 }, /webhookPort: 8080 is taken by metricsPort; choose another/],
  [{ hostNetwork: true, webhookPort: 10250 }, /webhookPort: 10250 is taken by Kubernetes on every node/],
  [
    { hostNetwork: true, verification: { requireSignature: true }, networkPolicies: { enforce: true } },
    /hostNetwork: .*stay isolated; let nodes reach .* set networkPolicies\.nodesAdmitted: true/,
  ],
  [{ nodeSelector: { 'kubernetes.io/os': 'windows' } }, /nodeSelector\.kubernetes\.io\/os: .*Linux only/],
  [{ tolerations: [{ value: 'platform' }] }, /tolerations\[0\]\.key: is missing/],
  [{ affinity: { nodeAfinity: {} } }, /affinity\.nodeAfinity: unknown key; did you mean nodeAffinity/],
  [{ loglevel: 'info' }, /loglevel: unknown key; did you mean logLevel\?/],
  [
    { networkPolicies: { enforce: true } },
    /\[test\/rossoctl\] networkPolicies\.enforce: needs verified signatures: .*none could reach another; set verification\.requireSignature: true/,
  ],
  [
    { verification: { requireSignature: false }, networkPolicies: { enforce: true } },
    /networkPolicies\.enforce: needs verified signatures/,
  ],
  [
    { verification: { audit: true } },
    /\[test\/rossoctl\] verification\.audit: .*without requireSignature there are none; set verification\.requireSignature/,
  ],
  [
    { verification: { trustDomain: 'spiffe://prod.example' } },
    /verification\.trustDomain: "spiffe:\/\/prod\.example" is not allowed/,
  ],
  [
    { verification: { trustBundle: { namespace: 'a.b' } } },
    /verification\.trustBundle\.namespace: "a\.b" is not allowed/,
  ],
  [{ verification: { trustBundle: { key: 'a/b' } } }, /verification\.trustBundle\.key: "a\/b" is not allowed/],
  [{ verification: { profiles: 'jws' } }, /verification\.profiles: "jws" .* one of all, jcs/],
  [{ verification: { syncPeriods: 0 } }, /verification\.syncPeriods: 0 is not allowed; must be a number from 1/],
  [{ cardFetches: { atOnce: 0 } }, /cardFetches\.atOnce: 0 is not allowed/],
  [
    { verification: { requireSignatures: true } },
    /verification\.requireSignatures: unknown key; did you mean requireSignature\?/,
  ],
  [{ watch: { kind: 'bogus' } }, /watch\.kind: "bogus" .* one of cluster/],
  [{ watch: null }, /\[test\/rossoctl\] watch: has no value/],
  [{ watch: { kind: 'namespaced' } }, /watch\.namespaces: is missing/],
  [
    { watch: { kind: 'namespaced', namespaces: ['Team_1'] } },
    /\[test\/rossoctl\] watch\.namespaces\[0\]: "Team_1" is not allowed; must .*Name of a namespace/,
  ],
  [
    { watch: { kind: 'namespaced', namespaces: ['team1', 'kube-system'] } },
    /watch\.namespaces\[1\]: kube-system is Kubernetes' own namespace, where no pod is ever injected: leave it out/,
  ],
  [
    { namespace: 'op', watch: { kind: 'namespaced', namespaces: ['op'] } },
    /watch\.namespaces\[0\]: op is the operator's own namespace, where no pod is ever injected: leave it out/,
  ],
  [
    { config: { proxy: { inboundPort: 15000, outboundPort: 15000 } } },
    /\[test\/rossoctl\/config\] ConfigMap .*: 15000 is also .*; each needs a port of its own/,
  ],
  [
    { config: { proxy: { adminPort: 15123 } } },
    /proxy\.adminPort: 15123 is also proxy\.outboundPort \(compiled default\)/,
  ],
  [
    { watch: { kind: 'namespaced', namespaces: [] } },
    /\[test\/rossoctl\] namespaced mode without a namespace: list one in watch\.namespaces or call watchNamespace/,
  ],
  [
    { config: { spiffe: { trustDomian: 'x' } } },
    /\[test\/rossoctl\/config\] ConfigMap rossoctl-system\/rossoctl-platform-config.*spiffe\.trustDomian: unknown key; did you mean trustDomain\?/,
  ],
  [
    { config: { spiffe: { trustDomain: 'spiffe://prod.example' } } },
    /\[test\/rossoctl\/config\] ConfigMap .*spiffe\.trustDomain: "spiffe:\/\/prod\.example" is not allowed; .*without spiffe:\/\//,
  ],
  [{ featureGates: { injectTools: 'false' } }, /injectTools: .*write false without quotes/],
]);

const refused: readonly (readonly [what: string, act: () => unknown, says: RegExp])[] = [
  [
    'one more namespace that is invalid',
    () => platform({ watch: { kind: 'namespaced', namespaces: ['a'] } }, (made) => made.watchNamespace('B')),
    /\[test\/rossoctl\] watchNamespace: "B" is not allowed/,
  ],
  [
    'two platforms in one app',
    () => platform({}, (_, chart) => new AgentPlatform(chart, 'other', { image: 'i', namespace: 'other' })),
    /\[test\/other\] the app already has an AgentPlatform at test\/rossoctl: an install that watches every namespace/,
  ],
  [
    'defaults for the operator’s own namespace',
    () => platform({}, (made, chart) => new NamespaceDefaults(chart, 'd', { namespace: made.namespace, config: {} })),
    /\[test\/rossoctl\] test\/d sets defaults for the operator's own namespace rossoctl-system, .*: set config of/,
  ],
  [
    'watching one more namespace in cluster mode',
    () => platform({}, (made) => made.watchNamespace('team1')),
    /\[test\/rossoctl\] watchNamespace: cannot watch team1 .*: the platform watches every namespace; set watch/,
  ],
];
for (const [what, act, says] of refused) {
  test(`refused: ${what}`, () => {
    assert.throws(act, says);
  });
}
