/** `npm run demo` as a user runs it, with a real Keycloak, SPIRE and sidecars: what it tells is so, and nothing of it is left. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { before, test } from 'node:test';
import type * as LabUsers from '../lab/keycloak/lab-users.ts';
import type * as Owner from '../lab/owner.ts';
import { runToEnd } from './run-to-end.ts';

const lab = 'demo';
const assistant = 'system:serviceaccount:team3:assistant';
const exchanged = `"for":"system:serviceaccount:team3:tickets","by":"${assistant}","about":"alice"`;

/** What each step must show; the demo throws by itself where a call is not answered as expected, so this is that it made them all. */
const expected: readonly (readonly [what: string, text: RegExp])[] = [
  [
    'the platform is installed with the commands that users have',
    /\$ npx rossoctl image --push .*\n(.*\n)*.*\$ npx rossoctl synth .*\n(.*\n)*.*\$ kubectl apply --server-side /,
  ],
  ['the sidecar comes from a registry, by digest', /native sidecar +envoy-proxy +\S+\/rossoctl-sidecar\S*@sha256:/],
  [
    'Keycloak begins empty',
    /realms before: master\n +\$ npx rossoctl prepare-realm .*\n(.*\n)* +created +realm agents\n/,
  ],
  ['prepare-realm prints the demo’s kind of login', /clientAuth: service-account\n/],
  [
    'the operator registers a client',
    /ClientRegistered +True +Registered: Client system:serviceaccount:team3:assistant /,
  ],
  ['an agent without a token', /HTTP 401\n +www-authenticate: Bearer .*\n.*"error":"missing_token"/],
  [
    'with a token for another',
    / token payroll\)\n.*\$TOKEN".*\n +HTTP 401\n +www-authenticate: Bearer .*error="invalid_token"/,
  ],
  ['with a token for it', / token .*team3:assistant\)\n.*\$TOKEN" http:\S+\/\n +HTTP 200\n.*at your service/],
  [
    'without consent there is no exchange',
    /False +NotGranted: .*\n(.*\n){4}.*"status":503.*\n(.*\n){2}.*True +Granted: /,
  ],
  ['the tool is sent another token', new RegExp(`HTTP 200\\n.*${exchanged}`)],
  ['the tool’s own log', new RegExp(`called with a token \\{${exchanged}\\}`)],
  ['only the operator’s namespace has a Secret', /get secrets -A\n +NAMESPACE .*\n( +rossoctl-system .*\n)+\n/],
  ['the identity in Envoy', /spiffe:\/\/lab\.local\/ns\/team3\/sa\/assistant\n +serial \w+/],
  ['an agent that lacks nothing', /Healthy: Serving/],
  ['a label by hand is refused', /Labelling a workload by hand:\n.*agent-label-protection.*denied request/],
  ['a second AgentRuntime is refused', /A second AgentRuntime for the same workload:\n.*denied the request.*weather/],
  ['a misspelt key is reported', /ConfigInvalid: .*trustDomian/],
  [
    'both pods carry the verified label',
    /verified until .*\n\n +NAMESPACE .*\n +team1 +weather-\S+ +2\/2 .*\n +team2 +billing-/,
  ],
  ['another team is untouched', /weather +changed .* in force.*\n +billing +untouched/],
  ['the identity was replaced', /Meanwhile the identity has been replaced/],
  ['the Deployment is as it was', /byte for byte/],
  ['the end, and how many steps there were', /\n24 of 24\. Done\. The cluster is still up, with Keycloak beside it/],
];

export function demoSuite(checkout: string): void {
  let story = '';
  let out = '';
  // For the temporary files of the demo and of all that it starts. It is removed with the checkout.
  const work = mkdtempSync(`${checkout}-tmp-`);

  before(async () => {
    const env = { ...process.env, TMPDIR: work };
    story = await runToEnd(process.execPath, ['scripts/launch.js', 'examples/demo/main.ts'], { env, cwd: checkout });
    // What --verbose prints.
    out = readFileSync(path.join(checkout, 'dist/logs/demo.log'), 'utf8');
  });

  test('the story fits on a screen, begins with a protected call, and says how to go on', () => {
    const lines = story.trimEnd().split('\n');
    assert.ok(lines.length <= 30 && lines.every((line) => line.length <= 120), story);
    const results = lines.filter((line) => line.includes('✓'));
    assert.equal(results.length, 17, story);
    assert.match(results[3] ?? '', /The first protected call/);
    assert.match(story, /npm run -s lab -- down\n$/);
  });

  for (const [what, text] of expected) {
    test(what, () => assert.match(out, text));
  }

  test('the network follows the verdict: closed unsigned, open, closed when the certificate ends, open again', () => {
    const ways = [...out.matchAll(/billing → weather: (\w+)/g)].map(([, way]) => way);
    assert.deepEqual(ways, ['closed', 'open', 'closed', 'open']);
  });

  test('Keycloak stays, and a token is to be had afterwards', async () => {
    const { besideLab } = (await import(path.join(checkout, 'test/lab/owner.ts'))) as typeof Owner;
    const { labToken } = (await import(path.join(checkout, 'test/lab/keycloak/lab-users.ts'))) as typeof LabUsers;
    const [, claims = ''] = (await labToken(lab, assistant, () => {})).split('.');
    const { aud, iss } = JSON.parse(String(Buffer.from(claims, 'base64url'))) as Readonly<Record<string, unknown>>;
    assert.equal(iss, 'http://keycloak.idp.svc:8080/realms/agents');
    assert.ok([aud].flat().includes(assistant), JSON.stringify(aud));
    assert.deepEqual(
      besideLab(lab)
        .map(({ component }) => component)
        .sort(),
      ['docker-registry', 'keycloak'],
    );
  });

  test('no agent needs anybody afterwards', async () => {
    const status = ['bin/rossoctl.js', 'status', '--wait', '2m', '--strict', '--kubeconfig', `.lab/${lab}/kubeconfig`];
    assert.match(await runToEnd(process.execPath, status, { cwd: checkout }), /assistant .* ok/);
  });

  test('a failure shows the details of its step, which the short story leaves out, and no stack trace', () => {
    const args = ['examples/demo/main.ts', '--lab', 'elsewhere', '--context', 'absent'];
    const env = { ...process.env, KUBECONFIG: path.join(checkout, `.lab/${lab}/kubeconfig`) };
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: checkout, env, encoding: 'utf8' });
    assert.equal(status, 1);
    assert.match(
      stderr,
      /1 of 14\. The cluster of context absent[\s\S]*no usable context "absent"[\s\S]*elsewhere\.log/,
    );
    assert.doesNotMatch(stderr, /^\s+at /m);
  });

  test('no temporary file is left', () => assert.deepEqual(readdirSync(work), []));
}
