/**
 * Installs the platform for the demo. In a lab it also provides the images, Keycloak and SPIRE. In a user's cluster it
 * does not.
 */

import { labAuthority } from '../../test/lab/authority.ts';
import { hostArchitecture } from '../../test/lab/base-images.ts';
import { ensureLabRegistry } from '../../test/lab/registry.ts';
import { endSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { providerUrl } from '../../test/support/identity-provider.ts';
import { publishBundle } from './cards.ts';
import { both, type Cluster } from './cluster.ts';
import { type ExternalServers, startKeycloak, startSpire } from './external-servers.ts';
import { loadPlatformImages, localImages } from './images.ts';
import type { Narration } from './narration.ts';
import { applyPlatform, type Installer, pushImages, restartOperator } from './platform.ts';
import type { StackOptions } from './project.ts';
import { namespace as team3 } from './team3.ts';

export interface Wanted {
  readonly cluster: Cluster;
  readonly tell: Narration;
  readonly lab: string;
  /** The name of the operator's image, if the user gave one. Such an image does not come from a registry. */
  readonly image: string | undefined;
  readonly withSpire: boolean;
  readonly areEnforced: boolean;
}

export interface Installed {
  readonly installer: Installer;
  readonly stack: StackOptions;
  /** The sidecar's image, whose Node also runs the demo's assistant and tool. */
  readonly sidecar: string;
  /** The servers outside the cluster. Undefined in a user's own cluster. */
  readonly external?: ExternalServers;
}

export async function setUpOwnCluster({ cluster, tell, lab, image, areEnforced }: Wanted): Promise<Installed> {
  const stack = { images: image ?? localImages.operator, spiffe: undefined, hasKeycloak: false, areEnforced };
  const installed = { installer: { cluster, tell, lab, variables: {} }, stack, sidecar: localImages.sidecar };
  await install(installed);
  return installed;
}

/** Keycloak takes longest to start, so the images are built and the platform is installed meanwhile. */
export async function setUpLab(wanted: Wanted): Promise<Installed> {
  const { cluster, tell, lab, withSpire } = wanted;
  tell.step('Images from this checkout: the operator and the sidecar', 25);
  // Delete this namespace early. The demo creates it again, and the pods of an earlier run take half a minute to
  // terminate.
  await cluster.kubectl(['delete', 'namespace', team3, '--ignore-not-found', '--wait=false']);
  const starting = startKeycloak(lab, (line) => tell.say(line.trim()));
  const [realm, installed] = await both(starting, provideImages(wanted).then(install));
  const spiffe = typeof installed.stack.spiffe === 'object' ? installed.stack.spiffe : undefined;
  tell.step(`Beside the cluster: Keycloak${withSpire ? ' and SPIRE' : ''}`);
  tell.show(`${providerUrl}  for pods${spiffe === undefined ? '' : `\n${spiffe.socketPath}`}`);
  tell.step('One command prepares Keycloak, once for all agents  [rossoctl prepare-realm]');
  realm.show(tell);
  tell.result(
    'A Keycloak that you bring yourself needs one command, rossoctl prepare-realm, and nothing for each agent.',
  );
  return { ...installed, external: { lab, realm, spiffe } };
}

async function provideImages({ cluster, tell, lab, image, withSpire, areEnforced }: Wanted): Promise<Installed> {
  const report = (line: string): void => tell.say(line.trim());
  if (!withSpire) await endSpireOfLab(lab);
  const settings = {
    spiffe: withSpire ? await startSpire(lab, report) : 'none',
    hasKeycloak: true,
    areEnforced,
  } as const;
  if (image !== undefined) {
    await loadPlatformImages(lab, image, report);
    const installer = { cluster, tell, lab, variables: {} };
    return { installer, stack: { ...settings, images: image }, sidecar: localImages.sidecar };
  }
  const architectures = [hostArchitecture];
  const { address, env } = await ensureLabRegistry(lab, report, architectures);
  const installer = { cluster, tell, lab, variables: env };
  const stack = { ...settings, images: { registry: `${address}/demo`, architectures } };
  return { installer, stack, sidecar: await pushImages(installer, stack) };
}

async function install(installed: Installed): Promise<Installed> {
  const { installer, stack } = installed;
  const { cluster, tell, lab } = installer;
  tell.step('The platform, from the synthesized manifests and nothing else');
  await publishBundle(cluster, await labAuthority(lab));
  const isPushed = typeof stack.images !== 'string';
  if (!isPushed) await restartOperator(cluster);
  tell.show(await applyPlatform(installer, stack));
  tell.show(await cluster.kubectl(['get', 'pods', '-n', 'rossoctl-system']));
  tell.result(
    `The platform is installed with ${isPushed ? 'rossoctl image --push, ' : ''}rossoctl synth and kubectl apply.`,
  );
  return installed;
}
