/** The flags with which `rossoctl inject` and `rossoctl explain` read manifests in place of a cluster. */

import { install } from '../../api/names.ts';
import type { Flag } from '../arguments.ts';

export const inputFlags: readonly Flag[] = [
  {
    name: 'filename',
    short: 'f',
    value: 'FILE',
    multiple: true,
    help: 'a file, a folder (recursive), or - for standard input; repeatable',
  },
  {
    name: 'namespace',
    short: 'n',
    value: 'NAME',
    help: 'namespace for objects that do not set one (default: default)',
  },
  { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
  { name: 'config', value: 'FILE', help: "a copy of the config.yaml that is mounted in the operator's pod" },
  { name: 'gates', value: 'FILE', help: "a copy of the feature-gates.yaml that is mounted in the operator's pod" },
];
