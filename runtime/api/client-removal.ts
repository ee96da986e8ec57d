/**
 * The operator's response to `rossoctl uninstall --oauth-clients`. It writes a JSON list of `ClientRemoval` to the
 * ConfigMap `configMaps.clientRemoval`.
 */

export interface ClientRemoval {
  /**
   * `kept` means that the client was left on purpose. One `failed` entry can stand for all remaining clients of a
   * realm.
   */
  readonly outcome: 'removed' | 'kept' | 'failed';
  /** A message that names the client and gives the reason for the outcome. */
  readonly text: string;
}
