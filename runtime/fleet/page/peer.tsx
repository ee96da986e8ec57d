/**
 * Shows the name of a caller or host from a sidecar's report, including the special cases of an unidentified caller and
 * `others`.
 */

import { others } from '../../api/activity.ts';

export function Peer({ name }: { readonly name: string }) {
  if (name === '') return <i>unidentified callers</i>;
  return name === others ? <i>others</i> : <bdi>{name}</bdi>;
}
