/** A process of its own: the sidecar of the source tree at that path, with its Envoy and the rules that are measured. */

import path from 'node:path';
import type * as Beds from '../sidecar-envoy/bed.ts';
import type * as Parts from './sidecar-parts.ts';

export interface Pod {
  readonly envoyPid: number;
  readonly ip: string;
  readonly gateway: string;
  /** The rules of both directions take it. */
  readonly token: string;
  /** Before a program and its parameters: runs it inside the pod, as the application's user. */
  readonly enter: readonly string[];
}

const [tree = ''] = process.argv.slice(2);
const { startBed } = (await import(path.join(tree, 'test/sidecar-envoy/bed.ts'))) as typeof Beds;
const parts = (await import(path.join(tree, 'test/bench/sidecar-parts.ts'))) as typeof Parts;

const bed = await startBed({ intent: { accessLog: false }, isRecorded: false });
const { ip, gateway } = bed.namespace;
const issuer = await parts.createIssuer();
bed.rule('inbound', parts.inboundRules(issuer, 10));
bed.rule('outbound', parts.outboundRules(parts.givenToken, gateway));
process.on('disconnect', () => void bed.stop().finally(() => process.exit()));
const enter = bed.namespace.command(1000, 'env', []);
process.send?.({ envoyPid: bed.envoy.pid, ip, gateway, token: issuer.token, enter } satisfies Pod);
