/** The README's three commands with Pulumi, from the packed file to the first protected call, and then a change and the removal. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { reportToStderr } from '../../lab/progress.ts';
import { providePulumi } from '../../lab/ready.ts';
import { provideStorage } from '../../lab/storage.ts';
import { canRunNode } from '../../lab/up.ts';
import { packed } from '../../support/packed.ts';
import {
  assertSoundInstall,
  commands,
  keycloakStartSeconds,
  type Newcomer,
  pollWithoutToken,
  startNewcomer,
} from './bed.ts';

async function installPulumi({ node, env }: Newcomer): Promise<void> {
  const { folders, variables } = await providePulumi(node.name, reportToStderr);
  const PATH = [...folders, env['PATH']].join(path.delimiter);
  Object.assign(env, variables, { PATH, PULUMI_SKIP_CONFIRMATIONS: 'true' });
}

describe('from an empty cluster with Pulumi', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  let user: Newcomer;
  let poller: ReturnType<typeof pollWithoutToken>;
  before(async () => {
    user = await startNewcomer(packed().tarball);
    await installPulumi(user);
    poller = pollWithoutToken(user.node);
  });
  after(async () => {
    await poller?.stop().catch(() => {});
    await user?.node.stop();
  });

  test('init leaves a project with its stack selected', async () => {
    assert.match((await user.run(commands.init)).all, /selected the Pulumi stack dev/);
  });

  test('without a storage class, or without the registry’s CA, up says so and changes nothing', async () => {
    const noStorage = await user.attempt(commands.pulumiUp);
    assert.notEqual(noStorage.code, 0);
    assert.match(noStorage.all, /Nothing was changed\. .*StorageClass/);
    await provideStorage(user.node.name);
    const noAuthority = await user.attempt(`unset NODE_EXTRA_CA_CERTS; ${commands.pulumiUp}`);
    assert.notEqual(noAuthority.code, 0);
    assert.match(noAuthority.all, /NODE_EXTRA_CA_CERTS/);
    assert.doesNotMatch(noStorage.all + noAuthority.all, /^\s+at .*:\d+/m);
    assert.doesNotMatch(await user.node.kubectl('get', 'namespaces,crds'), /rossoctl|agents/);
  });

  test('up and call reach the agent', async () => {
    const up = await user.run(commands.pulumiUp);
    const call = await user.run(commands.call);
    assert.match(call.out, /^Hello, (?!stranger).+!\n$/);
    // Pulumi remarks on the lab's own plugins, and its provider shows every Deployment that is starting as a warning.
    const notOurs =
      /using pulumi-\S+ from \$PATH|resource plugin kubernetes is expected|\[MinimumReplicasUnavailable\]/;
    assert.deepEqual(
      (up.all.match(/warning: .*/g) ?? []).filter((line) => !notOurs.test(line)),
      [],
    );
    const keycloak = await keycloakStartSeconds(user.node);
    reportToStderr(
      `${up.seconds + call.seconds} s from pulumi up to the answer; Keycloak's first start took ${keycloak} s`,
    );
    await assertSoundInstall(user);
  });

  test('the stack exports how to call it, and a second run changes nothing', async () => {
    const { agents, issuer, tokenUrl } = JSON.parse((await user.run('pulumi stack output --json')).out);
    const clientId = 'system:serviceaccount:agents:hello';
    assert.deepEqual(agents, { hello: { url: 'http://hello.agents.svc:8080', clientId } });
    assert.equal(tokenUrl, `${issuer}/protocol/openid-connect/token`);
    await user.run('pulumi up --skip-preview --expect-no-changes');
  });

  test('a change to the agent’s program is built and rolled out', async () => {
    await user.run(`sed -i 's/Hello,/Welcome,/' hello/agent.js && ${commands.pulumiUp}`);
    assert.match((await user.run(commands.call)).out, /^Welcome, /);
  });

  test('a caller without a token was refused throughout', async () => {
    const statuses = await poller.stop();
    assert.ok(statuses.includes('401') && !statuses.includes('200'), [...new Set(statuses)].join());
  });

  test('destroy leaves the cluster empty', async () => {
    await user.run('pulumi destroy --skip-preview');
    assert.doesNotMatch(
      await user.node.kubectl('get', 'namespaces,crds,mutatingwebhookconfigurations'),
      /rossoctl|agents/,
    );
  });
});
