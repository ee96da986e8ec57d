// A minimal client that sends requests to an API server as the cluster administrator.
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';

export interface ApiServerClient {
  /**
   * Returns true if the path responds with 200. Returns false otherwise, including when the server is not listening.
   */
  answers(path: string): Promise<boolean>;
  /** The JSON at the path, or undefined when it does not answer with 200. */
  read(path: string): Promise<unknown>;
  /** Posts an object, and returns the answer or the error as text. */
  create(path: string, object: object): Promise<string>;
  close(): void;
}

/** A client with the administrator's certificate from `certificatesDir`. */
export function apiServerClient(server: string, certificatesDir: string): ApiServerClient {
  const file = (name: string): Buffer => readFileSync(join(certificatesDir, name));
  const agent = new Agent({ keepAlive: true, ca: file('ca.crt'), cert: file('admin.crt'), key: file('admin.key') });
  const send = (path: string, body?: object): Promise<{ readonly isOk: boolean; readonly text: string }> =>
    new Promise((resolve) => {
      const failed = (error: Error): void => resolve({ isOk: false, text: error.message });
      const how = body && { method: 'POST', headers: { 'content-type': 'application/json' } };
      const asked = request(`${server}${path}`, { agent, timeout: 30_000, ...how }, (response) => {
        textOf(response).then((text) => resolve({ isOk: response.statusCode === 200, text }), failed);
      });
      asked.on('timeout', () => asked.destroy(new Error('timed out')));
      asked.on('error', failed);
      asked.end(body && JSON.stringify(body));
    });
  return {
    answers: async (path) => (await send(path)).isOk,
    read: async (path) => {
      const { isOk, text } = await send(path);
      return isOk ? (JSON.parse(text) as unknown) : undefined;
    },
    create: async (path, object) => (await send(path, object)).text,
    close: () => agent.destroy(),
  };
}
