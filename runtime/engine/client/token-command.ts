/** Runs the command (`cmd-path`) by which a kubeconfig's `gcp` or `azure` auth provider gets a new token. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { member } from '../../encoding/json.ts';
import type { Environment } from './kubeconfig-files.ts';
import type { Section } from './kubeconfig-section.ts';

export interface ProviderToken {
  readonly token: string;
  /** The expiry in milliseconds since 1970. It is absent if the provider reports none. */
  readonly untilMs?: number;
}

/**
 * Runs the command without a shell and does not save the token. Errors never quote the output, because it may contain a
 * token.
 */
export async function commandToken(config: Section, env: Environment): Promise<ProviderToken> {
  const command = config.text('cmd-path') ?? '';
  const running = promisify(execFile)(command, wordsOf(config.text('cmd-args') ?? ''), { env: { ...env } });
  running.child.stdin?.end();
  running.child.stderr?.pipe(process.stderr);
  const { stdout } = await running.catch(() => {
    throw config.error(`the command ${command} failed: see its output above, and log in again`);
  });
  const token = valueIn(stdout, config.text('token-key') ?? '{.access_token}');
  if (typeof token !== 'string' || token === '')
    throw config.error(`the command ${command} printed no JSON with a token: check cmd-args and token-key`);
  const untilMs = Date.parse(String(valueIn(stdout, config.text('expiry-key') ?? '{.token_expiry}')));
  return Number.isNaN(untilMs) ? { token } : { token, untilMs };
}

/** Splits at spaces outside quotes, and drops the quotes. */
function wordsOf(text: string): readonly string[] {
  const words = text.match(/(?:[^\s'"]|'[^']*'|"[^"]*")+/g) ?? [];
  return words.map((word) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}

/** `path` is a JSONPath of names, such as `{.credential.access_token}`. */
function valueIn(json: string, path: string): unknown {
  try {
    return (path.match(/[\w-]+/g) ?? []).reduce<unknown>((value, name) => member(value, name), JSON.parse(json));
  } catch {
    return undefined;
  }
}
