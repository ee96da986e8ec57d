/** The flags and help text of `rossoctl dashboard`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

/** The port that is tried first. Browsers store settings for each port, so a fixed port preserves the chosen theme. */
export const defaultPort = 7677;

export const dashboard: Command = {
  name: 'dashboard',
  summary: 'open a page of the agents: which need you, who calls whom, what was refused and why',
  usage: 'rossoctl dashboard [-n NAMESPACE] [--port N] [--no-open] [flags]',
  help: `Serves the operator's fleet page on 127.0.0.1 until you press Ctrl-C, and opens it in your browser (or in $BROWSER).
It reaches the operator through the API server, so nothing is exposed. The page only reads.

The printed address has a key. Whoever has it and can reach this machine's loopback sees what you see, until the command ends.
Over SSH, forward the port: ssh -L ${defaultPort}:127.0.0.1:${defaultPort} HOST. See docs/fleet-page.md for the permissions that you need.

Exit code: 0 you ended it, 2 wrong usage, the port is taken, or the operator cannot be asked.`,
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: "only this namespace, with its team's account" },
    { name: 'port', value: 'N', help: `port on 127.0.0.1; 0 takes a free one (default: ${defaultPort} if it is free)` },
    { name: 'no-open', help: 'print the address and open no browser' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
