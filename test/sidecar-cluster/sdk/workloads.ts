/** An agent `planner`, a tool `clock` and a `caller`, written with the public SDKs: their programs and what their owner applies. */

import path from 'node:path';
import { bundle } from '../../../scripts/bundle.ts';
import { runtimeFor, type Written } from '../../support/workload-objects.ts';
import type { SidecarBed } from '../bed.ts';
import { converse } from '../conversation.ts';
import { deployment, service } from '../objects.ts';
import type { Asked, StreamEvent } from './caller.ts';

/** Each program in one file; returns their folder. Pods mount it, which spares the node another image with Node in it. */
export async function bundleSdkPrograms(parent: string): Promise<string> {
  const folder = path.join(parent, 'sdk');
  for (const name of ['agent', 'tool', 'caller']) {
    await bundle(`test/sidecar-cluster/sdk/${name}.ts`, path.join(folder, `${name}.mjs`));
  }
  return folder;
}

/** `publicUrl`: where the agent's card says that it is. */
export function sdkWorkloads(namespace: string, publicUrl: string, programs: string): readonly Written[] {
  const withPrograms = {
    namespace,
    volumeMounts: [{ name: 'sdk', mountPath: '/sdk', readOnly: true }],
    pod: { volumes: [{ name: 'sdk', hostPath: { path: programs } }] },
  };
  const at = (name: string) => `http://${name}.${namespace}.svc:8080`;
  const peers = `${at('agent')}/call?u=${at('tool')}/t ${at('tool')}/t`;
  const planner = deployment({
    ...withPrograms,
    name: 'planner',
    program: ['/sdk/agent.mjs'],
    env: { PUBLIC_URL: publicUrl, TOOL_URL: `${at('clock')}/mcp`, PEER_URLS: peers },
    readinessProbe: { tcpSocket: { port: 8080 } },
  });
  const clock = deployment({
    ...withPrograms,
    name: 'clock',
    program: ['/sdk/tool.mjs'],
    readinessProbe: { tcpSocket: { port: 8080 } },
  });
  return [
    planner,
    clock,
    deployment({ ...withPrograms, name: 'caller', program: ['-e', 'setInterval(() => {}, 1e9)'] }),
    service(namespace, 'planner', { nodePort: Number(new URL(publicUrl).port) }),
    service(namespace, 'clock'),
    runtimeFor(planner),
    runtimeFor(clock, { type: 'tool', identity: { allowedAudiences: ['clock'] } }),
  ];
}

interface Sending extends Pick<Asked, 'text' | 'returnImmediately'> {
  readonly onText?: (text: string) => Promise<void>;
}

/** Has the pod `caller` send the agent a message, and gives the events of the answer. A refusal is thrown, with its `error` as the message. */
export function sdkCaller(bed: SidecarBed, url: string) {
  const say = converse(bed, bed.namespace, 'caller', ['/sdk/caller.mjs']);
  return async (token?: string, { onText, ...more }: Sending = {}): Promise<readonly StreamEvent[]> => {
    const events: StreamEvent[] = [];
    for (;;) {
      const next = await say(events.length === 0 ? { url, token, ...more } : {});
      const { value, refusal } = next as { readonly value?: StreamEvent; readonly refusal?: string };
      if (refusal !== undefined) throw new Error(refusal);
      if (value === undefined) return events;
      events.push(value);
      await onText?.(value.text);
    }
  };
}
