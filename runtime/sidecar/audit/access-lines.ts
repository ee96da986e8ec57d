/** Passes Envoy's access log on to standard output. */

import type { Metrics } from '../../process/metrics.ts';
import { type Output, roomFor } from '../../process/output.ts';

/** Envoy's own writes end in the middle of lines, so an audit line could land inside one, and both would be unreadable. */
export function accessLines(output: Output, metrics: Metrics): (line: string) => void {
  const dropped = metrics.counter({
    name: 'rossoctl_sidecar_access_lines_dropped_total',
    help: 'Lines of the access log that were lost, because standard output was not read fast enough.',
  });
  dropped.inc({}, 0);
  return (line) => {
    if (!output.write(`${line}\n`, roomFor.access)) dropped.inc({});
  };
}
