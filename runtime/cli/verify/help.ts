/** The flags and help text of `rossoctl verify`. */

import type { Command } from '../command.ts';

export const verify: Command = {
  name: 'verify',
  summary: 'verify the signature of an agent card, step by step; offline',
  usage: 'rossoctl verify CARD|- --bundle FILE --trust-domain NAME [flags]',
  help: `Reads a card as an agent serves it and verifies its signatures as the operator does: the certificate chain in the protected header
against the trust bundle, the SPIFFE ID, the key, and the signature over the canonical card. Prints each step with what it found
and why it failed. Nothing is fetched. See docs/reference/conditions.md for every reason.

Exit code: 0 verified and bound, 1 not, 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [
    {
      name: 'bundle',
      value: 'FILE',
      help: 'trust bundle: PEM, a SPIFFE bundle document, or a ConfigMap (YAML or JSON)',
    },
    {
      name: 'bundle-key',
      value: 'KEY',
      help: 'key of that ConfigMap (default: bundle.crt, bundle.spiffe, or the only one)',
    },
    { name: 'trust-domain', value: 'NAME', help: 'trust domain whose identities may sign' },
    {
      name: 'now',
      value: 'TIME',
      help: 'verify as of this time, for example 2026-12-15T12:00:00Z (default: the clock)',
    },
    {
      name: 'scope',
      value: 'trustDomain|workload',
      help: 'how much of the identity must match: trustDomain (default) or workload',
    },
    { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the workload, with --scope workload' },
    { name: 'service-account', value: 'NAME', help: 'ServiceAccount of the workload, with --scope workload' },
    { name: 'profiles', value: 'all|jcs', help: 'accepted payload forms: all (default) or jcs' },
    { name: 'json', help: 'print the verdict as JSON' },
  ],
  load: () => import('./run.ts'),
};
