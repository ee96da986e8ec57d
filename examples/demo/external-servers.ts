/** Runs the real Keycloak and SPIRE that the lab's pods need. Both run on this machine, outside the cluster. */

import { ensureLabKeycloak } from '../../test/lab/keycloak/lab-keycloak.ts';
import type { Report } from '../../test/lab/progress.ts';
import { type SpiffePlace, startSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { type DemoRealm, prepareRealm } from './realm.ts';
import { namespace, users } from './team3.ts';

/** The servers outside the cluster that the lab's pods use. */
export interface ExternalServers {
  readonly lab: string;
  readonly realm: DemoRealm;
  /** The location of SPIRE. Undefined if SPIRE does not run, in which case pods have no identity. */
  readonly spiffe: SpiffePlace | undefined;
}

/** Starts Keycloak unless it is already running, and prepares its realm. Keycloak runs until the lab is removed. */
export async function startKeycloak(lab: string, report: Report): Promise<DemoRealm> {
  return prepareRealm(lab, await ensureLabKeycloak(lab, report));
}

/** Starts a new SPIRE, which runs until it is ended or the lab is removed. */
export async function startSpire(lab: string, report: Report): Promise<SpiffePlace> {
  // The certificate is short-lived, so that the demo can show its rotation, which happens after half its lifetime.
  const assistant = { namespace, account: 'assistant', group: users.assistant, seconds: 90 };
  return (await startSpireOfLab(lab, report, [assistant])).place;
}
