/** Decisions about pods: identity, switches that turn injection off, pods without sidecars. */

import { labels } from '../../../../runtime/api/names.ts';
import { expectRows } from './decide-rows.ts';
import { configuration, enrolledWorkload, noLayers, now, otherHash, pod, runtime } from './fixtures.ts';
import { gates, proxySidecar, theDeployment } from './situations.ts';

const bypassing = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'a' }, spec: { ports: [{ port: 8080 }] } };

expectRows([
  {
    reason: 'no CSI driver: enrolled without an identity',
    given: { hasCsiDriver: false },
    says: ['SpiffeReady=False/SpiffeNotUsed'],
    applies: theDeployment,
    events: ['Configured'],
  },
  {
    reason: 'no CSI driver, although a gate asks for identities',
    given: { hasCsiDriver: false, configuration: configuration(gates({ spiffeHelper: true })) },
    says: ['SpiffeReady=False/SpiffeUnavailable'],
  },
  {
    reason: 'the CSI driver is gone, and a pod was given an identity',
    given: { hasCsiDriver: false, target: { found: enrolledWorkload() }, pods: [pod('a', { settings: {} })] },
    says: ['SpiffeReady=False/SpiffeUnavailable'],
  },
  {
    reason: 'a tool with callers and without injectTools is not healthy',
    given: { runtime: runtime({ spec: { type: 'tool', identity: { callers: ['front/billing'] } } }) },
    says: ['PodsInjected=False/InjectionOff', 'Protected=False/ProxyMissing', 'Healthy=False/ProxyMissing'],
    events: ['Configured', 'ProxyMissing'],
  },
  {
    reason: 'mode proxy-sidecar with a Service that leads past the proxy is not healthy',
    given: { runtime: proxySidecar, configuration: configuration(noLayers, proxySidecar), services: [bypassing] },
    says: ['ServiceReady=False/ProxyBypassed', 'Healthy=False/ProxyBypassed'],
    events: ['Configured', 'ProxyBypassed'],
  },
  {
    reason: 'mode proxy-sidecar: reports that nothing forces traffic through the proxy',
    given: { runtime: proxySidecar, configuration: configuration(noLayers, proxySidecar) },
    says: ['TrafficCaptured=False/ExplicitProxy'],
    applies: theDeployment,
    events: ['Configured'],
  },
  {
    reason: 'mode proxy-sidecar without the proxy',
    given: { runtime: proxySidecar, configuration: configuration(gates({ envoyProxy: false }), proxySidecar) },
    says: ['TrafficCaptured=False/ProxyOff'],
    applies: theDeployment,
  },
  {
    reason: 'the gate spiffeHelper off',
    given: { configuration: configuration(gates({ spiffeHelper: false })), target: { found: enrolledWorkload() } },
    says: ['SpiffeReady=False/SpiffeDisabled'],
  },
  {
    reason: 'the kill switch: enrolled, and reports that nothing is injected',
    given: { configuration: configuration(gates({ globalEnabled: false })) },
    says: ['PodsInjected=False/InjectionOff', 'SpiffeReady=False/SpiffeDisabled'],
    applies: theDeployment,
  },
  {
    reason: 'the opt-out label on the template',
    given: {
      target: { found: enrolledWorkload({ templateLabels: { [labels.inject]: 'disabled' } }) },
      pods: [pod('a', { isInjected: false })],
    },
    says: ['PodsInjected=False/InjectionOff'],
  },
  {
    reason: 'a tool without injectTools',
    given: { runtime: runtime({ spec: { type: 'tool' } }) },
    says: ['PodsInjected=False/InjectionOff'],
    applies: theDeployment,
  },
  {
    reason: 'a namespace that does not take part, when the install asks for it',
    given: { needsEnabledNamespace: true },
    says: ['PodsInjected=False/InjectionOff', 'Healthy=False/ProxyMissing'],
    applies: theDeployment,
  },
  {
    reason: 'a gated pod is awaited, and not said to run without sidecars',
    given: { target: { found: enrolledWorkload() }, pods: [pod('a', { isInjected: false, isGated: true })] },
    says: ['PodsInjected=Unknown/PodsAwaited'],
    events: ['Configured'],
  },
  {
    reason: 'bare pods are named',
    given: {
      target: { found: enrolledWorkload() },
      pods: [pod('b', { isInjected: false }), pod('a', { isInjected: false }), pod('c')],
    },
    says: ['PodsInjected=False/PodsWithoutSidecars'],
    events: ['Configured', 'PodsWithoutSidecars'],
  },
  {
    reason: 'a pod with an older hash, nothing rolling',
    given: { target: { found: enrolledWorkload() }, pods: [pod('a', { hash: otherHash })] },
    says: ['PodsInjected=False/PodsOutdated'],
  },
  {
    reason: 'during a rollout pods with the defaults of another release are expected',
    given: {
      target: { found: enrolledWorkload({ rolling: true }) },
      pods: [pod('a', { hasOurDefaults: false, hash: otherHash, createdAt: now.toISOString() })],
    },
    says: ['PodsInjected=True/AllInjected'],
  },
  {
    reason: 'a pod built with the defaults of another release is named, and nothing restarts it',
    given: { target: { found: enrolledWorkload() }, pods: [pod('a', { hasOurDefaults: false })] },
    says: ['PodsInjected=True/OlderDefaults'],
  },
  {
    reason: 'during a rollout older pods are expected',
    given: {
      target: { found: enrolledWorkload({ rolling: true }) },
      pods: [pod('a', { hash: otherHash, createdAt: now.toISOString() })],
    },
    says: ['PodsInjected=True/AllInjected'],
  },
]);
