/**
 * Reads the CA certificate that sidecars use to verify the operator. It is the `caBundle` of the injection webhook, so
 * it is correct no matter who issues the operator's certificates.
 */

import { kinds } from '../../api/kinds.ts';
import { webhookConfigurationsOf, webhooks } from '../../api/names.ts';
import { readable } from '../../api/readable.ts';
import { member } from '../../encoding/json.ts';
import type { KubeObject, Reader, Watch } from '../../engine/types.ts';

/** Call this once per install, because the cache identifies a watch by its object. */
export function injectorWatch(instance: string | undefined): Watch {
  const { injector: name } = webhookConfigurationsOf(instance);
  return Object.freeze({ id: 'own-injector', kind: kinds.mutatingWebhookConfiguration as Watch['kind'], name });
}

/** Returns undefined if the bundle is empty or cannot be read. */
export function operatorCaOf(reader: Reader, injector: Watch | undefined): string | undefined {
  const found = readable(() => injector && reader.list(injector)[0]);
  return 'value' in found && found.value !== undefined ? caBundleOf(found.value) : undefined;
}

/** Returns the bundle as PEM. */
export function caBundleOf(configuration: KubeObject): string | undefined {
  const { webhooks: all = [] } = configuration as { readonly webhooks?: readonly { readonly name: string }[] };
  const bundle = member(
    all.find(({ name }) => name === webhooks.inject.name),
    'clientConfig',
    'caBundle',
  );
  return typeof bundle === 'string' && bundle !== '' ? Buffer.from(bundle, 'base64').toString() : undefined;
}
