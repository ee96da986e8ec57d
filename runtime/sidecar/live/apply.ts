/**
 * Applies a settings document from the operator without interrupting calls. It validates the document, prepares new
 * rules beside the current ones, fetches new keys if needed and reconfigures Envoy. Only then does it swap the rules
 * and save the settings.
 */

import { type ApplyOutcome, type Fault, versionOf } from '../../api/sidecar-stream.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { Environment } from '../environment.ts';
import type { Supervisor } from '../envoy/supervisor.ts';
import type { ProxySettings } from '../settings.ts';
import { type Identity, readyLine } from '../spiffe/identity.ts';
import type { PreparedRules, Traffic } from '../traffic.ts';
import { type AttemptContext, createAttempts } from './attempts.ts';
import { needingIdentity, readDocument, type Variables } from './document.ts';
import type { Saved } from './files.ts';
import type { TopicHandler } from './handler.ts';
import { type SettingsState, settingsFile } from './start.ts';

export interface SettingsParts {
  readonly state: SettingsState;
  readonly env: Environment;
  readonly traffic: Pick<Traffic, 'prepare'>;
  readonly envoy: Pick<Supervisor, 'configure' | 'settled'>;
  /** Undefined if the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
  readonly saved: Saved;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * The first fetch of new keys is delayed by a random time up to this, so that the pods of a cluster do not all fetch at
 * once.
 */
const spreadMs = 500;

/**
 * Returns the handler of the topic `settings`. A variable that a document omits keeps its value. If any step fails,
 * nothing changes.
 */
export function settingsHandler(parts: SettingsParts): TopicHandler<Variables> {
  const { state, env, traffic, envoy, identity, saved, log } = parts;
  const attempts = createAttempts(parts);

  async function attempt(document: Variables, context: AttemptContext): Promise<ApplyOutcome> {
    const reading = readDocument({ ...env, ...state.inForce.variables }, document);
    if ('fault' in reading) return { outcome: 'refused', ...reading };
    const { settings } = reading;
    const setting = needingIdentity(state.inForce.settings, settings);
    const sentence = identity && readyLine(identity.state);
    if (setting !== undefined && sentence !== undefined) return { outcome: 'waiting', fault: { setting, sentence } };
    const rules = traffic.prepare(settings);
    try {
      const obstacle = (await awaitKeys(parts, rules, context)) ?? (await awaitEnvoy(parts, settings, context));
      if (obstacle !== undefined || context.signal.aborted) return obstacle ?? withdrawn;
      rules.swap();
      record(document, settings);
      return { outcome: 'in-force' };
    } finally {
      rules.end();
      // After a failure this restores Envoy's previous configuration. Otherwise Envoy would get the rejected one again
      // when it reconnects.
      envoy.configure(state.inForce.settings);
    }
  }

  function record(document: Variables, settings: ProxySettings): void {
    const changed = Object.keys(document).filter((name) => document[name] !== state.inForce.variables[name]);
    const stored = { version: versionOf(document), variables: { ...state.inForce.variables, ...document } };
    state.inForce = { ...stored, settings };
    saved.write(settingsFile, stored);
    log.info('settings are in force', { version: stored.version, changed });
  }

  return {
    version: () => state.inForce.version,
    offer: (document, answer) => attempts.begin((context) => attempt(document, context), answer),
    withdraw: attempts.withdraw,
  };
}

/** The outcome of an attempt that was aborted. It is never sent to the operator. */
const withdrawn: ApplyOutcome = { outcome: 'refused', fault: { sentence: 'a newer change has replaced this one' } };

/** Fetches the keys that the new rules need. Returns undefined on success, and otherwise the outcome to report. */
async function awaitKeys(
  { clock }: SettingsParts,
  { fetchKeys }: PreparedRules,
  { signal, waitingFor }: AttemptContext,
): Promise<ApplyOutcome | undefined> {
  if (fetchKeys === undefined) return undefined;
  const fault = (sentence: string): Fault => ({ setting: fetchKeys.setting, sentence });
  waitingFor(fault("the issuer's keys are being fetched"));
  await pause(clock, spreadMs * Math.random(), signal);
  const problem = signal.aborted ? undefined : await fetchKeys.once(signal);
  if (signal.aborted) return withdrawn;
  return problem === undefined ? undefined : { outcome: 'waiting', fault: fault(problem) };
}

/**
 * Gives Envoy the new settings. Resolves to undefined once Envoy has accepted them, and otherwise to the outcome to
 * report.
 */
function awaitEnvoy({ envoy }: SettingsParts, next: ProxySettings, { signal, waitingFor }: AttemptContext) {
  waitingFor({ sentence: 'Envoy has not accepted its new configuration yet' });
  envoy.configure(next);
  return envoy.settled(signal);
}
