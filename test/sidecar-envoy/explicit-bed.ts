/** A pod whose traffic nobody redirects: the proxy with the rules for outgoing calls, and a tool outside of it that tells what it got. */

import http from 'node:http';
import { systemClock } from '../../runtime/process/clock.ts';
import { createOutbound } from '../../runtime/sidecar/outbound/decide.ts';
import { createExplicit } from '../../runtime/sidecar/outbound/explicit.ts';
import { placesIn, routesOf } from '../runtime/sidecar/outbound/fixtures.ts';
import { type Bed, ports, startBed } from './bed.ts';

const issuer = 'https://login.example/realms/agents';
const routes = routesOf({ host: 'tool.test', audience: 'tool' }, { host: 'closed.test', action: 'deny' });

/** A token of the issuer, as far as the sidecar looks. */
export const callers = `x.${Buffer.from(JSON.stringify({ iss: issuer, exp: 4_000_000_000 })).toString('base64url')}.x`;

export const bearer = `authorization: Bearer ${callers}`;

/** The head of a request, after which the connection ends. */
export const lines = (...all: readonly string[]): string => [...all, 'connection: close', '', ''].join('\r\n');

/** `tool.test` has a route, `closed.test` is closed, `plain.test` has none; all three are outside of the pod, at the same address. */
export async function startExplicitBed() {
  const bed = await startBed({ intent: { explicit: { application: 8080, isOutbound: true } } });
  const seen: http.IncomingMessage[] = [];
  useOutboundRules(bed);

  const answer: http.RequestListener = ({ url, headers }, response) => {
    response.end(`${url} ${headers.host} ${headers.authorization ?? '-'}`);
  };
  const tool = http.createServer((got, response) => {
    seen.push(got);
    answer(got, response);
  });
  return {
    ...bed,
    /** The tool's requests. */
    seen,
    toolPort: await bed.listening(tool),
    answer,
    /** What the proxy answers the application until either closes. Each text is sent after an answer to the one before. */
    sent: (...send: string[]) => bed.agent.converse({ host: '127.0.0.1', port: ports.outbound, send }),
  };
}

function useOutboundRules(bed: Bed): void {
  const { ip, gateway } = bed.namespace;
  const checkAddress = placesIn({
    'tool.test': [gateway],
    'plain.test': [gateway],
    'closed.test': [gateway],
    'me.test': [ip],
    'here.test': ['127.0.0.1'],
  });
  const rules = { routes, checkAddress, own: [ip], clock: systemClock };
  const outbound = createOutbound({
    mtls: { mode: 'disabled', unavailable: () => undefined },
    ...rules,
    issuer,
    fallback: undefined,
    tokenFor: async ({ audience }) => ({ kind: 'token', token: `for-${audience}`, lifeSeconds: 60 }),
  });
  bed.rule('outbound', createExplicit({ ...rules, outbound, port: ports.outbound }));
}
