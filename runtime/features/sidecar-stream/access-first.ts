/**
 * Keeps one bad setting from blocking a change of who may call an agent. When a pod refuses a settings document or
 * cannot apply it yet, the operator sends it a second document with only the access settings (see
 * `config/injection/access-settings.ts`).
 */

import type { TopicAnswer, TopicBodies } from '../../api/sidecar-stream.ts';
import { accessPart } from '../../config/injection/access-settings.ts';
import { lineOf } from '../../encoding/line-stream.ts';
import type { Ledger } from '../../workload/sidecars/ledger.ts';
import type { Follower } from './fan-out.ts';

/** Watches the answers on one stream. */
export interface AccessFirst {
  /**
   * Passes the answer on to `record`, except for an answer to the access settings that is `waiting` or that leads to
   * another try.
   */
  onAnswer(answer: TopicAnswer, record: (answer: TopicAnswer) => void): void;
}

/**
 * The access settings are sent without telling the ledger. The pod's answer to them therefore names a version that the
 * ledger does not want, and the ledger has the whole document sent again. The pod then keeps trying that document or
 * refuses it once more.
 *
 * Call this function after the pod has been added to the ledger.
 */
export function createAccessFirst(follower: Follower, ledger: Pick<Ledger, 'of'>): AccessFirst {
  const wanted = () => follower.observed.documents.settings;
  const accessPartOf = (body: unknown, without: readonly unknown[] = []) =>
    accessPart(body as TopicBodies['settings'], (name) => !without.includes(name));
  const state = () => ledger.of(follower.uid)?.topics.settings?.state;
  /** The version of the access settings that the pod is known to have. */
  let confirmed = state() === 'in-force' ? accessPartOf(wanted()?.body)?.version : undefined;
  /**
   * The version of the last whole document that failed, the variables that the pod has blamed since, and the version of
   * the access settings that were sent in its place.
   */
  let attempt: { readonly whole: string; readonly blamed: readonly unknown[]; part?: string | undefined } | undefined;

  /** Sends the access settings without the blamed variables. Returns false if there is nothing new to send. */
  function send(whole: string, blamed: readonly unknown[]): boolean {
    const part = accessPartOf(wanted()?.body, blamed);
    attempt = { whole, blamed };
    if (part === undefined || part.version === whole) return false;
    if (confirmed !== undefined && confirmed === accessPartOf(wanted()?.body)?.version) return false;
    attempt.part = part.version;
    confirmed = undefined;
    follower.stream?.send(lineOf({ topic: 'settings', ...part }));
    return true;
  }

  /**
   * If the pod refuses the access settings because of one of their variables, sends them again without that variable.
   */
  function isRetried(answer: TopicAnswer): boolean {
    if (attempt === undefined || answer.outcome !== 'refused' || wanted()?.version !== attempt.whole) return false;
    const blamed = [...attempt.blamed, answer.fault.setting];
    return accessPartOf(wanted()?.body, blamed)?.version !== answer.version && send(attempt.whole, blamed);
  }

  function onAnswerToWhole(answer: TopicAnswer): void {
    if (answer.outcome === 'in-force') [confirmed, attempt] = [accessPartOf(wanted()?.body)?.version, undefined];
    else if (attempt?.whole !== answer.version) send(answer.version, [answer.fault.setting]);
  }

  return {
    onAnswer: (answer, record) => {
      if (answer.topic !== 'settings') return record(answer);
      if (answer.version === attempt?.part) {
        if (answer.outcome !== 'waiting' && !isRetried(answer)) record(answer);
        return;
      }
      record(answer);
      if (answer.version === wanted()?.version) onAnswerToWhole(answer);
      else confirmed = undefined;
    },
  };
}
