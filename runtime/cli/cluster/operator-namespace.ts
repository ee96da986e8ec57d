/** Finds the install that a command is about, if the user names none. */

import { install } from '../../api/names.ts';
import type { Client } from '../../engine/client/client.ts';
import { installsFor } from '../../operator/install/installed-objects.ts';
import { isWatchedBy } from '../../operator/install/installs.ts';
import { ifForbidden } from './connection.ts';

/** The install that watches `namespace`, or without one the cluster's only install. Else, or if the user may not look, the default. */
export async function findOperatorNamespace(client: Client, namespace: string | undefined): Promise<string> {
  const installs = (await installsFor(client, {}).catch(ifForbidden([]))).filter((each) => each.namespace !== '');
  const only = installs.length === 1 ? installs : [];
  const known = namespace === undefined ? only : installs.filter((each) => isWatchedBy(namespace, each));
  return (known.find(({ isEverywhere }) => !isEverywhere) ?? known[0])?.namespace ?? install.namespace;
}
