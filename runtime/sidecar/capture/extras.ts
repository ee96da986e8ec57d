/**
 * Decides which optional rules ("extras") proxy-init tries. They need additional kernel modules, and a node without
 * those modules must still be able to capture traffic.
 */

import { ztunnel } from './matches.ts';
import type { Extras } from './rules.ts';
import type { Saved } from './saved.ts';

/**
 * Returns the combinations of extras to try, best first. The best ones detect Istio's ambient mesh for each connection.
 * The fallbacks look for Istio's rules now, and keep that result for the life of the pod.
 */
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

/** Returns a warning for each extra that could not be installed. */
export function missingExtrasWarnings({ mesh, notesRefusals }: Extras): readonly string[] {
  const lacks = [
    mesh !== 'tested' &&
      "this pod must be restarted when it joins or leaves Istio's ambient mesh; to avoid that, load iptable_raw and xt_connmark on the node",
    !notesRefusals &&
      'the status will not show connections that are refused because another redirect took them; load xt_recent on the node',
  ];
  return lacks.filter((lack) => lack !== false);
}
