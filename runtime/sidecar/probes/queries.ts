/** Parses `APPLICATION_PROBES`: the probes that the sidecar runs for the kubelet. */

import { Type } from 'typebox';
import { type ApplicationProbe, maxApplicationProbes, probeIn } from '../../config/injection/application-probes.ts';
import { readJsonSetting, type Setting } from '../json-setting.ts';

const schema = Type.Array(Type.String(), { maxItems: maxApplicationProbes });

/** An invalid query is dropped, so the kubelet's request for that probe fails. */
export function readApplicationProbes(text: string | undefined): Setting<readonly ApplicationProbe[]> {
  const read = readJsonSetting<readonly string[]>('APPLICATION_PROBES', text, { schema, empty: [] });
  return 'problem' in read ? read : { value: read.value.map(probeIn).filter((probe) => probe !== undefined) };
}
