/** Plays one round: its faults and actions overlap, the faults end, and the fleet settles. */

import { pause } from '../pause.ts';
import { act } from './actions.ts';
import { cause, type Mend } from './faults.ts';
import { rules } from './invariants.ts';
import { type Action, actionText, after, type Fault, faultText, type Round } from './plan.ts';
import type { Finding } from './records.ts';
import { type Patience, settle } from './settle.ts';
import type { Stage } from './stage.ts';

const isTightening = ({ kind }: Action): boolean => kind === 'quarantine' || kind === 'withdraw';

/** These last until each quarantine and withdrawal has taken effect, and each rollout has a new pod. The others end by time. */
const isUnrelated = ({ kind }: Fault): boolean => kind === 'keycloak' || kind === 'configmap';

/** `note` gets a line for each step as it happens. */
export async function play(stage: Stage, round: Round, patience: Patience, note: (line: string) => void) {
  const findings: Finding[] = [];
  const signal = AbortSignal.timeout(patience.tighteningMs + patience.restMs);
  const tighteningOver = new AbortController();
  const noted = (rule: string, what: string, work: Promise<void>): Promise<void> =>
    work.then(
      () => note(`done: ${what}`),
      (error: unknown) => {
        note(`failed: ${what}`);
        findings.push({ rule, lines: [`${what}: ${error instanceof Error ? error.message : String(error)}`] });
      },
    );

  const startActions = () =>
    round.actions.map((action) => {
      note(`action: ${actionText(action)}`);
      stage.wanted = after(stage.wanted, action);
      const [rule, own] = isTightening(action) ? [rules.tightening, tighteningOver.signal] : [rules.recovery, signal];
      return { action, done: noted(rule, actionText(action), act({ stage, signal: own }, action)) };
    });
  const startFaults = async () => {
    const caused: { readonly fault: Fault; readonly mend: Mend }[] = [];
    // The API server goes last, because other faults are caused through it.
    for (const fault of round.faults.toSorted(
      (a, b) => Number(a.kind === 'api-server') - Number(b.kind === 'api-server'),
    )) {
      caused.push({ fault, mend: await cause({ stage, signal }, fault) });
      note(`fault: ${faultText(fault)}`);
    }
    return caused;
  };

  const early = round.first === 'actions' ? startActions() : undefined;
  if (early !== undefined) await pause(round.gapMs);
  const faults = await startFaults();
  if (early === undefined) await pause(round.gapMs);
  const actions = early ?? startActions();
  await pause(round.faultMs);

  const mendAll = (chosen: typeof faults) =>
    Promise.all(chosen.map(({ fault, mend }) => noted(rules.recovery, `end of "${faultText(fault)}"`, mend())));
  await mendAll(faults.filter(({ fault }) => !isUnrelated(fault)));
  const timer = setTimeout(() => tighteningOver.abort(), patience.tighteningMs);
  const awaited = actions.filter(({ action }) => isTightening(action) || action.kind === 'roll out');
  await Promise.all(awaited.map(({ done }) => done));
  clearTimeout(timer);
  await mendAll(faults.filter(({ fault }) => isUnrelated(fault)));
  await Promise.all(actions.map(({ done }) => done));

  const mendedMs = Date.now();
  findings.push(...(await settle(stage, patience)));
  note('the round is over');
  return { findings, settledMs: Date.now() - mendedMs };
}
