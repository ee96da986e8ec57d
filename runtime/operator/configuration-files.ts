/**
 * Reads the mounted configuration files and reloads them when they change. If a file becomes invalid, its last valid
 * text stays in effect. If it is invalid from the start, it is passed on as an invalid layer, so that the problem is
 * reported.
 */

import type { Layer, LayerProblem, LayerSource } from '../config/layers.ts';
import { isProblem } from '../config/parse-layer.ts';
import type { FileText } from '../config/read.ts';
import type { Log } from '../engine/types.ts';
import { CodedError } from '../process/errors.ts';
import { type LiveFile, openLiveFile } from '../process/live-file.ts';
import type { Metrics } from '../process/metrics.ts';

interface FileOptions {
  readonly log: Log;
  readonly metrics: Metrics;
}

type Parse = (text: string, source: LayerSource) => Layer<unknown> | LayerProblem;

/** A file that does not exist counts as an empty layer. */
export function openConfigurationFile(
  path: string,
  parse: Parse,
  { log, metrics }: FileOptions,
): Promise<LiveFile<FileText>> {
  const empty: FileText = { text: undefined, path };
  const shared = { path, empty, log, metrics };
  const checked = (text: string): FileText => {
    const result = parse(text, { layer: 'file', where: path });
    if (isProblem(result)) throw new CodedError('CONFIG_INVALID', result.message);
    return { text, path };
  };
  return openLiveFile({ ...shared, parse: checked }).catch((error: unknown) => {
    if (!(error instanceof CodedError) || error.code !== 'LIVE_FILE_INVALID') throw error;
    log.error('configuration file refused, and there is no earlier valid version to fall back on', { path, error });
    return openLiveFile({ ...shared, parse: (text) => ({ text, path }) });
  });
}
