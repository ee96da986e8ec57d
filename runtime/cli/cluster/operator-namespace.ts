/** Finds the operator's namespace when the user does not pass `--operator-namespace`. */

import { install } from '../../api/names.ts';
import type { Client } from '../../engine/client/client.ts';
import { installsFor } from '../../operator/install/installed-objects.ts';
import { isWatchedBy } from '../../operator/install/installs.ts';
import { ifForbidden } from './connection.ts';

/**
 * Returns the namespace of the install that watches `namespace`. If `namespace` is undefined, returns that of the
 * cluster's only install. Falls back to the default namespace if no install fits or the user may not list installs.
 */
export async function findOperatorNamespace(client: Client, namespace: string | undefined): Promise<string> {
  const installs = (await installsFor(client, {}).catch(ifForbidden([]))).filter((each) => each.namespace !== '');
  const only = installs.length === 1 ? installs : [];
  const known = namespace === undefined ? only : installs.filter((each) => isWatchedBy(namespace, each));
  return (known.find(({ isEverywhere }) => !isEverywhere) ?? known[0])?.namespace ?? install.namespace;
}
