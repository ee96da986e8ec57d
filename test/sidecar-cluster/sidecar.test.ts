/** Runs the suites of this folder at the same time on one node, each in namespaces of its own. One alone: `node --test --test-name-pattern=TITLE FILE`. */

import { after, before, describe } from 'node:test';
import { type LabSpire, startLabSpire } from '../lab/spire/lab-spire.ts';
import { canRunNode } from '../lab/up.ts';
import { type Provider, startProvider } from '../support/identity-provider.ts';
import { type SidecarNode, startSidecarNode } from './bed.ts';
import { exchangeSuite, members } from './exchange.suite.ts';
import { liveSuite } from './live.suite.ts';
import { monitoringSuite } from './monitoring.suite.ts';
import { podSuite } from './pod.suite.ts';
import { registrationSuite } from './registration.suite.ts';
import { rolloutSuite } from './rollout.suite.ts';
import { spireSuite } from './spire.suite.ts';

const skip = !canRunNode() && 'a node needs root on Linux';
const inOrder = { concurrency: 1 };

describe('the sidecar on a node', { skip, concurrency: true }, () => {
  let node: SidecarNode;
  let spire: LabSpire;
  before(async () => {
    spire = await startLabSpire({ trustDomain: 'lab.local' });
    node = await startSidecarNode(spire.place.socketPath);
  });
  after(async () => {
    await spire?.stop();
    await node?.stop();
  });

  describe('an agent that needs 15 s to start', inOrder, () => rolloutSuite(() => node));
  describe('pods beside Keycloak', inOrder, () => {
    let provider: Provider;
    before(async () => {
      provider = await startProvider(node, members);
    });
    after(() => provider?.stop());
    const started = () => ({ node, spire, provider });
    const disturbing: (() => void)[] = [];
    describe('while it is left alone', { concurrency: true }, () => {
      describe('clients made by hand', inOrder, () => void disturbing.push(exchangeSuite(started)));
      describe(
        'clients made by the operator',
        { concurrency: true },
        () => void disturbing.push(registrationSuite(started)),
      );
    });
    for (const declare of disturbing) declare();
  });
  describe('pods beside SPIRE', inOrder, () => spireSuite(() => ({ node, spire })));
  describe('an agent that follows the operator', inOrder, () => liveSuite(() => node));
  describe('an agent that Prometheus scrapes', inOrder, () => monitoringSuite(() => node));
  describe('an injected pod', inOrder, () => podSuite(() => node));
});
