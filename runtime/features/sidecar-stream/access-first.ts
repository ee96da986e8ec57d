/** Sends the access settings on their own to a pod that refuses a document or waits for it, so that another setting cannot hold them up. */

import type { Answer, TopicBodies } from '../../api/sidecar-stream.ts';
import { accessPart } from '../../config/injection/access-settings.ts';
import { lineOf } from '../../encoding/line-stream.ts';
import type { Ledger } from '../../workload/sidecars/ledger.ts';
import type { Follower } from './fan-out.ts';

/** One for each stream. */
export interface AccessFirst {
  /** Passes the answer to `record`, unless it only says that the access settings are still being put in force. */
  hear(answer: Answer, record: (answer: Answer) => void): void;
}

/**
 * The part is sent behind the ledger's back. Its answer names a version that is not wanted, so the ledger has the whole document sent
 * again, and the pod goes on trying that or refuses it once more. Call this after the pod is entered in the ledger.
 */
export function createAccessFirst(follower: Follower, ledger: Pick<Ledger, 'of'>): AccessFirst {
  const wanted = () => follower.observed.documents.settings;
  const partOf = (body: unknown, without: readonly unknown[] = []) =>
    accessPart(body as TopicBodies['settings'], (name) => !without.includes(name));
  const state = () => ledger.of(follower.uid)?.topics.settings?.state;
  /** The version of the access settings that the pod is known to have. */
  let confirmed = state() === 'in-force' ? partOf(wanted()?.body)?.version : undefined;
  /** The last whole document that failed, the variables that the pod has blamed since, and the part that is not answered yet. */
  let attempt: { readonly whole: string; readonly blamed: readonly unknown[]; part?: string | undefined } | undefined;

  function send(whole: string, blamed: readonly unknown[]): boolean {
    const part = partOf(wanted()?.body, blamed);
    attempt = { whole, blamed };
    if (part === undefined || part.version === whole) return false;
    if (confirmed !== undefined && confirmed === partOf(wanted()?.body)?.version) return false;
    attempt.part = part.version;
    confirmed = undefined;
    follower.stream?.send(lineOf({ topic: 'settings', ...part }));
    return true;
  }

  /** A part that is refused for one of its own variables is sent again without that one. */
  function isRetried(answer: Answer): boolean {
    if (attempt === undefined || answer.outcome !== 'refused' || wanted()?.version !== attempt.whole) return false;
    const blamed = [...attempt.blamed, answer.fault.setting];
    return partOf(wanted()?.body, blamed)?.version !== answer.version && send(attempt.whole, blamed);
  }

  function hearWhole(answer: Answer): void {
    if (answer.outcome === 'in-force') [confirmed, attempt] = [partOf(wanted()?.body)?.version, undefined];
    else if (attempt?.whole !== answer.version) send(answer.version, [answer.fault.setting]);
  }

  return {
    hear: (answer, record) => {
      if (answer.topic !== 'settings') return record(answer);
      if (answer.version === attempt?.part) {
        if (answer.outcome !== 'waiting' && !isRetried(answer)) record(answer);
        return;
      }
      record(answer);
      if (answer.version === wanted()?.version) hearWhole(answer);
      else confirmed = undefined;
    },
  };
}
