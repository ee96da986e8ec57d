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
  { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of objects that have none (default: default)' },
  { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
  { name: 'config', value: 'FILE', help: "the operator's mounted config.yaml" },
  { name: 'gates', value: 'FILE', help: "the operator's mounted feature-gates.yaml" },
];
