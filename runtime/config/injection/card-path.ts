/**
 * Parses the annotation that gives the path of a workload's agent card. The operator fetches the card from that path,
 * and the sidecar lets requests for it pass without a token.
 */

import { annotations } from '../../api/names.ts';
import { plainForm } from '../schema/bypass-paths.ts';

export type CardPath = { readonly path: string | undefined } | { readonly problem: string };

/** The maximum length of `status.agent.path`, where the path is stored. */
const maxLength = 256;

/**
 * Accepts only a plain path with an optional query, because the sidecar can exempt no other kind. `all` is an object's
 * annotations.
 */
export function cardPathOf(all: Readonly<Record<string, string>> | undefined): CardPath {
  const path = all?.[annotations.cardPath]?.trim() ?? '';
  if (path === '') return { path: undefined };
  const [beforeQuery = ''] = path.split('?', 1);
  const isPlain = plainForm(beforeQuery) !== undefined && !/[^\x21-\x7e]|#|^[^?]*(?:\\|%2f|%5c)/i.test(path);
  if (isPlain && path.length <= maxLength) return { path };
  return {
    problem: `annotation ${annotations.cardPath} says ${JSON.stringify(path.slice(0, 64))}, which is not a plain path. Use a path such as /a2a/weather/.well-known/agent-card.json, with an optional query. It may have at most ${maxLength} characters, and no host, spaces, "//", "..", ";" or "#"`,
  };
}
