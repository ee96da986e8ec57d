/** The flags and help text of `rossoctl sign`. */

import type { Command } from '../command.ts';

export const sign: Command = {
  name: 'sign',
  summary: 'sign an agent card with an X.509-SVID (offline)',
  usage: 'rossoctl sign CARD|- --key FILE --chain FILE [flags]',
  help: `Prints the card with a signature over its canonical JSON (RFC 8785). The signature covers every member, so the card must
not change afterwards. It includes the certificate chain, so anyone who has the trust bundle can verify it.

Example:
  rossoctl sign card.json --key svid.key --chain svid.pem -o signed-card.json

The command rejects a card that JSON parsers could read in different ways, and a key or chain that no verifier would
accept. It warns if the signature will not stay valid, or if the A2A SDKs or the Go operator cannot verify it.

The A2A SDKs verify a card without its empty and default values. A card that has such values therefore gets a second
signature over that form.

Exit codes:
  0  The card was signed.
  1  The card, the key or the chain was rejected.
  2  The usage is wrong, or the input cannot be read.`,
  argument: 'FILE',
  flags: [
    { name: 'key', value: 'FILE', help: 'private key of the SVID, PEM' },
    { name: 'chain', value: 'FILE', help: 'certificates of the SVID, PEM: the leaf first, then each issuer' },
    { name: 'output', short: 'o', value: 'FILE', help: 'file to write the signed card to (default: standard output)' },
    { name: 'add', help: 'keep existing signatures (default: the new one replaces them)' },
  ],
  load: () => import('./run.ts'),
};
