/** The flags and help text of `rossoctl sign`. */

import type { Command } from '../command.ts';

export const sign: Command = {
  name: 'sign',
  summary: 'sign an agent card with an X.509-SVID; offline',
  usage: 'rossoctl sign CARD|- --key FILE --chain FILE [flags]',
  help: `Writes the card with a signature over its canonical JSON (RFC 8785): every member is covered, and nothing may change afterwards.
The chain goes into the signature, so anyone with the trust bundle can verify it. Refuses a card that JSON parsers could read
differently, and a key or chain that no verifier would accept; warns when the signature will not last, or the A2A SDKs or the Go operator
cannot verify it. A card with empty or default values gets a second signature without them, which is the form that the SDKs verify.

Exit code: 0 signed, 1 refused, 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [
    { name: 'key', value: 'FILE', help: 'private key of the SVID, PEM' },
    { name: 'chain', value: 'FILE', help: 'certificates of the SVID, PEM: the leaf first, then each issuer' },
    { name: 'output', short: 'o', value: 'FILE', help: 'where the signed card goes (default: standard output)' },
    { name: 'add', help: 'keep existing signatures (default: the new one replaces them)' },
  ],
  load: () => import('./run.ts'),
};
