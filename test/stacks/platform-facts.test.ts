/** A team derives from a platform's facts the same client IDs and ports as an app that holds the platform itself. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import { ExternalPlatform } from '../../constructs/external-platform.ts';
import { Agent } from '../../constructs/index.ts';
import { externalPlatformProps, type PlatformFacts, platformFacts } from '../../stacks/platform-facts.ts';

function agentOn(facts: PlatformFacts, namespace: string) {
  const app = new App();
  // As a stack's output, which is stored as JSON.
  new ExternalPlatform(app, 'platform', externalPlatformProps(JSON.parse(JSON.stringify(facts))));
  const agent = new Agent(new Chart(app, 'team', { namespace }), 'weather', { image: 'example.test/weather:1' });
  return { clientId: agent.clientId, targetPort: agent.service.toJson().spec.ports[0].targetPort };
}

test('the facts name the identity provider, also one that the platform installs', () => {
  const { issuer, tokenUrl, clientAuth, keycloak } = platformFacts('dev', { keycloak: true });
  const realm = 'http://rossoctl-keycloak.rossoctl-system.svc:8080/realms/rossoctl';
  assert.deepEqual(
    { issuer, tokenUrl, clientAuth, keycloak },
    {
      issuer: realm,
      tokenUrl: `${realm}/protocol/openid-connect/token`,
      clientAuth: 'service-account',
      keycloak: 'development',
    },
  );
});

test('a namespace’s own login method, trust domain and proxy mode reach the team', () => {
  const facts = platformFacts('dev', {
    config: { identity: { clientAuth: 'service-account' }, proxy: { inboundPort: 16000 } },
    namespaces: [
      { name: 'plain' },
      { name: 'spiffe', defaults: { identity: { clientAuth: 'spiffe' }, spiffe: { trustDomain: 'own.example' } } },
      { name: 'explicit', defaults: { authBridge: { mode: 'proxy-sidecar' } } },
    ],
  });
  assert.deepEqual(
    ['plain', 'spiffe', 'explicit'].map((namespace) => agentOn(facts, namespace)),
    [
      { clientId: 'system:serviceaccount:plain:weather', targetPort: 'a2a' },
      { clientId: 'spiffe://own.example/ns/spiffe/sa/weather', targetPort: 'a2a' },
      { clientId: 'system:serviceaccount:explicit:weather', targetPort: 16000 },
    ],
  );
});

test('the facts of the first release are enough to build an agent', () => {
  const injects = { agent: true, tool: false };
  const facts = { environment: 'dev', namespace: 'rossoctl-system', requireImageDigest: false, injects };
  assert.equal(agentOn(facts, 'team1').targetPort, 'a2a');
});
