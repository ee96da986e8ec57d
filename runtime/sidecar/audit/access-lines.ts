/**
 * Copies the lines of Envoy's access log to the sidecar's standard output, and counts the lines that had to be dropped.
 */

import type { Metrics } from '../../process/metrics.ts';
import { type Output, roomFor } from '../../process/output.ts';

/**
 * Envoy does not write to standard output itself because its writes can end in the middle of a line. An audit line
 * could then land inside an access line and make both unreadable.
 */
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
