/** The flags and help text of `rossoctl verify`. */

import type { Command } from '../command.ts';

export const verify: Command = {
  name: 'verify',
  summary: 'verify the signature of an agent card, step by step (offline)',
  usage: 'rossoctl verify CARD|- --bundle FILE --trust-domain NAME [flags]',
  help: `Verifies the signatures of an agent card in the same way as the operator. The command checks the certificate chain in
the protected header against the trust bundle, then the SPIFFE ID, the key, and the signature over the canonical card.
It prints the result of each step and fetches nothing. docs/reference/conditions.md explains every reason for a failure.

Example:
  rossoctl verify card.json --bundle bundle.pem --trust-domain example.org

Exit codes:
  0  The signature is valid, and the signer's identity matches the trust domain or workload.
  1  The card is not verified.
  2  The usage is wrong, or the input cannot be read.`,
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
      help: 'key in that ConfigMap (default: bundle.crt, bundle.spiffe, or its only key)',
    },
    { name: 'trust-domain', value: 'NAME', help: 'trust domain whose identities may sign' },
    {
      name: 'now',
      value: 'TIME',
      help: 'verify as of this time, for example 2026-12-15T12:00:00Z (default: now)',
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
