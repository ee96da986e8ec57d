/**
 * Runs the checks of `rossoctl doctor` that must be made from inside the cluster, where the agents are. They contact
 * only the API server and the addresses in the platform's configuration.
 */

import { lookup } from 'node:dns/promises';
import { type CheckOutcome, failed, type OperatorCheck, type OperatorCheckId, ok, unknown } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { readable } from '../../api/readable.ts';
import { mergeLayers } from '../../config/merge.ts';
import type { PlatformReader } from '../../config/read.ts';
import { compiledDefaults, type PlatformConfig } from '../../config/schema/platform.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { ServingCertificate } from '../../engine/admission/server.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import type { Live, LiveReader, Reader } from '../../engine/types.ts';
import { bundleOf } from '../../features/agent-card/verification/trust-bundle-configmap.ts';
import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Settings } from '../settings.ts';
import { webhookCertificate } from './certificate.ts';
import { issuerClock, type PodSkew, podClocks } from './clocks.ts';
import { collector } from './collector.ts';
import { askIssuer } from './issuer.ts';
import { dnsNames, type Resolve, unresolvedNames } from './names.ts';
import { rights } from './rights.ts';
import { reviewSelf } from './self-review.ts';

export interface ChecksOptions {
  readonly settings: Settings;
  readonly layers: Pick<PlatformReader, 'readPlatform'>;
  readonly reader: Reader;
  readonly client: Client;
  readonly certificate: Promise<Live<ServingCertificate>>;
  readonly clock: Pick<Clock, 'now'>;
}

/**
 * The timeouts for the DNS lookups and for the requests that follow them. The command line waits a little longer than
 * their sum.
 */
const limitsMs = { lookup: 2_500, answer: 3_000 } as const;

/** Runs all checks concurrently. It never rejects: a check that throws gets the result `unknown`. */
export async function runChecks(options: ChecksOptions, skews: readonly PodSkew[]): Promise<readonly OperatorCheck[]> {
  const { settings, client, clock } = options;
  const signal = AbortSignal.timeout(limitsMs.lookup + limitsMs.answer);
  const live = liveReader(client, signal);
  const config = configOf(options);
  const self = reviewSelf(client, clock, signal);
  const outside = config.then((known) => checkServers(known, clock));
  const running: Readonly<Record<OperatorCheckId, Promise<CheckOutcome>>> = {
    'webhook-certificate': options.certificate.then(({ current }) =>
      webhookCertificate(current.certificate, { settings, live, now: clock.now() }),
    ),
    rights: Promise.all([self, config.catch(() => compiledDefaults)]).then(([{ account }, known]) =>
      rights({ settings, config: known, client, account, signal }),
    ),
    'dns-names': outside.then(({ names }) => names),
    issuer: outside.then(({ issuer }) => issuer.discovery),
    'issuer-keys': outside.then(({ issuer }) => issuer.keys),
    collector: outside.then(({ exported }) => exported),
    'trust-bundle': trustBundle(settings, live),
    clocks: Promise.all([self, outside, config]).then(([{ time }, { issuer }, known]) =>
      issuerClock(issuer.time, time, known),
    ),
  };
  const made = Object.entries(running).map(async ([id, look]): Promise<OperatorCheck> => {
    const { result, message } = await look.catch((error: unknown) =>
      unknown(`The operator could not run this check: ${sentenceOf(error)}`),
    );
    return { id: id as OperatorCheckId, result, message: plainText(message, 1_500) };
  });
  return [...(await Promise.all(made)), ...podClocks(skews, await config.catch(() => compiledDefaults))];
}

/** Returns the configuration from the platform's own layers, without namespace defaults or AgentRuntimes. */
function configOf({ layers, reader }: ChecksOptions): Promise<PlatformConfig> {
  const read = readable(() => layers.readPlatform(reader));
  if ('unreadable' in read) return Promise.reject(new Error(read.unreadable));
  if (read.value.problems.length > 0) return Promise.reject(new Error("the platform's configuration is invalid."));
  return Promise.resolve(mergeLayers(read.value).config);
}

const resolve: Resolve = (host) => lookup(host);

async function checkServers(config: PlatformConfig, clock: Pick<Clock, 'now'>) {
  const unresolved = await unresolvedNames(config, resolve, AbortSignal.timeout(limitsMs.lookup));
  const asking = { config, unresolved, clock, timeoutMs: limitsMs.answer };
  const [issuer, exported] = await Promise.all([askIssuer(asking), collector(asking)]);
  return { names: dnsNames(unresolved), issuer, exported };
}

async function trustBundle(settings: Settings, live: LiveReader): Promise<CheckOutcome> {
  if (!settings.requireSignature) return ok('Signatures of cards are not verified, so none is needed.');
  const { trustBundleNamespace: namespace, trustBundleConfigMap: name, trustBundleKey: key } = settings;
  const where = `ConfigMap ${namespace}/${name}`;
  const remedy = "No card can be verified: install SPIRE, or set verification.trustBundle in the platform's settings.";
  // The operator has permission to list this ConfigMap by name, but not to get it.
  const [found] = await live.list(kinds.configMap, { namespace, fields: `metadata.name=${name}` });
  if (found === undefined) return failed(`${where} does not exist. ${remedy}`);
  const state = bundleOf(found, key, where);
  return state.kind === 'usable' ? ok(`${where} has certificates to trust.`) : failed(`${state.message} ${remedy}`);
}
