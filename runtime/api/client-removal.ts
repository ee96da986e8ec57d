/** The operator's answer to `rossoctl uninstall --oauth-clients`: a JSON list of these, in ConfigMap `configMaps.clientRemoval`. */

export interface ClientRemoval {
  /** `kept`: on purpose. `failed` can stand for all the remaining clients of a realm. */
  readonly outcome: 'removed' | 'kept' | 'failed';
  /** Names the client and says why. */
  readonly text: string;
}
