/** Runs the real Keycloak and SPIRE that the lab's pods need. Both run on this machine, outside the cluster. */

import { ensureLabKeycloak } from '../../test/lab/keycloak/lab-keycloak.ts';
import type { Report } from '../../test/lab/progress.ts';
import { endSpireOfLab, type SpiffePlace, startSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { type DemoRealm, prepareRealm } from './realm.ts';
import { namespace, users } from './team3.ts';

/** The servers outside the cluster that the lab's pods use. */
export interface Beside {
  readonly lab: string;
  readonly realm: DemoRealm;
  /** Undefined: there is no SPIRE, and pods have no identity. */
  readonly spiffe: SpiffePlace | undefined;
}

export interface Starting {
  readonly lab: string;
  readonly withSpire: boolean;
  readonly report: Report;
}

/** Starts both in parallel, reusing a running Keycloak. They run until the lab is removed. */
export async function startBeside({ lab, withSpire, report }: Starting): Promise<Beside> {
  const [realm, spiffe] = await Promise.all([
    ensureLabKeycloak(lab, report).then((admin) => prepareRealm(lab, admin)),
    withSpire ? startSpire(lab, report) : endSpireOfLab(lab).then(() => undefined),
  ]);
  return { lab, realm, spiffe };
}

async function startSpire(lab: string, report: Report): Promise<SpiffePlace> {
  // Rotated at half its lifetime, so that the demo can show the rotation.
  const assistant = { namespace, account: 'assistant', group: users.assistant, seconds: 90 };
  return (await startSpireOfLab(lab, report, [assistant])).place;
}
