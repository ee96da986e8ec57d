/** A real Prometheus scrapes the operator and a sidecar by `monitoring/scrape.yaml`, and answers every query of every dashboard. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import type { Dashboard, Panel } from '@grafana/grafana-foundation-sdk/dashboard';
import type { Dataquery } from '@grafana/grafana-foundation-sdk/prometheus';
import { kinds } from '../../runtime/api/kinds.ts';
import { monitoringNames } from '../../runtime/api/monitoring.ts';
import { install } from '../../runtime/api/names.ts';
import { allContainers } from '../../runtime/config/injection/components.ts';
import { readState } from '../lab/state.ts';
import { eventually } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { jobs, monitoringFile, type Prometheus, startPrometheus } from '../support/prometheus.ts';
import { runtimeFor } from '../support/workload-objects.ts';
import { bedIn, type SidecarBed, type SidecarNode, startIssuerAndTool } from './bed.ts';
import { deployment, service } from './objects.ts';
import { agent } from './programs.ts';

const namespace = 'monitored';
const own = deployment({ namespace, name: 'agent', program: ['-e', agent] });
const chosen: Readonly<Record<string, string>> = {
  install: install.namespace,
  namespace,
  agent: 'agent',
  __rate_interval: '10m',
};

const dashboards = globSync(monitoringFile('dashboards/*.json')).map(
  (file) => JSON.parse(readFileSync(file, 'utf8')) as Dashboard,
);

/** The queries of panels and of variables, as Grafana would send them. */
function queriesOf({ panels = [], templating }: Dashboard): readonly string[] {
  const targets = panels.flatMap((panel) => ((panel as Panel).targets ?? []) as Dataquery[]);
  const variables = (templating.list ?? []).flatMap(({ query }) => {
    const [, series, label = ''] = /^label_values\((.+), (\w+)\)$/.exec(query as string) ?? [];
    return series === undefined ? [] : [`count by (${label}) (${series}) and on (${label}) {${label}="$${label}"}`];
  });
  return [...targets.map(({ expr }) => expr), ...variables].map((query) =>
    query.replaceAll(/\$(\w+)/g, (_, name: string) => chosen[name] ?? assert.fail(`there is no variable ${name}`)),
  );
}

export function monitoringSuite(node: () => SidecarNode): void {
  let bed: SidecarBed;
  let prometheus: Prometheus;
  let token: string;

  /** Every port of the pods that each job selects. Those of other suites are left out, to save their time. */
  async function offerPods(): Promise<void> {
    for (const {
      kubernetes_sd_configs: [{ namespaces, selectors }],
    } of jobs) {
      const where = { namespace: namespaces?.names[0] ?? namespace, labels: selectors[0].label };
      for (const { metadata, spec, status } of (await bed.client.list(kinds.pod, where)).items) {
        for (const { name = '', containerPort } of allContainers(spec).flatMap(({ ports }) => ports ?? [])) {
          const address = `${status?.podIP}:${containerPort}`;
          prometheus.offer({ namespace: where.namespace, pod: metadata.name ?? '', port: name, address });
        }
      }
    }
  }

  const allow = (...allowedAudiences: string[]) =>
    applyAll(bed.client, [runtimeFor(own, { identity: { allowedAudiences } })]);
  const valueOf = async (query: string) => (await prometheus.query(query))[0]?.value;

  /** A call that is refused, and one for which the agent makes a call of its own. */
  async function call(): Promise<void> {
    await bed.ask('tool', 'http://agent:8080/');
    await bed.ask('tool', 'http://agent:8080/call?u=http://tool:8080/', token);
  }

  before(async () => {
    bed = await bedIn(node(), namespace);
    token = await (await startIssuerAndTool(bed))('agent');
    await allow('agent');
    await applyAll(bed.client, [own, service(namespace, 'agent')]);
    await bed.untilInjected('agent');
    await bed.untilServed('tool', 'http://agent:8080/', token);
    const state = readState(bed.name);
    assert.ok(state?.kind === 'node' && state.init !== undefined);
    const enter = ['nsenter', '--target', String(state.init.pid), '--net', '--'];
    prometheus = await startPrometheus({ seconds: 5, place: { enter, host: bed.nodeAddress } });
    await offerPods();
  });
  after(() => prometheus?.stop());

  test('every query of every dashboard has a result', async () => {
    let open = dashboards.flatMap(queriesOf);
    assert.ok(open.length > 40);
    await allow('agent', 'changed');
    await eventually(async () => {
      await call();
      const results = await Promise.all(open.map(prometheus.query));
      open = open.filter((_, at) => results[at]?.length === 0);
      assert.deepEqual(open, []);
    });
  });

  test("Envoy's statistics, the names of agents and the time of an enrolment are as the alerts expect them", async () => {
    await eventually(async () => {
      const counted = await valueOf('rossoctl_sidecar_response_seconds_count{direction="inbound"}');
      const quick = await valueOf('rossoctl_sidecar_response_seconds_bucket{direction="inbound",le=~"300(.0)?"}');
      assert.ok(counted !== undefined && counted > 0 && quick === counted, `${quick} of ${counted}`);
      assert.ok(await valueOf('rossoctl_sidecar_responses_total{direction="inbound",class="4xx"}'));
      assert.equal(await valueOf(`pod:rossoctl_agent:info{namespace="${namespace}",agent="agent"}`), 1);
      assert.ok(await valueOf('sum(rossoctl_enrolment_seconds_count)'));
    });
  });

  test('a sidecar has at most 150 series', async (t) => {
    await eventually(async () => {
      const count = (await valueOf(`count({job="${monitoringNames.sidecars}"})`)) ?? 0;
      assert.ok(count > 50 && count <= 150, `it has ${count}`);
      t.diagnostic(`it has ${count}`);
    });
  });
}
