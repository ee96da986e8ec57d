/** Calls an agent with the public A2A SDK. Each line of its input asks for the next event; one with a URL begins a new call. */

import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { type Part, Role, type TaskState } from '@a2a-js/sdk';
import { ClientFactory } from '@a2a-js/sdk/client';

/** What one event of a stream said: a status's text, an artifact's, or ''. */
export interface StreamEvent {
  readonly kind: string;
  readonly state: TaskState | undefined;
  readonly text: string;
}

export interface Asked {
  readonly url: string;
  readonly token?: string | undefined;
  readonly text?: string;
  /** The agent answers with a task and works on, so there are no events. */
  readonly returnImmediately?: boolean;
}

/** Finds the agent by its card, sends it a message and listens to the end of the stream. */
async function* eventsOf({
  url,
  token,
  text: asked = 'whose?',
  returnImmediately,
}: Asked): AsyncGenerator<StreamEvent> {
  const client = await new ClientFactory().createFromUrl(url);
  const message = {
    messageId: randomUUID(),
    contextId: '',
    taskId: '',
    role: Role.ROLE_USER,
    parts: [{ content: { $case: 'text', value: asked }, metadata: undefined, filename: '', mediaType: 'text/plain' }],
    metadata: undefined,
    extensions: [],
    referenceTaskIds: [],
  } satisfies Parameters<typeof client.sendMessageStream>[0]['message'];
  const request = { tenant: '', message, configuration: undefined, metadata: undefined };
  const options = {
    serviceParameters: token === undefined ? undefined : { Authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(60_000),
  };
  if (returnImmediately === true) {
    const configuration = { returnImmediately, acceptedOutputModes: [], taskPushNotificationConfig: undefined };
    await client.sendMessage({ ...request, configuration }, options);
    return;
  }
  for await (const { payload } of client.sendMessageStream(request, options)) {
    if (payload === undefined) continue;
    const status = 'status' in payload.value ? payload.value.status : undefined;
    const artifact = payload.$case === 'artifactUpdate' ? payload.value.artifact : undefined;
    const text = textOf(artifact?.parts ?? status?.message?.parts ?? []);
    yield { kind: payload.$case, state: status?.state, text };
  }
}

function textOf(parts: readonly Part[]): string {
  return parts.map(({ content }) => (content?.$case === 'text' ? content.value : '')).join('');
}

/** The SDK takes any body with an `error` for JSON-RPC's and keeps it. */
function refusalOf(error: unknown): string {
  return (error as { readonly errorResponse?: { readonly error: string } }).errorResponse?.error ?? String(error);
}

let events: AsyncGenerator<StreamEvent> | undefined;
for await (const line of createInterface(process.stdin)) {
  const { url, ...rest } = JSON.parse(line) as Partial<Asked>;
  if (url !== undefined) events = eventsOf({ url, ...rest });
  const next = await events?.next().catch((error: unknown) => ({ refusal: refusalOf(error) }));
  process.stdout.write(`${JSON.stringify(next)}\n`);
}
