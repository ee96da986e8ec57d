/**
 * The schema and checks of `tokenExchange.routes`. A route says what the sidecar does with an agent's outbound calls to
 * a host.
 */

import { domainToASCII } from 'node:url';
import { Type } from 'typebox';
import { oneOf } from '../../api/schema.ts';
import { authorityOf } from '../../encoding/authority.ts';
import type { Violation } from '../violation.ts';

const actions = ['exchange', 'passthrough', 'deny'] as const;
const noTokenPolicies = ['deny', 'allow', 'client-credentials'] as const;
const mtlsPolicies = ['required', 'none'] as const;

/** A route as it is written in the configuration, before defaults are applied. */
export interface RouteText {
  /** The host name that the route applies to, without a port. It may be a glob, such as `*.example.com`. */
  readonly host: string;
  /** The token's audience. Required for an exchange without `scopes`. */
  readonly audience?: string;
  /** OAuth scopes to request in the exchange. Default: none. */
  readonly scopes?: readonly string[];
  /** Token endpoint for the exchange. Default: the issuer's token endpoint. */
  readonly tokenUrl?: string;
  /**
   * What to do with the caller's token. `exchange` (the default) replaces it with a token for the host, `passthrough`
   * forwards it unchanged, and `deny` refuses the call.
   */
  readonly action?: (typeof actions)[number];
  /**
   * What to do with a request that has no caller's token. `deny` (the default) refuses it. `allow` forwards it
   * unchanged, with any other credentials that it has. `client-credentials` sends it with the agent's own token.
   */
  readonly noToken?: (typeof noTokenPolicies)[number];
  /**
   * Whether the call uses mutual TLS. `required` never falls back to plain HTTP, and `none` uses plain HTTP. The
   * default is `required` for the cluster's Services if `mtls.mode` is `strict`, and `none` otherwise.
   */
  readonly mtls?: (typeof mtlsPolicies)[number];
}

const text = (maxLength: number) => Type.String({ minLength: 1, maxLength });

/** The schema of the list of routes, both in the configuration and in the sidecar's variable `ROUTES`. */
export const RouteTexts = Type.Array(
  Type.Unsafe<RouteText>(
    Type.Object({
      host: text(253),
      audience: Type.Optional(text(512)),
      scopes: Type.Optional(
        Type.Array(
          Type.String({
            // RFC 6749 section 3.3.
            pattern: String.raw`^[\x21\x23-\x5b\x5d-\x7e]{1,256}$`,
            description:
              'One scope, of printable ASCII without blanks, quotes and backslashes, for example tool-audience.',
          }),
          { maxItems: 32 },
        ),
      ),
      tokenUrl: Type.Optional(text(2048)),
      action: Type.Optional(oneOf(actions)),
      noToken: Type.Optional(oneOf(noTokenPolicies)),
      mtls: Type.Optional(oneOf(mtlsPolicies)),
    }),
  ),
  { maxItems: 256 },
);

/** The keys that apply only to the action `exchange`. */
const exchangeKeys = ['audience', 'scopes', 'tokenUrl', 'noToken'] as const;

/**
 * Checks the rules that the schema cannot express. The paths of the violations are relative to the list, such as
 * `[0].host`.
 */
export function routeViolations(rows: readonly RouteText[]): readonly Violation[] {
  return rows.flatMap(violations);
}

function violations(row: RouteText, index: number): readonly Violation[] {
  const at = (key: string, message: string | undefined): readonly Violation[] =>
    message === undefined ? [] : [{ path: `[${index}].${key}`, message }];
  const { action = 'exchange', audience, scopes = [], tokenUrl } = row;
  if (row.host === undefined) return at('host', 'is missing');
  const host = at('host', hostProblem(row.host));
  if (action !== 'exchange') {
    const without = action === 'deny' ? ([...exchangeKeys, 'mtls'] as const) : exchangeKeys;
    const unused = without.filter((key) => row[key] !== undefined);
    return [...host, ...unused.flatMap((key) => at(key, `has no effect with the action ${action}; remove it`))];
  }
  const lacksAudienceAndScopes = audience === undefined && scopes.length === 0;
  return [
    ...host,
    ...at(
      'audience',
      lacksAudienceAndScopes ? 'is missing: an exchange needs an audience, scopes, or both' : undefined,
    ),
    ...at('tokenUrl', tokenUrl === undefined ? undefined : urlProblem(tokenUrl)),
  ];
}

function urlProblem(url: string): string | undefined {
  const parsed = URL.parse(url);
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    return 'must be a URL that begins with http:// or https://';
  return parsed.username + parsed.password === '' ? undefined : 'must not hold a user or password';
}

/** Returns the reason why a host glob is invalid, or undefined if it is valid. */
export function hostProblem(glob: string): string | undefined {
  if (glob.startsWith('[')) return authorityOf(glob) === undefined ? 'is not an IPv6 address in brackets' : undefined;
  if (/:\d*$/.test(glob)) return 'is compared without a port; remove it';
  if (/[^\0-\x7f]/.test(glob)) return `must be in ASCII, as clients send it${asciiOf(glob)}`;
  if (authorityOf(glob) === undefined) return 'must be a host, without scheme, user and path';
  const labels = glob.replace(/\.$/, '').split('.');
  if (labels.includes('')) return 'has an empty label';
  if (labels.some((label) => label.includes('**') && label !== '**'))
    return '"**" stands for whole labels, alone between dots';
  return labels.filter((label) => label === '**').length > 1 ? 'may have "**" once' : undefined;
}

/**
 * Returns the end of a message that suggests the ASCII form (RFC 5891), such as `: write xn--tda.example`. It is empty
 * if there is no such form.
 */
function asciiOf(glob: string): string {
  const ascii = domainToASCII(glob);
  return ascii === '' ? '' : `: write ${ascii}`;
}
