/** Names the pages of the manual that remedies link to. */

/** `to` is relative to the reference. */
export function pageOf(to: string): string {
  return to.includes('://') ? to : `docs/reference/${to}`.replace('reference/../', '');
}
