/** Which optional rules to try, so that a node without their kernel modules still captures traffic. */

import { ztunnel } from './matches.ts';
import type { Extras } from './rules.ts';
import type { Saved } from './saved.ts';

/** Best first. Where Istio cannot be tested for with each call, the rules that it has written so far decide for the life of the pod. */
export function extrasToTry(saved: Saved): readonly [Extras, ...Extras[]] {
  const ofOthers = (table: string) => (saved.get(table) ?? []).filter((rule) => !rule.includes('ROSSOCTL_'));
  const isRedirecting = ofOthers('nat').some(
    (rule) => rule.includes(ztunnel.mark) && rule.endsWith(`--to-ports ${ztunnel.plainPort}`),
  );
  const isAnswering = ofOthers('mangle').some((rule) => rule.includes(ztunnel.connectionMark));
  const seen = isRedirecting ? 'present' : 'absent';
  const fixed: readonly [Extras, Extras] = [
    { mesh: seen, notesRefusals: true },
    { mesh: seen, notesRefusals: false },
  ];
  if (isRedirecting && !isAnswering) return fixed;
  return [{ mesh: 'tested', notesRefusals: true }, { mesh: 'tested', notesRefusals: false }, ...fixed];
}

/** One warning for each extra that the pod goes without. */
export function lackOf({ mesh, notesRefusals }: Extras): readonly string[] {
  const lacks = [
    mesh !== 'tested' &&
      "this pod must be restarted when it joins or leaves Istio's ambient mesh; to avoid that, load iptable_raw and xt_connmark on the node",
    !notesRefusals &&
      'the status will not show connections that are refused because another redirect took them; load xt_recent on the node',
  ];
  return lacks.filter((lack) => lack !== false);
}
