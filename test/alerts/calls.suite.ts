/** Faults of callers, of the agent, of the token endpoint and of the collector. None disturbs another, so they are made at once. */

import { randomUUID } from 'node:crypto';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { documentOfEnvironment } from '../../runtime/config/injection/settings-document.ts';
import { type LivePod, provider, tokenOf } from '../sidecar-envoy/live-bed.ts';
import type { AlertsBed } from './bed.ts';
import { startScrapedPod } from './pod.ts';

const agent = { namespace: 'team1', agent: 'called' };
const nothing = (): void => {};

export function callsSuite(bed: AlertsBed): void {
  let pod: LivePod;
  let tool: string;
  let tokenEndpoint: http.RequestListener = provider;
  let collectorStatus = 200;

  before(async () => {
    pod = await startScrapedPod(bed, agent);
    const { gateway } = pod.namespace;
    const serve = async (answer: http.RequestListener) =>
      `http://${gateway}:${await pod.outside(http.createServer(answer))}`;
    tool = await serve((_request, response) => response.end());
    await pod.put('settings', {
      ...documentOfEnvironment(pod.env),
      TOKEN_URL: `${await serve((request, response) => tokenEndpoint(request, response))}/a/token`,
      ROUTES: JSON.stringify([{ host: gateway, audience: 'tool' }]),
      OTEL_EXPORTER_OTLP_ENDPOINT: await serve((_request, response) => response.writeHead(collectorStatus).end()),
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
      OTEL_TRACES_SAMPLER: 'always_on',
    });
  });
  after(() => pod?.stop());

  /** A new token each time, so that none is exchanged already. */
  const bearing = async () => ({ authorization: `Bearer ${await tokenOf('a', { jti: randomUUID() })}` });
  const call = async (port: number, headers = {}) =>
    (await fetch(`http://${pod.namespace.ip}:${port}/`, { headers })).text();
  const callTool = async () => pod.agent.call({ url: tool, headers: await bearing() });

  test('callers send no token', () =>
    bed.expectAlerts({
      alerts: { RefusalsRise: agent },
      meanwhile: () => Promise.all(Array.from({ length: 5 }, () => call(pod.agent.port))),
      mend: nothing,
    }));

  test('the agent does not listen on the port that is called', () =>
    bed.expectAlerts({
      alerts: { AgentFails: agent },
      meanwhile: async () => call(8099, await bearing()),
      mend: nothing,
    }));

  test('the token endpoint is slow, and then fails', async () => {
    await bed.expectAlerts({
      alerts: { DecisionsSlow: { ...agent, direction: 'outbound' } },
      make: () => (tokenEndpoint = (request, response) => void sleep(1_200).then(() => provider(request, response))),
      meanwhile: callTool,
      mend: () => (tokenEndpoint = provider),
    });
    await bed.expectAlerts({
      alerts: {
        TokenExchangeFails: { ...agent, result: 'unavailable' },
        CallsFailHere: { ...agent, direction: 'outbound', reason: 'unavailable' },
      },
      make: () => (tokenEndpoint = (_request, response) => response.writeHead(503).end()),
      meanwhile: callTool,
      mend: () => (tokenEndpoint = provider),
    });
  });

  test('the collector refuses spans', () =>
    bed.expectAlerts({
      alerts: { SpansLost: { ...agent, result: 'failed' } },
      make: () => (collectorStatus = 500),
      meanwhile: async () => call(pod.agent.port, await bearing()),
    }));
}
