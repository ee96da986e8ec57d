// Runs curl inside a lab's network, where the cluster's DNS names resolve.
import { existsSync, linkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { noSuchLab } from './chosen-lab.ts';
import { LabError } from './lab-error.ts';
import { labDir } from './locations.ts';
import { inside } from './node/namespaces.ts';
import { dnsClusterIp } from './node/node-layout.ts';
import { existingLabs, readState } from './state.ts';

// The node has no name server, so this script mounts a resolv.conf that points to the cluster's DNS, for this process
// only.
const script = `set -e
file=$(readlink -m /etc/resolv.conf)
mkdir -p "$(dirname "$file")"
[ -e "$file" ] || : > "$file"
mount --bind "$1" "$file"
cd "$2"
shift 2
command -v curl > /dev/null || { echo "curl is not installed on this machine" >&2; exit 127; }
exec curl "$@"`;

/** Returns the command line to which curl's own arguments are appended. */
export function curlInside(lab: string): { readonly program: string; readonly parameters: readonly string[] } {
  const state = readState(lab);
  if (state === undefined) throw new LabError(noSuchLab(lab, existingLabs(), 'curl'));
  if (state.kind !== 'node' || state.init === undefined)
    throw new LabError(`The lab "${lab}" has no node to call from.`);
  const resolver = join(labDir(lab), 'node', 'cluster-resolv.conf');
  if (!existsSync(resolver)) createResolverFile(resolver);
  const isolated = ['--mount', 'sh', '-c', script, 'sh', resolver, process.env['INIT_CWD'] ?? process.cwd()];
  const entered = inside({ init: state.init }, 'unshare', isolated);
  return { program: 'env', parameters: [entered.program, ...entered.parameters] };
}

/** The file appears complete and is never replaced, because another curl may be mounting or reading it at any moment. */
function createResolverFile(file: string): void {
  const partial = `${file}.${process.pid}`;
  writeFileSync(partial, `nameserver ${dnsClusterIp}\nsearch svc.cluster.local cluster.local\noptions ndots:5\n`);
  try {
    linkSync(partial, file);
  } catch (error) {
    if (!existsSync(file)) throw error;
  } finally {
    rmSync(partial);
  }
}
