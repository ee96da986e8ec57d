/** Holds the rules in force, reports their health, and replaces them while calls go on. */

import type { HandedKeys } from '../api/sidecar-stream.ts';
import type { Check } from '../process/health.ts';
import type { Decide, Direction } from './decision.ts';
import { createClockSkew } from './facts/clock-skew.ts';
import type { SidecarHealth } from './health-checks.ts';
import { maxKeyAgeMs } from './inbound/keeper.ts';
import { createAddresses } from './outbound/addresses.ts';
import { type Credentials, makerOf } from './outbound/credentials.ts';
import { ownFamilyFirst } from './outbound/explicit.ts';
import { openCredentials } from './outbound/files.ts';
import { openFinder } from './outbound/find.ts';
import { clientIdOf, createRules, type RuleParts, type Rules } from './rules.ts';
import type { ProxySettings } from './settings.ts';

export interface TrafficParts extends Pick<RuleParts, 'clock' | 'log' | 'metrics' | 'identity'> {
  readonly health: SidecarHealth;
  /** Default: a restart of the container loses the keys. */
  readonly keyStore?: KeyStore;
}

/** Holds the last keys that were in use. */
export interface KeyStore {
  read(): HandedKeys | undefined;
  write(keys: HandedKeys): void;
}

export interface Traffic extends Pick<RuleParts, 'resolve'> {
  /** Always those in force. */
  readonly rules: Readonly<Record<Direction, Decide>>;
  /** The issuer's clock less the pod's, if it is known. */
  readonly clockSkewMs: () => number | undefined;
  /** What a new pod still lacks before it can accept a token. */
  readonly needs: Readonly<Record<'keys' | 'client', Check>>;
  /** Passes over keys that are too old, or of any other source than the one in force. */
  readonly offerKeys: (keys: HandedKeys) => void;
  /** Builds rules beside those in force. End one before preparing the next. */
  prepare(settings: ProxySettings): PreparedRules;
  close(): Promise<void>;
}

export interface PreparedRules {
  /** Undefined: the keys in force are kept. Else call `once` before `swap`; it says why there are no keys. */
  readonly fetchKeys:
    | { readonly setting: 'JWKS_URL' | 'IDP_CA'; once(signal: AbortSignal): Promise<string | undefined> }
    | undefined;
  /** From now on they decide in both directions. */
  swap(): void;
  /** Lets go of whichever rules are not in force. */
  end(): void;
}

/** Longer than any decision, which may need the clients of the rules that it began with. */
const retireMs = 10_000;

/** Waits for neither the issuer's keys nor the credentials; health reports missing ones as degraded. */
export async function openTraffic(settings: ProxySettings, given: TrafficParts): Promise<Traffic> {
  const { clock, health, keyStore } = given;
  const parts: RuleParts = { ...(await openParts(settings, given)), onKeys };
  let current = createRules(settings, parts);

  function onKeys(keys: HandedKeys): void {
    if (keys.source === current.keys.source) keyStore?.write(keys);
  }

  function offerKeys({ source, keySet, ageMs }: HandedKeys): void {
    if (source === current.keys.source) current.keys.keeper.offer(keySet, ageMs);
  }

  // Keys that are too old check no token, but they show that the pod has had some.
  const saved = keyStore?.read();
  if (saved !== undefined) offerKeys(saved);
  current.keys.keeper.start();
  const removals = report(() => current, { ...parts, health });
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
          if (next.keys !== before.keys) next.keys.keeper.announce();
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
  const maker = makerOf(pod.namespace, settings.credentialsSecret);
  return {
    ...given,
    resolve,
    skew: createClockSkew(clock),
    credentials: directory === undefined ? undefined : await openCredentials({ directory, maker, log }),
    placeOf: createAddresses({
      resolve: explicit === undefined ? resolve : ownFamilyFirst(resolve, pod.addresses),
      clock,
    }),
  };
}

async function firstKeys({ keys: { keeper } }: Rules, signal: AbortSignal): Promise<string | undefined> {
  keeper.start();
  await keeper.keys(signal);
  return keeper.outage() && `the issuer's keys cannot be fetched: ${keeper.lastFailure()}`;
}

/** Keys that have grown too old do not count as awaited. Nor do any in a pod that could accept no token with them either. */
export function awaitedKeys({ settings, keys }: Rules, parts: RuleParts): string | undefined {
  if (keys.keeper.ageSeconds() !== undefined || keys.isAbsent()) return undefined;
  const hasAudience = settings.audiences.length > 0 || clientIdOf(settings, parts).kind === 'known';
  const hasInbound = settings.explicit === undefined || settings.explicit.application !== undefined;
  return hasAudience && hasInbound ? keys.keeper.outage() : undefined;
}

/** A pod that registers itself learns its audience only from the identity provider. A Secret reaches old and new pods alike. */
export function awaitedClient({ settings, keys }: Rules, { credentials }: RuleParts): string | undefined {
  const registersItself = settings.credentialsSecret === undefined;
  if (!registersItself || settings.audiences.length > 0 || keys.isAbsent()) return undefined;
  return missing(settings, credentials?.current);
}

/** Returns the functions that remove the checks. */
function report(rules: () => Rules, { health, metrics, credentials }: RuleParts & { readonly health: SidecarHealth }) {
  const keeper = () => rules().keys.keeper;
  metrics.gauge({
    name: 'rossoctl_sidecar_jwks_age_seconds',
    help: "Seconds since the issuer's keys were last fetched; -1 before the first time.",
    collect: (gauge) => gauge.set({}, keeper().ageSeconds() ?? -1),
  });
  return [
    health.degraded('issuer', () => rules().mismatch.problem()),
    health.degraded('issuer-keys', () => keeper().outage() ?? keeper().degraded()),
    health.degraded('oauth-client', () => missing(rules().settings, credentials?.current)),
    health.degraded('client-authentication', () => rules().tokens.refusal()),
    health.degraded('token-requests', () => rules().tokens.targetRefusal()),
  ];
}

/** A client that proves itself with its SPIFFE identity needs no files. */
function missing({ clientAuth, clientId }: ProxySettings, credentials: Credentials | undefined): string | undefined {
  if (credentials?.kind !== 'missing' || clientId !== undefined) return undefined;
  return clientAuth === 'jwt-spiffe' && credentials.isAbsent === true ? undefined : credentials.why;
}
