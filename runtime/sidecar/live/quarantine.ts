/** Closes and opens the agent as the operator says. */

import { type Outcome, type TopicBodies, versionOf } from '../../api/sidecar-stream.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { Decide, Direction } from '../decision.ts';
import type { Supervisor } from '../envoy/supervisor.ts';
import { createAttempts, type Trial } from './attempts.ts';
import type { Saved } from './files.ts';
import type { PodState } from './start.ts';
import type { TopicHandler } from './topic.ts';

export interface QuarantineParts {
  readonly state: Pick<PodState, 'quarantine'>;
  readonly envoy: Pick<Supervisor, 'setClosed' | 'settled'>;
  readonly saved: Saved;
  readonly clock: Clock;
  readonly log: Log;
}

/** Without any Envoy nothing passes either, so a successor that starts slowly delays the answer no longer than this. */
const successorMs = 2_000;

/** The rules change with the offer itself, and nothing takes that back. Only the answer waits for Envoy. */
export function quarantineHandler(parts: QuarantineParts): TopicHandler<TopicBodies['quarantine']> {
  const { state, envoy, saved, log } = parts;
  const attempts = createAttempts(parts);

  async function confirm({ signal, awaits }: Trial): Promise<Outcome> {
    const isClosed = state.quarantine !== null;
    awaits({ sentence: isClosed ? 'Envoy is being replaced' : 'Envoy has not taken its new configuration yet' });
    const obstacle = await envoy.settled(signal, isClosed ? successorMs : undefined);
    return isClosed || obstacle === undefined ? { outcome: 'in-force' } : obstacle;
  }

  return {
    version: () => versionOf(state.quarantine),
    offer: (quarantine, answer) => {
      state.quarantine = quarantine;
      saved.write('quarantine', quarantine ?? {});
      envoy.setClosed(quarantine !== null);
      if (quarantine === null) log.info('the agent is open');
      else log.warn('the agent is in quarantine', { reason: quarantine.reason });
      attempts.begin(confirm, answer);
    },
    withdraw: attempts.withdraw,
  };
}

/** The rules that the processor asks: `open` or `closed`, by the state of the moment. */
export function gatedRules(
  state: QuarantineParts['state'],
  { open, closed }: Readonly<Record<'open' | 'closed', Readonly<Record<Direction, Decide>>>>,
): Readonly<Record<Direction, Decide>> {
  const rules = () => (state.quarantine === null ? open : closed);
  return {
    inbound: (head, signal) => rules().inbound(head, signal),
    outbound: (head, signal) => rules().outbound(head, signal),
  };
}
