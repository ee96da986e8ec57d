/**
 * Sets up Keycloak for the demo. It runs `rossoctl prepare-realm`, and adds a user and the client of her application.
 * The operator registers the agents' clients.
 */

import type { KeycloakAdmin } from '../../test/lab/keycloak/admin.ts';
import { agentsRealm } from '../../test/lab/keycloak/agents-realm.ts';
import { prepareRealmArguments } from '../../test/lab/keycloak/lab-access.ts';
import { labToken } from '../../test/lab/keycloak/lab-users.ts';
import { labKubeconfigPath } from '../../test/lab/locations.ts';
import { reportNothing } from '../../test/lab/progress.ts';
import { cli, DemoFailure, runScript, until } from './cluster.ts';
import type { Narration } from './narration.ts';

/** An audience that belongs to no agent, to show that such a token is refused. */
export const otherAudience = 'payroll';

export interface DemoRealm {
  /** Prints how the realm was prepared. The preparation itself ran earlier, while the images were being built. */
  readonly show: (tell: Narration) => void;
  /** A new token of the user alice for `otherAudience`, or for an agent once the operator has registered its client. */
  readonly userToken: (audience: string) => Promise<string>;
}

export async function prepareRealm(lab: string, admin: KeycloakAdmin): Promise<DemoRealm> {
  const before = (await admin.request('GET', '/realms?briefRepresentation=true')) as readonly {
    readonly realm: string;
  }[];
  const args = [...(await prepareRealmArguments(lab, reportNothing)), '--apply'];
  const { code, out, err } = await runScript(cli, [...args, '--kubeconfig', labKubeconfigPath(lab)]);
  if (code !== 0) throw new DemoFailure(`rossoctl prepare-realm failed with exit code ${code}:\n${err}`);
  const { agentToken } = await agentsRealm(admin, 3600);
  return {
    show: (tell) => {
      tell.say(`Keycloak’s realms before: ${before.map((each) => each.realm).join(', ')}`);
      tell.say(`$ npx rossoctl ${args.join(' ')}`);
      tell.show(`${err}${out}`);
      tell.say(
        'stacks/Pulumi.demo.yaml has these settings. The demo adds only a user, alice, and the client of her application,',
      );
      tell.say('which that file names in userClients. It creates nothing for any agent.');
    },
    userToken: (audience) =>
      audience === otherAudience
        ? labToken(lab, audience, reportNothing)
        : until(`the client scope for ${audience}`, () => agentToken(audience)),
  };
}
