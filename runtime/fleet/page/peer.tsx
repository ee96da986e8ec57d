/** Names a caller or a host as sidecars report it. */

import { others } from '../../api/activity.ts';

export function Peer({ name }: { readonly name: string }) {
  if (name === '') return <i>callers without proof</i>;
  return name === others ? <i>others</i> : <bdi>{name}</bdi>;
}
