/**
 * The check `dns-names`: looks up the host names in the platform's configuration. The other checks use the result to
 * skip hosts that do not resolve.
 */

import { isIP } from 'node:net';
import { type CheckOutcome, failed, ok, unknown } from '../../api/checks.ts';
import { compiledDefaults, type PlatformConfig } from '../../config/schema/platform.ts';
import type { Clock } from '../../process/clock.ts';
import { errorCode } from '../../process/errors.ts';
import { untilAborted } from '../../process/until-aborted.ts';

/** Rejects if the name has no address. */
export type Resolve = (host: string) => Promise<unknown>;

export interface Unresolved {
  readonly setting: string;
  readonly host: string;
  /** The rest of a sentence that begins with the host name, such as "has no address". */
  readonly why: string;
  /** Whether the address is the built-in default. Nobody chose it, so it may be unused. */
  readonly isDefault: boolean;
}

/** The input of a check that contacts a server. Hosts in `unresolved` are not contacted. */
export interface ServerCheckInput {
  readonly config: PlatformConfig;
  readonly unresolved: readonly Unresolved[];
  readonly clock: Pick<Clock, 'now'>;
  readonly timeoutMs: number;
}

/** An address without a scheme is plain HTTP. */
export function urlOf(address: string): URL {
  return new URL(/^https?:\/\//.test(address) ? address : `http://${address}`);
}

/**
 * Whether the host is a name such as `localhost` or a Service without its namespace. Such a name means a different
 * server to an agent than to the operator.
 */
export function isRelative(host: string): boolean {
  return !/[.:]/.test(host);
}

function addressesOf({ identity, tokenExchange, trace }: PlatformConfig): Readonly<Record<string, string>> {
  return {
    'identity.url': identity.url,
    'identity.jwksUrl': identity.jwksUrl,
    'tokenExchange.tokenUrl': tokenExchange.tokenUrl,
    'trace.endpoint': trace.sampling.type === 'never' ? '' : trace.endpoint,
  };
}

export async function unresolvedNames(
  config: PlatformConfig,
  resolve: Resolve,
  signal: AbortSignal,
): Promise<readonly Unresolved[]> {
  const defaults = addressesOf(compiledDefaults);
  const looked = Object.entries(addressesOf(config)).map(async ([setting, address]) => {
    const host = address === '' ? '' : urlOf(address).hostname;
    if (host === '' || host.startsWith('[') || isIP(host) !== 0) return [];
    const why =
      (await untilAborted(
        resolve(host).then(() => '', whyNot),
        signal,
      )) ?? 'gets no answer from DNS in time';
    return why === '' ? [] : [{ setting, host, why, isDefault: address === defaults[setting] }];
  });
  return (await Promise.all(looked)).flat();
}

function whyNot(error: unknown): string {
  const code = errorCode(error);
  return code === 'ENOTFOUND' ? 'has no address' : `cannot be looked up (${code})`;
}

/** Default addresses are ignored here, because the checks `issuer` and `collector` report on them. */
export function dnsNames(unresolved: readonly Unresolved[]): CheckOutcome {
  const chosen = unresolved.filter(({ isDefault }) => !isDefault);
  if (chosen.length === 0) return ok('Each host name that the configuration sets has an address.');
  const said = chosen.map(({ host, setting, why }) => `The name ${host} of ${setting} ${why}.`).join(' ');
  return chosen.every(({ host }) => isRelative(host))
    ? unknown(
        `${said} Agents look it up in their own namespace. To name one specific Service, write NAME.NAMESPACE.svc.`,
      )
    : failed(`${said} Correct the setting, or look at the cluster's DNS.`);
}
