/** The fleet's routes through the API server's proxy, with two replicas of the operator, real streams and real RBAC. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { Activity } from '../../runtime/api/activity.ts';
import type {
  AgentAnswer,
  AgentsAnswer,
  NamespacesAnswer,
  RefusalsAnswer,
  RequestAnswer,
} from '../../runtime/api/fleet.ts';
import { fleet, fleetAudience } from '../../runtime/api/fleet-access.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { apiGroup, install } from '../../runtime/api/names.ts';
import { openFleet } from '../../runtime/cli/fleet/client.ts';
import type { AgentState } from '../../runtime/diagnosis/agent-state.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { activity, allowed, refusal, refused, traceId } from '../runtime/fleet/activity.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilLeading, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, tokenOf } from '../support/operator-platform.ts';
import { untilFound, untilSucceeds } from '../support/until.ts';
import { runtimeFor, workload } from '../support/workload-objects.ts';
import { exposeFleet, viewOf } from './bed.ts';
import { assertDashboardServesTeam } from './dashboard-command.ts';
import { assertFailingCallsShow } from './failing-calls.ts';
import { object, rbac, usePeople } from './people.ts';
import { startTwoReplicas } from './two-replicas.ts';

const bed = await useOperatorBed('fleet', { platform: { namespaces: [{ name: 'team1' }, { name: 'team2' }] } });
const { client, transport } = bed;
const { person, apiWith, bind, untilMay, askWith, signedAgain } = usePeople(bed);

const [requestId, foreignId] = ['2f0a1c1e-0000-4000-8000-000000000001', '7b7b7b7b-0000-4000-8000-000000000002'];
const reports: Record<string, Activity> = {
  weather: activity({
    calls: [allowed('team2/planner', 7), refused('team2/planner', 3)],
    tools: [{ name: 'get_weather', decision: 'allow', count: 7 }],
    refusals: [refusal(requestId)],
  }),
  // It claims a refusal of another team's agent.
  planner: activity({
    calls: [allowed('weather.team1.svc', 10, 'outbound'), refused('', 1, { reason: 'no-token' })],
    refusals: [refusal(foreignId, { reason: 'no-token', user: 'carol', traceId: undefined })],
  }),
};

const { holder, standby, admin, followers, reportNow } = await startTwoReplicas(bed, reports);
const agent = (key: string) => viewOf<AgentAnswer>(admin, `agents/${key}`);

test('a replica without the Lease answers with what the holder has heard from the pods', async () => {
  await eventually(async () => {
    const { callers, tools, refusals, pods } = await agent('team1/weather');
    const planner = { namespace: 'team2', name: 'planner' };
    assert.deepEqual(callers, [{ peer: 'team2/planner', calls: 10, refused: 3, agent: planner }]);
    assert.deepEqual(tools, [{ name: 'get_weather', calls: 7, refused: 0 }]);
    assert.deepEqual(
      refusals.map(({ reason, count, newest }) => [reason, count, newest?.requestId]),
      [['audience', 3, requestId]],
    );
    assert.deepEqual(
      pods.map(({ name, state, silent }) => [name, state, silent]),
      [['weather-0', 'in-force', false]],
    );
    const weather = { namespace: 'team1', name: 'weather' };
    const { callees } = await agent('team2/planner');
    assert.deepEqual(callees, [{ peer: 'weather.team1.svc', calls: 10, refused: 0, agent: weather }]);
  });
  assert.equal(await standby.metric('rossoctl_streams'), 0);
});

test('a later report adds to the sums and to the metric', async () => {
  reports['weather'] = {
    ...activity(reports['weather']),
    calls: [allowed('team2/planner', 12), refused('team2/planner', 3)],
  };
  reportNow();
  await eventually(async () => assert.equal((await agent('team1/weather')).agent.calls, 15));
  const series =
    'rossoctl_agent_calls_total{direction="inbound",decision="allow",caller="team2/planner",target="team1/weather"}';
  assert.equal(await holder.metric(series), 5);
});

test('a request is found by the start of its id or of its trace, and is the reporting pod’s whatever its line says', async () => {
  const { hops, traceUrl } = await viewOf<RequestAnswer>(admin, `requests/${traceId.slice(0, 8)}`);
  assert.deepEqual(
    hops.map(({ pod, line }) => [pod, line]),
    [['weather-0', refusal(requestId)]],
  );
  assert.match(hops[0]?.remedy ?? '', /audiences/);
  assert.equal(traceUrl, `https://traces.example/${traceId}`);
  const [claimed] = (await viewOf<RequestAnswer>(admin, `requests/${foreignId.slice(0, 8)}`)).hops;
  assert.deepEqual([claimed?.agent.namespace, claimed?.line.target], ['team2', 'team2/planner']);
});

test('calls that keep being refused are an error in status, doctor and on the page, until the pod reports that they stopped', () =>
  assertFailingCallsShow(bed.plane.kubeconfigPath, reports, { admin, reportNow }));

test('the page says what rossoctl status says', async () => {
  const spec = { podSelector: {}, policyTypes: ['Ingress'] };
  await applyAll(client, [
    object('networking.k8s.io/v1', 'NetworkPolicy', { namespace: 'team2', name: 'closed' }, { spec }),
  ]);
  await client.create(kinds.agentRuntime, runtimeFor(workload('Deployment', 'team1', 'missing')));
  const brief = ({ name, state, troubles }: AgentState | AgentsAnswer['agents'][number]) =>
    [name, state, state === 'ok' ? [] : troubles.map(({ message }) => message)].join(' ');
  await eventually(async () => {
    const { agents } = await viewOf<AgentsAnswer>(admin, 'agents');
    assert.match(agents.map(brief).join('\n'), /^planner error NetworkPolicy closed admits no caller/);
    assert.match(agents.find(({ name }) => name === 'missing')?.troubles[0]?.remedy ?? '', /as soon as you create it/);
    const { out } = await cli(['status', '-o', 'json', '--kubeconfig', bed.plane.kubeconfigPath]);
    const status = JSON.parse(out) as { readonly agents: readonly AgentState[] };
    assert.deepEqual(agents.map(brief).sort(), status.agents.map(brief).sort());
  });
});

test('the API server’s proxy hands on the page as it is, with its policy, gzip and ETags', async () => {
  const page = await admin.get('', { 'accept-encoding': 'gzip' });
  assert.match(String(page.headers['content-security-policy']), /default-src 'none'/);
  assert.match(gunzipSync(page.body).toString(), /"(\.\/)?page\.js"/);
  await eventually(async () => {
    const { headers } = await admin.get(`${fleet.api}namespaces`);
    const again = await admin.get(`${fleet.api}namespaces`, { 'if-none-match': String(headers['etag']) });
    assert.deepEqual([again.status, again.body.length], [304, 0]);
  });
  const longest = await admin.json(`agents/team1/${'a'.repeat(253)}`);
  assert.equal('error' in longest && longest.error, 'not-found');
});

test('a token of another audience, of another install, or an expired one gets nothing', async () => {
  const viewer = { namespace: install.namespace, name: fleet.viewer };
  const good = await client.createToken(viewer, fleetAudience(install.namespace));
  const tokens = {
    none: '',
    'for the API server': await tokenOf(transport, viewer),
    'for another install': await client.createToken(viewer, fleetAudience('blue-system')),
    expired: await signedAgain(good, -3_600),
    'signed again in time': await signedAgain(good, 0),
  };
  for (const [name, token] of Object.entries(tokens)) {
    assert.equal((await askWith(token, 'agents')).status, name === 'signed again in time' ? 200 : 401, name);
  }
  await assert.rejects(apiWith(good).client.list(kinds.agentRuntime), { status: 401 });
});

test('a person is told which Role is missing, and with the team’s two sees its namespace alone', async () => {
  const dev = await person('dev');
  await assert.rejects(openFleet(dev), /--role rossoctl-fleet-all --user YOU\n.*with -n/);
  await assert.rejects(openFleet(dev, { namespace: 'team1' }), /-n team1 --role rossoctl-fleet-team /);
  await bind('dev', 'team1', fleet.roles.team);
  const team = await untilSucceeds(() => openFleet(dev, { namespace: 'team1' }));
  await assert.rejects(team.get(''), /services\/proxy.*-n rossoctl-system --role rossoctl-fleet /);
  await bind('dev', install.namespace, fleet.roles.reach);

  const { namespaces, isAll } = await viewOf<NamespacesAnswer>(team, 'namespaces');
  assert.deepEqual([team.team, namespaces, isAll], ['team1', ['team1'], false]);
  assert.deepEqual((await viewOf<AgentsAnswer>(team, 'agents')).agents.map(({ name }) => name).sort(), [
    'missing',
    'weather',
  ]);
  assert.deepEqual(
    (await viewOf<RefusalsAnswer>(team, 'refusals')).refusals.map(({ target }) => target),
    ['team1/weather'],
  );
  const { callers } = await viewOf<AgentAnswer>(team, 'agents/team1/weather');
  assert.deepEqual(callers, [{ peer: 'team2/planner', calls: 15, refused: 3 }]);
  const closed = [
    'agents?namespace=team2',
    'agents/team2/planner',
    'refusals?namespace=team2',
    `requests/${foreignId}`,
  ];
  const answers = await Promise.all(closed.map((route) => team.get(`${fleet.api}${route}`)));
  assert.deepEqual(
    answers.map(({ status }) => status),
    [403, 403, 403, 404],
  );
});

test('rossoctl dashboard serves a team its page until Ctrl-C, and ends with 2 without rights or its port', async (t) =>
  assertDashboardServesTeam(t, bed.kubeconfigOf(await tokenOf(transport, { namespace: 'team1', name: 'dev' }))));

test('the Role rossoctl-fleet-all alone shows every agent', async () => {
  const lead = await person('lead');
  await bind('lead', install.namespace, fleet.roles.all);
  const all = await untilSucceeds(() => openFleet(lead, { namespace: 'team2' }));
  assert.deepEqual((await viewOf<NamespacesAnswer>(all, 'namespaces')).namespaces, ['team1', 'team2']);
});

test('without agentruntimes/activity no answer holds a user, a path or an id; view has that right', async () => {
  const rules = [{ apiGroups: [apiGroup], resources: ['agentruntimes'], verbs: ['list'] }];
  await applyAll(client, [object(`${rbac}/v1`, 'Role', { namespace: 'team1', name: 'counts' }, { rules })]);
  const routes = ['namespaces', 'agents', 'agents/team1/weather', 'refusals', `requests/${requestId}`];
  const readAs = async (name: string) => {
    const token = await client.createToken({ namespace: 'team1', name }, fleetAudience(install.namespace));
    const answers = await Promise.all(routes.map((route) => askWith(token, route)));
    return { statuses: answers.map(({ status }) => status), text: answers.map(({ body }) => body).join('\n') };
  };
  const details = [/alice/, /patients/, /2f0a1c1e/, /0af76519/];
  await Promise.all([person('counter'), person('reader')]);
  await Promise.all([bind('counter', 'team1', 'counts'), bind('reader', 'team1', 'view', 'ClusterRole')]);
  await untilMay('counter', { verb: 'list' });
  await untilMay('reader', { verb: 'get', subresource: fleet.activity });
  const [counter, reader] = [await readAs('counter'), await readAs('reader')];
  assert.deepEqual(counter.statuses, [200, 200, 200, 200, 403]);
  for (const detail of details) assert.doesNotMatch(counter.text, detail);
  for (const detail of details) assert.match(reader.text, detail);
});

test('a new holder has the totals again, and says since when it counts; a pod without its stream is silent', async () => {
  const { countingSince } = await agent('team1/weather');
  await holder.stop();
  await untilLeading(standby);
  await eventually(async () => {
    const now = await agent('team1/weather');
    assert.deepEqual([now.agent.calls, now.agent.pods.silent, now.countingSince === countingSince], [15, 0, false]);
  });
  followers['weather']?.stop();
  await eventually(async () => assert.equal((await agent('team1/weather')).agent.pods.silent, 1));
});

test('the sums and series of an AgentRuntime go with it', async () => {
  const series =
    'rossoctl_agent_calls_total{direction="inbound",decision="refuse",caller="unknown",target="team2/planner"}';
  await untilFound(() => standby.metric(series));
  await client.remove({ kind: kinds.agentRuntime, namespace: 'team2', name: 'planner' });
  await eventually(async () => {
    assert.equal((await admin.get(`${fleet.api}requests/${foreignId}`)).status, 404);
    assert.equal(await standby.metric(series), undefined);
  });
});

test('the account of a namespaced install sees the namespaces that it watches, and nothing of another install', async () => {
  await standby.stop();
  const namespace = 'blue-system';
  const platform = {
    instance: 'blue',
    namespace,
    mode: 'namespaced',
    crds: 'shared',
    namespaces: [{ name: 'team3' }],
  } as const;
  const blue = await bed.install({ platform: { ...platform, namespaces: [...platform.namespaces] } });
  const flags = { namespace, instance: 'blue', namespaces: 'team3', 'leader-elect': 'false' };
  const own = await exposeFleet(bed, await blue.startReady('blue', { flags }), namespace);
  const { isAll, account } = await viewOf<NamespacesAnswer>(own, 'namespaces');
  assert.deepEqual([isAll, account], [true, `system:serviceaccount:${namespace}:${fleet.viewer}`]);
  await eventually(async () => assert.deepEqual((await viewOf<AgentsAnswer>(own, 'agents')).gaps, []));
  assert.equal((await own.get(`${fleet.api}agents?namespace=team1`)).status, 403);
  const foreign = await openFleet(bed, { operatorNamespace: namespace, namespace: 'team1' });
  assert.equal((await foreign.get(`${fleet.api}agents`)).status, 403);
});

test('without an operator, an account or the Service, the client says which is missing', async () => {
  await assert.rejects(admin.get(''), /no answer from Service rossoctl-system\/rossoctl-fleet.*rossoctl doctor/);
  await assert.rejects(
    openFleet(bed, { operatorNamespace: 'default' }),
    /default\/rossoctl-fleet-viewer does not exist/,
  );
  await client.remove({ kind: kinds.service, namespace: install.namespace, name: fleet.service });
  await eventually(() => assert.rejects(admin.get(''), /Service rossoctl-system\/rossoctl-fleet does not exist/));
});
