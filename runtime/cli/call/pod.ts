/** Creates the pod of `rossoctl call`, reads the response from the pod's log, and deletes the pod afterwards. */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundledKeycloak, callerPodLabels } from '../../api/bundled-keycloak.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { defaultIssuer, realmUrl } from '../../config/providers.ts';
import { isNotFound } from '../../engine/errors.ts';
import { sentence } from '../../features/agent-runtime/conditions/pods-ready.ts';
import { tokenRequest } from '../../oauth/token-request.ts';
import { sentenceOf } from '../../process/errors.ts';
import { troublesOf } from '../../workload/readiness/pod-trouble.ts';
import { selectorText } from '../../workload/selector.ts';
import type { Api } from '../cluster/connection.ts';
import { CallFailure } from './failure.ts';
import type { CallOptions } from './options.ts';
import { callerPod, instructionsSecret } from './pod-objects.ts';
import { type CallInstructions, type PodReport, parseReport } from './program.ts';
import type { Target } from './target.ts';

export interface PodCall extends Api {
  readonly target: Target;
  readonly options: CallOptions;
  /** Aborts the call. The pod is still deleted. */
  readonly signal: AbortSignal;
  readonly onReport: (report: PodReport) => void;
  /** Receives a message about each pod that could not be deleted. */
  readonly onLeftBehind: (line: string) => void;
}

/**
 * How long the pod retries. This gives a Service, a NetworkPolicy and a sidecar time to catch up, and is shorter than a
 * token's lifetime.
 */
const patienceMs = { min: 10_000, max: 90_000 } as const;
const startTimeoutMs = 300_000;
const pollMs = 250;
/** A finished pod older than this was left behind by a command that was killed. */
const leftoverMs = 3_600_000;

/**
 * Resolves once the whole response has arrived. Throws `CallFailure`, an API error, or the reason of the abort signal.
 */
export async function callFromPod(call: PodCall): Promise<void> {
  const { client, target, signal } = call;
  const instructions = await instructionsOf(call);
  const name = `rossoctl-call-${randomBytes(4).toString('hex')}`;
  await removeLeftovers(call);
  signal.throwIfAborted();
  try {
    // The signal does not cancel this request, because a cancelled request may still create the pod.
    const pod = await client.create(kinds.pod, callerPod(name, target, instructions));
    await client.create(kinds.secret, instructionsSecret(pod, instructions));
    await untilStarted(name, call);
    await follow(name, instructions.key, call);
  } finally {
    await remove(name, call);
  }
}

async function instructionsOf({ client, target, options }: PodCall): Promise<CallInstructions> {
  const {
    host,
    port,
    scope,
    operatorNamespace,
    config: { identity },
  } = target;
  const account = { namespace: operatorNamespace, name: bundledKeycloak.caller };
  const assertion = await client.createToken(account, identity.issuer || defaultIssuer(identity));
  const tokenUrl = `${realmUrl(identity)}/protocol/openid-connect/token`;
  const login = tokenRequest(
    { subject: undefined, audience: '', scopes: [scope], tokenUrl },
    { method: 'jwt-bearer', assertion },
  );
  return {
    ...options.request,
    host,
    port,
    tokenUrl,
    ca: identity.ca,
    login: login.body,
    key: randomBytes(32).toString('base64'),
    patienceMs: Math.max(patienceMs.min, Math.min(options.waitMs, patienceMs.max)),
    timeoutMs: options.timeoutMs,
  };
}

async function untilStarted(name: string, { client, target: { namespace }, signal }: PodCall): Promise<void> {
  const endMs = performance.now() + startTimeoutMs;
  for (;;) {
    const pod = await client.get(kinds.pod, { namespace, name }, { signal });
    if ((pod.status?.phase ?? 'Pending') !== 'Pending') return;
    const [trouble] = troublesOf(pod);
    if (trouble?.fromMs === 0 || performance.now() > endMs) {
      const why = trouble === undefined ? '' : ` ${sentence({ pod: name, trouble: { ...trouble, step: '' } })}`;
      throw new CallFailure(`the calling pod does not start in namespace ${namespace}.${why}`);
    }
    await sleep(pollMs, undefined, { signal });
  }
}

/**
 * Passes on the reports in the pod's log. If the log stream ends early, it is read again and the reports already seen
 * are skipped.
 */
async function follow(name: string, key: string, call: PodCall): Promise<void> {
  const {
    client,
    transport,
    signal,
    target: { namespace },
  } = call;
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/log`;
  let [next, otherOutput] = [0, ''];
  for (let isLast = false; ; ) {
    const log = await transport.stream({ method: 'GET', path, query: { container: 'call', follow: 'true' }, signal });
    for await (const line of linesOf(log)) {
      const found = parseReport(line, key);
      if (found === undefined) otherOutput = `${otherOutput} ${line}`.slice(-400);
      if (found === undefined || found.index < next) continue;
      if (found.index > next)
        throw new CallFailure('part of the answer is lost, because it is too long for the log of a pod');
      next += 1;
      if (found.report.kind === 'failed') throw new CallFailure(`the call has failed. ${found.report.why}`);
      if (found.report.kind === 'end') return;
      call.onReport(found.report);
    }
    if (isLast) throw new CallFailure(`the calling pod has ended before the answer was complete.${otherOutput}`);
    await sleep(pollMs, undefined, { signal });
    isLast = hasEnded(await client.get(kinds.pod, { namespace, name }, { signal }));
  }
}

/**
 * Splits the log into lines. Unlike `readline`, this closes the log when the caller stops iterating. Reports are ASCII,
 * so a chunk cannot end inside a character.
 */
async function* linesOf(log: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let rest = '';
  for await (const piece of log) {
    const lines = `${rest}${piece.toString()}`.split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

function hasEnded({ status }: Pod): boolean {
  return (
    status?.phase === 'Succeeded' ||
    status?.phase === 'Failed' ||
    status?.containerStatuses?.some(({ name, state }) => name === 'call' && state?.terminated !== undefined) === true
  );
}

async function removeLeftovers(call: PodCall): Promise<void> {
  const labels = selectorText({ matchLabels: callerPodLabels });
  const { items } = await call.client.list(kinds.pod, { namespace: call.target.namespace, labels });
  const isOld = ({ metadata }: Pod): boolean => Date.now() - Date.parse(metadata.creationTimestamp ?? '') > leftoverMs;
  await Promise.all(
    items.filter((pod) => hasEnded(pod) && isOld(pod)).map(({ metadata }) => remove(metadata.name ?? '', call)),
  );
}

async function remove(name: string, { client, target: { namespace }, onLeftBehind }: PodCall): Promise<void> {
  try {
    await client.remove({ kind: kinds.pod, namespace, name });
  } catch (error) {
    if (!isNotFound(error))
      onLeftBehind(
        `Pod ${namespace}/${name} could not be deleted: ${sentenceOf(error)}. Remove it: kubectl delete pod ${name} -n ${namespace}`,
      );
  }
}
