/**
 * Serves a read-only subset of Envoy's admin pages on loopback, for debugging. It adds `/settings`, which shows the
 * sidecar's settings that are in effect.
 */

import fastify from 'fastify';
import { sentenceOf } from '../../../process/errors.ts';
import { listen, portOf } from '../../../process/listen.ts';
import type { AdminClient } from './client.ts';

/**
 * Pages that change nothing and hold no secret (Envoy redacts keys in `/config_dump`). Every container of the pod can reach
 * this port, so shutdown, drain, logging and profiling are not exposed.
 */
const pages: readonly string[] = [
  '/certs',
  '/clusters',
  '/config_dump',
  '/listeners',
  '/memory',
  '/ready',
  '/server_info',
  '/stats',
  '/stats/prometheus',
];

const text = 'text/plain; charset=utf-8';

/** The query parameters that are forwarded to Envoy. They only filter and format a page. */
const parameters: readonly string[] = ['filter', 'format', 'mask', 'name_regex', 'resource', 'usedonly'];

/**
 * Concurrent requests are limited, because Envoy renders pages on the thread that applies configuration, and each page
 * is buffered here.
 */
const maxConcurrent = 2;

/** Listens on 127.0.0.1 only. Port 0 picks a free port. */
export async function serveAdmin(port: number, client: Pick<AdminClient, 'get'>, settings: () => object) {
  const app = fastify({ bodyLimit: 1024, requestTimeout: 5_000, forceCloseConnections: true, logger: false });
  app.get('/', (_request, reply) => reply.type(text).send(`${[...pages, '/settings'].sort().join('\n')}\n`));
  app.get('/settings', (_request, reply) => reply.header('cache-control', 'no-store').send(settings()));
  let active = 0;
  for (const page of pages) {
    app.get(page, async (request, reply) => {
      if (active >= maxConcurrent) {
        return reply
          .code(503)
          .header('retry-after', '1')
          .type(text)
          .send('too many admin requests are in progress: try again\n');
      }
      active += 1;
      try {
        const { status, contentType, body } = await client.get(`${page}${query(request.query)}`);
        return reply.code(status).header('cache-control', 'no-store').type(contentType).send(body);
      } catch (error) {
        return reply
          .code(503)
          .type(text)
          .send(`Envoy does not answer: ${sentenceOf(error)}\n`);
      } finally {
        active -= 1;
      }
    });
  }
  await listen(app, { port, host: '127.0.0.1' });
  return { port: portOf(app.server), close: () => app.close() };
}

function query(given: unknown): string {
  const entries = Object.entries(given ?? {}).filter(
    ([name, value]) => parameters.includes(name) && typeof value === 'string',
  );
  const text = new URLSearchParams(entries as [string, string][]).toString();
  return text === '' ? '' : `?${text}`;
}
