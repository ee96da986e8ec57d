/**
 * Puts the agent into quarantine and releases it, as the operator says. In quarantine the agent is "closed": the
 * sidecar refuses all of its inbound and outbound calls.
 */

import { Type } from 'typebox';
import { type ApplyOutcome, quarantineVariable, type TopicBodies, versionOf } from '../../api/sidecar-stream.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { Decide, Direction } from '../decision.ts';
import type { Environment } from '../environment.ts';
import type { Supervisor } from '../envoy/supervisor.ts';
import { type AttemptContext, createAttempts } from './attempts.ts';
import type { Saved } from './files.ts';
import type { TopicHandler } from './handler.ts';

export interface QuarantineState {
  /** Null if the agent is not in quarantine. */
  quarantine: TopicBodies['quarantine'];
}

export interface QuarantineParts {
  readonly state: QuarantineState;
  readonly envoy: Pick<Supervisor, 'setQuarantined' | 'settled'>;
  readonly saved: Saved;
  readonly clock: Clock;
  readonly log: Log;
}

export const quarantineFile = { name: 'quarantine', schema: Type.Object({ reason: Type.Optional(Type.String()) }) };

/**
 * Returns the saved quarantine, or else the one that the pod was created with. If the saved file cannot be read, the
 * agent stays closed until the operator says otherwise.
 */
export function quarantineAtStart(env: Environment, saved: Saved): TopicBodies['quarantine'] {
  const stored = saved.read(quarantineFile);
  if (stored === 'unreadable') return { reason: 'the saved state of the quarantine cannot be read' };
  const reason = stored === 'none' ? env[quarantineVariable] || undefined : stored.reason;
  return reason === undefined ? null : { reason };
}

/**
 * A quarantine replaces the Envoy process to cut all connections. Nothing passes while no Envoy runs, so the
 * confirmation waits at most this long for the new process.
 */
const replacementTimeoutMs = 2_000;

/**
 * Returns the handler of the topic `quarantine`. The rules switch as soon as a document arrives, and withdrawing the
 * document does not undo that. Only the answer waits for Envoy.
 */
export function quarantineHandler(parts: QuarantineParts): TopicHandler<TopicBodies['quarantine']> {
  const { state, envoy, saved, log } = parts;
  const attempts = createAttempts(parts);

  async function confirm({ signal, waitingFor }: AttemptContext): Promise<ApplyOutcome> {
    const isQuarantined = state.quarantine !== null;
    waitingFor({
      sentence: isQuarantined ? 'Envoy is being replaced' : 'Envoy has not accepted its new configuration yet',
    });
    const obstacle = await envoy.settled(signal, isQuarantined ? replacementTimeoutMs : undefined);
    return isQuarantined || obstacle === undefined ? { outcome: 'in-force' } : obstacle;
  }

  return {
    version: () => versionOf(state.quarantine),
    offer: (quarantine, answer) => {
      state.quarantine = quarantine;
      saved.write(quarantineFile, quarantine ?? {});
      envoy.setQuarantined(quarantine !== null);
      if (quarantine === null) log.info('the agent is open');
      else log.warn('the agent is in quarantine', { reason: quarantine.reason });
      attempts.begin(confirm, answer);
    },
    withdraw: attempts.withdraw,
  };
}

/** Returns rules that use `closed` for a call if the agent is in quarantine at that moment, and `open` otherwise. */
export function gatedRules(
  state: QuarantineState,
  { open, closed }: Readonly<Record<'open' | 'closed', Readonly<Record<Direction, Decide>>>>,
): Readonly<Record<Direction, Decide>> {
  const rules = () => (state.quarantine === null ? open : closed);
  return {
    inbound: (head, signal) => rules().inbound(head, signal),
    outbound: (head, signal) => rules().outbound(head, signal),
  };
}
