/** The README's three commands with kubectl, from a git URL to the first protected call. It installs the last commit. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { projectDir } from '../../lab/locations.ts';
import { reportToStderr } from '../../lab/progress.ts';
import { runCommand } from '../../lab/run-command.ts';
import { provideStorage } from '../../lab/storage.ts';
import { canRunNode } from '../../lab/up.ts';
import { eventually } from '../../support/engine-bed.ts';
import {
  assertSoundInstall,
  commands,
  keycloakStartSeconds,
  type Newcomer,
  pollWithoutToken,
  startNewcomer,
} from './bed.ts';

describe('from an empty cluster with kubectl', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  let user: Newcomer;
  let poller: ReturnType<typeof pollWithoutToken>;
  before(async () => {
    const commit = (await runCommand('git', ['rev-parse', 'HEAD'], { cwd: projectDir })).trim();
    user = await startNewcomer(`git+file://${projectDir}#${commit}`);
    await provideStorage(user.node.name);
    poller = pollWithoutToken(user.node);
  });
  after(async () => {
    await poller?.stop().catch(() => {});
    await user?.node.stop();
  });

  test('one apply and call reach the agent', async () => {
    await user.run(commands.init);
    const apply = await user.run(commands.withoutPulumi);
    const call = await user.run(commands.call);
    assert.match(call.out, /^Hello, (?!stranger).+!\n$/);
    assert.doesNotMatch(apply.all, /warning/i);
    const keycloak = await keycloakStartSeconds(user.node);
    reportToStderr(
      `${apply.seconds + call.seconds} s from the build to the answer; Keycloak's first start took ${keycloak} s`,
    );
    await assertSoundInstall(user);
  });

  test('synth refuses a changed program until it is pushed, and the same line then rolls out the changes', async () => {
    await user.run(`sed -i 's/Hello,/Welcome,/' hello/agent.js`);
    await user.run(`echo '        runtime: { identity: { allowedAudiences: [shop] } }' >> Pulumi.dev.yaml`);
    const stale = await user.attempt('npx rossoctl synth');
    assert.equal(stale.code, 1);
    assert.match(stale.all, /hello was built from other sources.*rossoctl image --push/);
    await user.run(`${commands.withoutPulumi} && kubectl -n agents rollout status deployment/hello`);
    await eventually(async () =>
      assert.match(
        await user.node.kubectl('get', '-n', 'agents', 'agentruntime/hello', '-o', 'jsonpath={.spec}'),
        /shop/,
      ),
    );
    assert.match((await user.run(commands.call)).out, /^Welcome, /);
  });

  test('a caller without a token was refused throughout', async () => {
    const statuses = await poller.stop();
    assert.ok(statuses.includes('401') && !statuses.includes('200'), [...new Set(statuses)].join());
  });
});
