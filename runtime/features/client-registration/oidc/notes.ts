/**
 * The sentences that the condition of a dynamically registered client can contain. The parameter `secret` is always the
 * name of the Secret that holds the client's record.
 */

import { annotations } from '../../../api/names.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import { type IssuedClient, withheldGrants } from './client-information.ts';
import type { ClientRecord } from './records.ts';

export function unconfirmedNote({ identity, unconfirmed }: ClientRecord, secret: string): string {
  return `The provider may hold unused clients named ${identity}, at most ${unconfirmed}, which it has not confirmed to the operator. Delete them there, then remove the annotation ${annotations.unconfirmedClients} from Secret ${secret}.`;
}

export const replacement = (secret: string): string =>
  `To register a new client, with another ID, delete Secret ${secret}, and the old client at the provider.`;

/** The reasons why the operator may be unable to read, correct or delete a client. */
export const obstacles = {
  unsupported: 'The provider does not offer client management (RFC 7592).',
  refused: 'The provider refuses its registration access token.',
  foreign: ({ uri }: IssuedClient) =>
    `Its registration_client_uri has another origin, which is not listed in origins of the registrar: ${plainText(uri, 300)}.`,
} as const;

export function clientNotes(client: IssuedClient, rotationRequest: string): readonly string[] {
  const withheld = withheldGrants(client);
  return [
    ...(withheld.length > 0 ? [`The provider has not given it the grant type ${withheld.join(' and ')}.`] : []),
    ...(client.expiresMs > 0 ? [`Its secret expires at ${new Date(client.expiresMs).toISOString()}.`] : []),
    ...(rotationRequest === ''
      ? []
      : [`Only the provider can replace its secret, so ${annotations.rotateClientSecret} has no effect.`]),
  ];
}
