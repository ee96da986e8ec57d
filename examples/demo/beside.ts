/** Runs the real Keycloak and SPIRE that the lab's pods need. Both run on this machine, outside the cluster. */

import { ensureLabKeycloak } from '../../test/lab/keycloak/lab-keycloak.ts';
import type { Report } from '../../test/lab/progress.ts';
import { type SpiffePlace, startSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { type DemoRealm, prepareRealm } from './realm.ts';
import { namespace, users } from './team3.ts';

/** The servers outside the cluster that the lab's pods use. */
export interface Beside {
  readonly lab: string;
  readonly realm: DemoRealm;
  /** Undefined: there is no SPIRE, and pods have no identity. */
  readonly spiffe: SpiffePlace | undefined;
}

/** Starts Keycloak unless it runs, and prepares its realm. It runs until the lab is removed. */
export async function startKeycloak(lab: string, report: Report): Promise<DemoRealm> {
  return prepareRealm(lab, await ensureLabKeycloak(lab, report));
}

/** Starts a new SPIRE, which runs until it is ended or the lab is removed. */
export async function startSpire(lab: string, report: Report): Promise<SpiffePlace> {
  // Rotated at half its lifetime, so that the demo can show the rotation.
  const assistant = { namespace, account: 'assistant', group: users.assistant, seconds: 90 };
  return (await startSpireOfLab(lab, report, [assistant])).place;
}
