/**
 * Chooses between the two backends of iptables, nf_tables (`nft`) and the older x_tables (`legacy`), by looking at
 * which one is already in use.
 */

export const backends = ['nft', 'legacy'] as const;
export type Backend = (typeof backends)[number];

/** What proxy-init can find out about the backends without changing anything. */
export interface Evidence {
  /** The backend that `IPTABLES_BACKEND` names, if it is set. */
  readonly wanted: Backend | undefined;
  /** The IPv4 output of `iptables-save` for each backend, or undefined if the command failed. */
  readonly saved: Readonly<Record<Backend, string | undefined>>;
  /** The contents of `/proc/modules`, or undefined if the kernel does not support modules. */
  readonly modules: string | undefined;
}

/** The backends in the order in which to try them, and the reason for the first choice. */
export interface BackendChoice {
  readonly order: readonly [Backend, ...Backend[]];
  readonly because: string;
}

/**
 * The first clue that applies picks the backend to try first. The kernel obeys the rules of both backends, even at the
 * same time, so the other backend is the fallback. Whether a backend really works is checked later, by reading the
 * rules back.
 */
export function backendChoice({ wanted, saved, modules }: Evidence): BackendChoice {
  if (wanted !== undefined) return { order: [wanted], because: 'IPTABLES_BACKEND says so' };
  const clues = [
    { first: withMoreMatches(saved, /^:ROSSOCTL_/gm), because: 'an earlier run left its chains there' },
    { first: withMoreMatches(saved, /^-A /gm), because: 'it already holds rules of others' },
    { first: loadedAlone(modules), because: 'it alone is loaded' },
  ];
  const { first = 'nft', because = 'it is the current one' } = clues.find((clue) => clue.first !== undefined) ?? {};
  return { order: [first, first === 'nft' ? 'legacy' : 'nft'], because };
}

/** Returns the backend whose saved rules match `pattern` more often, or undefined for a tie. */
function withMoreMatches(saved: Evidence['saved'], pattern: RegExp): Backend | undefined {
  const count = (backend: Backend) => saved[backend]?.match(pattern)?.length ?? 0;
  const difference = count('nft') - count('legacy');
  if (difference === 0) return undefined;
  return difference > 0 ? 'nft' : 'legacy';
}

/** Returns a backend only if it is the only one listed. A module that is not listed may be built into the kernel. */
function loadedAlone(modules: string | undefined): Backend | undefined {
  const has = (name: RegExp) => name.test(modules ?? '');
  const nft = has(/^nf_tables /m);
  const legacy = has(/^ip_tables /m);
  if (nft === legacy) return undefined;
  return nft ? 'nft' : 'legacy';
}

/**
 * Detects the network namespace of a node by the chains of the kubelet and kube-proxy, which no pod has. Installing our
 * rules there would capture the traffic of the node and of all its pods.
 */
export function isNode({ saved }: Evidence): boolean {
  return backends.some((backend) => /^:KUBE-/m.test(saved[backend] ?? ''));
}
