// Reads and writes a control plane's etcd through its JSON gateway, where keys and values are base64.
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { etcdSocket } from './flags.ts';
import { LabError } from './lab-error.ts';

/** `dir` is the control plane's folder. */
export function callEtcd(dir: string, method: 'range' | 'put' | 'deleterange', body: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    request({ socketPath: join(dir, etcdSocket), method: 'POST', path: `/v3/kv/${method}` }, (response) => {
      if (response.statusCode === 200) resolve(json(response));
      else reject(new LabError(`etcd answered ${method} with ${response.statusCode}`));
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}
