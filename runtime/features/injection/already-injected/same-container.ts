/**
 * Compares a container in a pod with the one that the webhook would inject, in every property that matters for
 * security.
 */

import type { Container, Volume } from '../../../api/kubernetes.ts';
import { mayBeAbsentVariables, variableTable } from '../../../config/injection/sidecar-variables.ts';
import { canonicalJson } from '../../../encoding/canonical-json.ts';
import { isObject, member } from '../../../encoding/json.ts';
import { truncated } from '../../../encoding/plain-text.ts';

export interface ExpectedContainer {
  readonly container: Container;
  /**
   * Another accepted form of the container. It has ConfigMap references instead of literal values, and is built as if
   * its OAuth client were not registered yet.
   */
  readonly variant: Container;
  /** Accepted images. Tags are ignored, so containers of older releases pass. */
  readonly images: readonly string[];
}

/** Fields that injection never sets and that would change what the container does. */
const foreignFields = ['command', 'workingDir', 'envFrom', 'volumeDevices'] as const;
const fixedFields = ['args', 'restartPolicy', 'securityContext'] as const;

/**
 * Describes the first difference, or returns undefined if there is none. Resources, probes, pull policy and image tag
 * may differ.
 */
export function containerDifference(actual: Container, expected: ExpectedContainer): string | undefined {
  const { image, lifecycle } = actual;
  const { container, images } = expected;
  if (!images.some((ours) => repositoryOf(ours) === repositoryOf(image ?? ''))) return `image ${shown(image)}`;
  const foreign = foreignFields.find((field) => isSet(member(actual, field)));
  if (foreign !== undefined) return foreign;
  const changed = fixedFields.find((field) => !isSame(actual[field], container[field]));
  if (changed !== undefined) return `${changed} ${shown(actual[changed])}`;
  // Templates printed by the first release have no lifecycle hook.
  if (isSet(lifecycle) && !isSame(lifecycle, container.lifecycle)) return 'lifecycle';
  return envDifference(actual, expected) ?? mountDifference(actual, expected);
}

/** Whether the volume equals the injected one, ignoring defaults that the API server fills in. */
export function isOurVolume(actual: Volume | undefined, built: Volume): boolean {
  return actual !== undefined && isSame(withoutDefaults(actual), withoutDefaults(built));
}

function withoutDefaults(volume: Volume): unknown {
  const { secret } = volume;
  if (secret === undefined) return volume;
  const { defaultMode, ...rest } = secret;
  return defaultMode === undefined || defaultMode === 0o644 ? { ...volume, secret: rest } : volume;
}

/**
 * Describes the first environment variable that differs. Injected variables must have the expected values. Additional
 * variables are allowed, unless the sidecar reads them or they can load code.
 */
function envDifference({ env = [] }: Container, { container, variant }: ExpectedContainer): string | undefined {
  const built = [container, variant].map(
    (one) => new Map((one.env ?? []).map((variable) => [variable.name, variable])),
  );
  const names = new Set([...built.flatMap((one) => [...one.keys()]), ...env.map(({ name }) => name).filter(isOurName)]);
  const unlike = [...names].find((name) => {
    const found = env.filter((variable) => variable.name === name);
    const wanted = built.map((one) => one.get(name));
    // Telemetry settings protect nothing and may come from an older configuration.
    if (name.startsWith('OTEL_')) return false;
    return found.length === 0
      ? !wanted.includes(undefined) && !mayBeAbsent(name)
      : !found.every((each) => wanted.some((one) => one !== undefined && matches(each, one)));
  });
  return unlike && `variable ${unlike}`;
}

/**
 * Whether the variable may be missing, as it is from templates that an older release printed. The sidecar then uses a
 * safe default: messages have less detail, TCP probes reach the proxy, preflights and the card's path need a token, and
 * telemetry has its default settings.
 */
function mayBeAbsent(name: string): boolean {
  return (
    mayBeAbsentVariables.includes(name) ||
    /^(CREDENTIALS_SECRET|APPLICATION_PROBES|INBOUND_CARD_PATH|WORKLOAD_.*)$/.test(name)
  );
}

/**
 * The variables that the injected containers read. Variables for OpenTelemetry, HTTP proxies and cloud identities are
 * not restricted.
 */
const reservedVariables = new RegExp(
  `^(${[
    '(AUTHBRIDGE|MTLS|SPIFFE|KEYCLOAK|TARGET|POD|PROXY|IDP|JWKS|JWT|CLIENT|IPTABLES|PLAIN|TRACE|AUDIT|WORKLOAD)_.*',
    '(IN|OUT)BOUND_.*',
    '(ADMIN_|HEALTH_|APPLICATION_)?PORT',
    'ISSUER|TOKEN_URL|ALLOWED_AUDIENCES|CLOCK_SKEW_SECONDS|SERVICE_ACCOUNT',
    '((ADMIN_)?CREDENTIALS|SVID|WORK|OPERATOR)_DIR|OPERATOR_ADDRESS|QUARANTINE',
    '(APPLICATION_)?PROBES|ROUTES|BYPASS_PATHS|DRAIN_SECONDS|LOG_LEVEL|ACCESS_LOG',
  ].join('|')})$`,
);
/** Variables that decide which code runs and what it trusts. With `XTABLES_LIBDIR`, iptables loads extensions with proxy-init's privileges. */
const loaderVariables = new RegExp(
  `^(${[
    '(LD|ENVOY|NODE|SSL_CERT|OPENSSL|XTABLES|IP6TABLES)_.*',
    'GODEBUG|PATH|(BASH_)?ENV|PYTHON(PATH|STARTUP|HOME)|SSLKEYLOGFILE|GCONV_PATH',
    'HOSTALIASES|LOCALDOMAIN|RES_OPTIONS',
  ].join('|')})$`,
);

function isOurName(name: string): boolean {
  return reservedVariables.test(name) || loaderVariables.test(name) || variableTable.some((row) => row.name === name);
}

/** Deep equality, ignoring the `apiVersion` that the API server adds to a field reference. */
function matches(actual: unknown, wanted: unknown): boolean {
  if (!isObject(actual) || !isObject(wanted)) return isSame(actual, wanted);
  const { apiVersion: _, ...rest } = actual;
  const names = [...Object.keys(rest).filter((name) => isSet(rest[name])), ...Object.keys(wanted)];
  return names.every((name) => matches(rest[name], wanted[name]));
}

/**
 * Describes the first mount that is missing or unexpected. Additional mounts are allowed only below `/run/secrets` and
 * `/var/run/secrets`, where clusters mount identities into every container.
 */
function mountDifference({ volumeMounts = [] }: Container, { container }: ExpectedContainer): string | undefined {
  const known = container.volumeMounts ?? [];
  const missing = known.find((wanted) => !volumeMounts.some((mount) => isSame(mount, wanted)));
  if (missing !== undefined) return `mount ${missing.mountPath}`;
  const extra = volumeMounts.find(
    (mount) => !known.some((wanted) => isSame(mount, wanted)) && !/^\/(var\/)?run\/secrets\//.test(mount.mountPath),
  );
  return extra === undefined ? undefined : `mount ${extra.mountPath}`;
}

/** Strips the tag and digest, so that `ghcr.io/x/envoy:1@sha256:…` becomes `ghcr.io/x/envoy`. */
function repositoryOf(image: string): string {
  return image.replace(/@.*$/, '').replace(/:[^/:]*$/, '');
}

/** Deep equality that treats an absent value and an empty one as equal. */
function isSame(a: unknown, b: unknown): boolean {
  const textOf = (value: unknown) => (isSet(value) ? canonicalJson(withoutNulls(value)) : '');
  return textOf(a) === textOf(b);
}

/** Drops undefined and null members. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  const entries = Object.entries(value).filter(([, each]) => each !== undefined && each !== null);
  return Object.fromEntries(entries.map(([name, each]) => [name, withoutNulls(each)]));
}

function isSet(value: unknown): boolean {
  if (value === undefined || value === null || value === '') return false;
  return !Array.isArray(value) || value.length > 0;
}

function shown(value: unknown): string {
  return truncated(JSON.stringify(value) ?? 'none', 120);
}
