/**
 * Holds the inbound and outbound rules that are in effect, and reports their health. When the settings change, it
 * builds new rules beside the current ones and swaps them without interrupting calls.
 */

import type { HandedKeys } from '../api/sidecar-stream.ts';
import type { Check } from '../process/health.ts';
import type { Decide, Direction } from './decision.ts';
import { createClockSkew } from './facts/clock-skew.ts';
import type { SidecarHealth } from './health-checks.ts';
import { maxKeyAgeMs } from './inbound/jwks-cache.ts';
import { createAddressCheck } from './outbound/addresses.ts';
import { type Credentials, credentialsHint } from './outbound/credentials.ts';
import { ownFamilyFirst } from './outbound/explicit.ts';
import { openCredentials } from './outbound/files.ts';
import { openFinder } from './outbound/find.ts';
import { clientIdOf, createRules, type RuleParts, type Rules } from './rules.ts';
import type { ProxySettings } from './settings.ts';

export interface TrafficParts extends Pick<RuleParts, 'clock' | 'log' | 'metrics' | 'identity'> {
  readonly health: SidecarHealth;
  /** Without it, the issuer's keys are lost when the container restarts. */
  readonly keyStore?: KeyStore;
}

/** Stores the issuer's latest keys across restarts of the container. */
export interface KeyStore {
  read(): HandedKeys | undefined;
  write(keys: HandedKeys): void;
}

export interface Traffic extends Pick<RuleParts, 'resolve'> {
  /** These functions always delegate to the rules that are in effect. */
  readonly rules: Readonly<Record<Direction, Decide>>;
  /** Returns how far the issuer's clock is ahead of the pod's, if that is known. */
  readonly clockSkewMs: () => number | undefined;
  /** The readiness checks for what a new pod needs before it can accept a token. */
  readonly needs: Readonly<Record<'keys' | 'client', Check>>;
  /**
   * Takes keys from the operator. It ignores keys that are too old or that come from another source than the current
   * one.
   */
  readonly offerKeys: (keys: HandedKeys) => void;
  /**
   * Builds rules for new settings without putting them into effect. Call `end` on the result before preparing other
   * rules.
   */
  prepare(settings: ProxySettings): PreparedRules;
  close(): Promise<void>;
}

export interface PreparedRules {
  /**
   * Undefined if the current keys are reused. Otherwise call `once` before `swap`. It fetches the keys, and returns the
   * reason if that fails.
   */
  readonly fetchKeys:
    | { readonly setting: 'JWKS_URL' | 'IDP_CA'; once(signal: AbortSignal): Promise<string | undefined> }
    | undefined;
  /** Puts the new rules into effect for both directions at once. */
  swap(): void;
  /** Releases the rules that are not in effect: the old ones after `swap`, and otherwise the new ones. */
  end(): void;
}

/**
 * The HTTP clients of replaced rules stay open this long, because a decision that began before the swap may still need
 * them. No decision takes longer.
 */
const retireMs = 10_000;

/**
 * Does not wait for the issuer's keys or the client credentials. While they are missing, health checks report that as
 * degraded.
 */
export async function openTraffic(settings: ProxySettings, given: TrafficParts): Promise<Traffic> {
  const { clock, health, keyStore } = given;
  const parts: RuleParts = { ...(await openParts(settings, given)), onKeys };
  let current = createRules(settings, parts);

  function onKeys(keys: HandedKeys): void {
    if (keys.source === current.keys.source) keyStore?.write(keys);
  }

  function offerKeys({ source, keySet, ageMs }: HandedKeys): void {
    if (source === current.keys.source) current.keys.jwksCache.offer(keySet, ageMs);
  }

  // Saved keys are used whatever their age. Expired keys verify no token, but they tell the readiness check that the
  // pod has had keys before.
  const saved = keyStore?.read();
  if (saved !== undefined) offerKeys(saved);
  current.keys.jwksCache.start();
  const removals = registerChecks(() => current, { ...parts, health });
  const retiring = new Set<() => Promise<unknown>>();

  function retire(rules: Rules, afterMs: number): void {
    const unused = [rules.keys, rules.tokens].filter((part) => part !== current.keys && part !== current.tokens);
    if (unused.length === 0) return;
    const close = (): Promise<unknown> => {
      cancel();
      retiring.delete(close);
      return Promise.all(unused.map((part) => part.close()));
    };
    const cancel = clock.after(afterMs, () => void close());
    retiring.add(close);
  }

  return {
    resolve: parts.resolve,
    rules: {
      inbound: (head, signal) => current.inbound(head, signal),
      outbound: (head, signal) => current.outbound(head, signal),
    },
    clockSkewMs: parts.skew.ms,
    needs: { keys: () => awaitedKeys(current, parts), client: () => awaitedClient(current, parts) },
    offerKeys: (keys) => (keys.ageMs < maxKeyAgeMs ? offerKeys(keys) : undefined),
    prepare: (wanted) => {
      const before = current;
      const next = createRules(wanted, parts, before);
      const setting = wanted.jwksUrl === before.settings.jwksUrl ? 'IDP_CA' : 'JWKS_URL';
      return {
        fetchKeys: next.keys === before.keys ? undefined : { setting, once: (signal) => firstKeys(next, signal) },
        swap: () => {
          current = next;
          if (next.keys !== before.keys) next.keys.jwksCache.announce();
          next.tokens.tasks.setLimit(wanted.taskMinutes);
        },
        end: () => (current === next ? retire(before, retireMs) : retire(next, 0)),
      };
    },
    close: async () => {
      for (const remove of removals) remove();
      parts.credentials?.stop();
      await Promise.all([current.keys.close(), current.tokens.close(), ...[...retiring].map((close) => close())]);
    },
  };
}

async function openParts(settings: ProxySettings, given: TrafficParts): Promise<Omit<RuleParts, 'onKeys'>> {
  const { credentialsDir: directory, pod, explicit } = settings;
  const { clock, log } = given;
  const resolve = await openFinder();
  const hint = credentialsHint(pod.namespace, settings.credentialsSecret);
  return {
    ...given,
    resolve,
    skew: createClockSkew(clock),
    credentials: directory === undefined ? undefined : await openCredentials({ directory, hint, log }),
    checkAddress: createAddressCheck({
      resolve: explicit === undefined ? resolve : ownFamilyFirst(resolve, pod.addresses),
      clock,
    }),
  };
}

async function firstKeys({ keys: { jwksCache } }: Rules, signal: AbortSignal): Promise<string | undefined> {
  jwksCache.start();
  await jwksCache.keys(signal);
  return jwksCache.outage() && `the issuer's keys cannot be fetched: ${jwksCache.lastFailure()}`;
}

/**
 * Returns a problem while the pod has never had the issuer's keys. It returns none if the keys have merely expired, if
 * no identity provider is installed, or if the pod could not accept any token anyway.
 */
export function awaitedKeys({ settings, keys }: Rules, parts: RuleParts): string | undefined {
  if (keys.jwksCache.ageSeconds() !== undefined || keys.isAbsent()) return undefined;
  const hasAudience = settings.audiences.length > 0 || clientIdOf(settings, parts).kind === 'known';
  const hasInbound = settings.explicit === undefined || settings.explicit.application !== undefined;
  return hasAudience && hasInbound ? keys.jwksCache.outage() : undefined;
}

/**
 * Returns a problem while a pod that registers itself has no client yet, because the client id is its only audience. A
 * pod that mounts a Secret does not wait, because a missing Secret affects old and new pods alike.
 */
export function awaitedClient({ settings, keys }: Rules, { credentials }: RuleParts): string | undefined {
  const registersItself = settings.credentialsSecret === undefined;
  if (!registersItself || settings.audiences.length > 0 || keys.isAbsent()) return undefined;
  return missingCredentials(settings, credentials?.current);
}

/**
 * Registers the gauge of the keys' age and the health checks of the rules. Returns the functions that remove the
 * checks.
 */
function registerChecks(
  rules: () => Rules,
  { health, metrics, credentials }: RuleParts & { readonly health: SidecarHealth },
) {
  const jwksCache = () => rules().keys.jwksCache;
  metrics.gauge({
    name: 'rossoctl_sidecar_jwks_age_seconds',
    help: "Seconds since the issuer's keys were last fetched; -1 before the first time.",
    collect: (gauge) => gauge.set({}, jwksCache().ageSeconds() ?? -1),
  });
  return [
    health.degraded('issuer', () => rules().mismatch.problem()),
    health.degraded('issuer-keys', () => jwksCache().outage() ?? jwksCache().degraded()),
    health.degraded('oauth-client', () => missingCredentials(rules().settings, credentials?.current)),
    health.degraded('client-authentication', () => rules().tokens.refusal()),
    health.degraded('token-requests', () => rules().tokens.targetRefusal()),
  ];
}

/**
 * Returns why the client credentials are missing, if the pod needs them. A client with `CLIENT_ID` or a SPIFFE identity
 * needs no files.
 */
function missingCredentials(
  { clientAuth, clientId }: ProxySettings,
  credentials: Credentials | undefined,
): string | undefined {
  if (credentials?.kind !== 'missing' || clientId !== undefined) return undefined;
  return clientAuth === 'jwt-spiffe' && credentials.isAbsent === true ? undefined : credentials.why;
}
