/** The rounds of a chaos run on a node, as a pure function of the seed. Each round has faults and user actions that overlap. */

import { type Random, randomFrom } from '../random.ts';

/** `orders` and `stock` have two replicas or more. `desk` has one, and is the one that is restored. Nothing restarts `witness`. */
export const agents = ['orders', 'stock', 'desk', 'witness'] as const;
export type AgentName = (typeof agents)[number];

export type Fault =
  | { readonly kind: 'keycloak'; readonly how: 'refuses' | 'hangs' }
  | { readonly kind: 'api-server'; readonly how: 'hangs' | 'restarts' }
  | { readonly kind: 'operator'; readonly how: 'hangs' | 'has no replicas' | 'loses its leader' }
  | { readonly kind: 'configmap'; readonly layer: 'platform' | 'namespace' }
  | { readonly kind: 'sidecar'; readonly agent: AgentName; readonly process: 'node' | 'envoy' };

type OnAgent = 'roll out' | 'evict' | 'quarantine' | 'release' | 'withdraw' | 'grant';

export type Action =
  | { readonly kind: OnAgent; readonly agent: AgentName }
  | { readonly kind: 'scale'; readonly agent: AgentName; readonly replicas: number }
  | { readonly kind: 'restore'; readonly agent: AgentName; readonly first: 'AgentRuntime' | 'workload' }
  | { readonly kind: 'edit'; readonly what: 'platform' | 'namespace' | 'resources' }
  | { readonly kind: 'upgrade' };

/** What the actions have asked for so far. */
export interface Wanted {
  readonly closed: readonly AgentName[];
  /** Agents that no longer accept the audience `extra`. */
  readonly withdrawn: readonly AgentName[];
  /** Agents with three replicas instead of two. */
  readonly scaled: readonly AgentName[];
}

export const atStart: Wanted = { closed: [], withdrawn: [], scaled: [] };

export interface Round {
  readonly faults: readonly Fault[];
  readonly actions: readonly Action[];
  /** Whether the actions meet the faults, or the faults interrupt the actions. */
  readonly first: 'faults' | 'actions';
  /** Between the start of the first and the start of the others. */
  readonly gapMs: number;
  /** The least time that the faults last. */
  readonly faultMs: number;
}

/** Only the first rounds of each cycle replace the operator's processes, so that a leak has the others to show in. */
export const cycle = { rounds: 30, withNewOperators: 8 };

/** The rounds of a seed, without end. */
export function* planOf(seed: number): Generator<Round, never> {
  const random = randomFrom(seed);
  let wanted = atStart;
  for (let index = 0; ; index += 1) {
    const mayReplaceOperator = index % cycle.rounds < cycle.withNewOperators;
    const actions = drawn(random.between(1, 3), () => actionOf(random, wanted, mayReplaceOperator), actionsClash);
    const faults = drawn(
      random.between(1, 2),
      () => faultOf(random, actions, mayReplaceOperator),
      (one, other) => one.kind === other.kind,
    );
    wanted = actions.reduce(after, wanted);
    const first = random.weighted({ faults: 2, actions: 1 });
    yield { faults, actions, first, gapMs: random.between(0, 4_000), faultMs: random.between(12_000, 25_000) };
  }
}

function drawn<T>(count: number, draw: () => T, clash: (one: T, other: T) => boolean): readonly T[] {
  const chosen: T[] = [];
  while (chosen.length < count) {
    const next = draw();
    if (!chosen.some((each) => clash(each, next))) chosen.push(next);
  }
  return chosen;
}

function actionOf(random: Random, wanted: Wanted, mayReplaceOperator: boolean): Action {
  const upgrade = mayReplaceOperator ? 2 : 0;
  const kind = random.weighted({ edit: 3, roll: 4, scale: 2, evict: 2, close: 3, audience: 4, restore: 2, upgrade });
  const choices: Readonly<Record<typeof kind, () => Action>> = {
    edit: () => ({ kind: 'edit', what: random.weighted({ platform: 2, namespace: 2, resources: 1 }) }),
    roll: () => ({ kind: 'roll out', agent: random.pick(['orders', 'stock', 'desk']) }),
    evict: () => ({ kind: 'evict', agent: random.pick(['orders', 'stock', 'desk']) }),
    scale: () => {
      const agent = random.pick(['orders', 'stock'] as const);
      return { kind: 'scale', agent, replicas: wanted.scaled.includes(agent) ? 2 : 3 };
    },
    // Not `stock`, because the others call it.
    close: () => {
      const agent = random.weighted({ orders: wanted.closed.includes('orders') ? 3 : 1, desk: 2 });
      return { kind: wanted.closed.includes(agent) ? 'release' : 'quarantine', agent };
    },
    // A closed agent refuses every token, so callers could not see the change.
    audience: () => {
      const agent = random.pick(agents.filter((each) => !wanted.closed.includes(each)));
      return { kind: wanted.withdrawn.includes(agent) ? 'grant' : 'withdraw', agent };
    },
    restore: () => ({ kind: 'restore', agent: 'desk', first: random.pick(['AgentRuntime', 'workload']) }),
    upgrade: () => ({ kind: 'upgrade' }),
  };
  return choices[kind]();
}

/** Actions whose results depend on their order, which a round does not fix. */
function actionsClash(one: Action, other: Action): boolean {
  if (!('agent' in one && 'agent' in other)) return one.kind === other.kind;
  if (one.agent !== other.agent) return false;
  const both = [one.kind, other.kind];
  const aboutAccess = both.every((kind) => ['quarantine', 'release', 'withdraw', 'grant'].includes(kind));
  return one.kind === other.kind || both.includes('restore') || aboutAccess;
}

function faultOf(random: Random, actions: readonly Action[], mayReplaceOperator: boolean): Fault {
  const kind = random.weighted({ keycloak: 4, 'api-server': 2, operator: 3, configmap: 3, sidecar: 2 });
  const replacing = mayReplaceOperator ? 2 : 0;
  const choices: Readonly<Record<typeof kind, () => Fault>> = {
    keycloak: () => ({ kind: 'keycloak', how: random.pick(['refuses', 'hangs']) }),
    'api-server': () => ({ kind: 'api-server', how: random.pick(['hangs', 'restarts']) }),
    operator: () => ({
      kind: 'operator',
      how: random.weighted({ hangs: 1, 'has no replicas': replacing, 'loses its leader': replacing }),
    }),
    configmap: () => ({ kind: 'configmap', layer: random.weighted({ platform: 2, namespace: 1 }) }),
    sidecar: () => {
      const victims = (['orders', 'stock', 'desk'] as const).filter((agent) => !takesLastPod(actions, agent));
      return { kind: 'sidecar', agent: random.pick(victims), process: random.pick(['node', 'envoy']) };
    },
  };
  const isPossible = kind !== 'sidecar' || !takesLastPod(actions, 'desk') || !takesLastPod(actions, 'orders');
  return choices[isPossible ? kind : 'keycloak']();
}

/** Whether Kubernetes removes a pod of the agent before its successor is ready. A killed sidecar would then leave none. */
function takesLastPod(actions: readonly Action[], agent: AgentName): boolean {
  return actions.some((action) => {
    if (!('agent' in action)) return agent === 'stock' && (action.kind === 'upgrade' || action.what === 'resources');
    if (action.agent !== agent) return false;
    return action.kind === 'evict' || action.kind === 'restore' || (agent === 'stock' && action.kind === 'roll out');
  });
}

/** What is wanted once the action is done. */
export function after(wanted: Wanted, action: Action): Wanted {
  if (!('agent' in action)) return wanted;
  const set = (list: keyof Wanted, isIn: boolean): Wanted => ({
    ...wanted,
    [list]: [...wanted[list].filter((each) => each !== action.agent), ...(isIn ? [action.agent] : [])],
  });
  if (action.kind === 'scale') return set('scaled', action.replicas > 2);
  if (action.kind === 'quarantine' || action.kind === 'release') return set('closed', action.kind === 'quarantine');
  if (action.kind === 'withdraw' || action.kind === 'grant') return set('withdrawn', action.kind === 'withdraw');
  return wanted;
}

/** A round without faults that leads back to the start, so that each seed finds the same fleet. */
export function roundBack({ closed, withdrawn, scaled }: Wanted): Round {
  const actions: readonly Action[] = [
    ...closed.map((agent) => ({ kind: 'release', agent }) as const),
    ...withdrawn.map((agent) => ({ kind: 'grant', agent }) as const),
    ...scaled.map((agent) => ({ kind: 'scale', agent, replicas: 2 }) as const),
  ];
  return { faults: [], actions, first: 'actions', gapMs: 0, faultMs: 0 };
}

export function faultText(fault: Fault): string {
  if (fault.kind === 'configmap') return `the ${fault.layer}'s ConfigMap is broken`;
  if (fault.kind === 'sidecar') return `${fault.process} is killed in a sidecar of ${fault.agent}`;
  return `${{ keycloak: 'Keycloak', 'api-server': 'the API server', operator: 'the operator' }[fault.kind]} ${fault.how}`;
}

export function actionText(action: Action): string {
  if (action.kind === 'upgrade') return 'upgrade';
  if (action.kind === 'edit')
    return action.what === 'resources' ? "edit the sidecars' resources" : `edit the ${action.what}'s ConfigMap`;
  if (action.kind === 'scale') return `scale ${action.agent} to ${action.replicas}`;
  if (action.kind === 'restore') return `restore ${action.agent}, its ${action.first} first`;
  if (action.kind === 'withdraw' || action.kind === 'grant') return `${action.kind} an audience of ${action.agent}`;
  return `${action.kind} ${action.agent}`;
}

export function roundText({ faults, actions, first }: Round): string {
  const parts = [faults.map(faultText).join(' and '), actions.map(actionText).join(' and ')];
  return (first === 'faults' ? parts : parts.toReversed()).filter((part) => part !== '').join('; meanwhile ');
}
