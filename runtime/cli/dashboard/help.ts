/** The flags and help text of `rossoctl dashboard`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';
import { defaultPort } from './port.ts';

export const dashboard: Command = {
  name: 'dashboard',
  summary: "open the fleet page, which shows the agents' health, who calls whom, and refused calls",
  usage: 'rossoctl dashboard [-n NAMESPACE] [--port N] [--no-open] [flags]',
  help: `Serves the operator's fleet page on 127.0.0.1 and opens it in your browser, or in $BROWSER if that is set. Press Ctrl-C
to stop. The command reaches the operator through the API server, so the operator need not be exposed. The page is
read-only. See docs/fleet-page.md for the permissions that you need.

The printed address contains a key. Until the command ends, anyone who has the key and can connect to 127.0.0.1 on this
machine sees what you see.

If you run the command over SSH, forward the port:
  ssh -L ${defaultPort}:127.0.0.1:${defaultPort} HOST

Exit codes:
  0  You stopped the command.
  2  The usage is wrong, the port is in use, or the operator cannot be reached.`,
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: "show only this namespace, using its team's viewer account" },
    { name: 'port', value: 'N', help: `port on 127.0.0.1; 0 picks a free one (default: ${defaultPort} if it is free)` },
    { name: 'no-open', help: 'print the address without opening a browser' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
