/** Turns the output of a failed iptables command into a message that tells the user what to do. */

/** A command that failed. */
export interface FailedCommand {
  /** The program and its arguments. */
  readonly command: string;
  /** Standard error and standard output. */
  readonly output: string;
  /**
   * The operating system's error code, such as `ENOENT` or `ETIMEDOUT`, if the command could not start or timed out.
   */
  readonly errorCode?: string | undefined;
}

export type FailureKind =
  | 'no-program'
  | 'no-answer'
  | 'no-capability'
  | 'lock-file'
  | 'lock-held'
  | 'no-table'
  | 'no-backend'
  | 'no-match'
  | 'other';

interface Row {
  readonly kind: FailureKind;
  readonly pattern: RegExp;
  readonly remedy: string;
}

const permissionRemedy =
  'allow them in this namespace (Pod Security "privileged", or an SCC that grants them), or set authBridgeMode: proxy-sidecar, which captures nothing';

/** The first matching row wins. Lock errors come first, because they also say "permission denied". */
const rows: readonly Row[] = [
  {
    kind: 'no-program',
    pattern: /^ENOENT\b/,
    remedy:
      'the image lacks iptables for this backend: use the image of this release, or set IPTABLES_BACKEND to the other one',
  },
  {
    kind: 'no-answer',
    pattern: /^ETIMEDOUT\b/,
    remedy: 'the command timed out: check the load of the node; the container will be restarted',
  },
  {
    kind: 'lock-held',
    pattern: /holding the xtables lock/i,
    remedy: 'another program holds the iptables lock; the container will be restarted',
  },
  {
    kind: 'lock-file',
    pattern: /lock file/i,
    remedy:
      'the lock file cannot be written: mount an emptyDir at /run, or set XTABLES_LOCKFILE to a path that can be written',
  },
  {
    kind: 'no-capability',
    pattern: /permission denied|operation not permitted|you must be root/i,
    remedy: `the container needs user 0 and the capabilities NET_ADMIN and NET_RAW: ${permissionRemedy}`,
  },
  {
    kind: 'no-match',
    pattern: /couldn't load (match|target)|RULE_(APPEND|INSERT) failed|no chain\/target\/match/i,
    remedy:
      'the kernel or the image lacks a match or target that the rules need: load xt_owner, xt_mark, xt_conntrack, xt_REDIRECT, xt_nat and ipt_REJECT on the node',
  },
  {
    // The legacy backend prints this for both causes.
    kind: 'no-table',
    pattern: /unable to initialize table/i,
    remedy: `either the container lacks the capabilities NET_ADMIN and NET_RAW: ${permissionRemedy}; or the node lacks the older tables: load iptable_nat and iptable_mangle on it`,
  },
  {
    kind: 'no-backend',
    pattern:
      /table does not exist|insmod|protocol not supported|not supported by protocol|CHAIN_ADD failed|TABLE_ADD failed|could not fetch rule set|incompatible/i,
    remedy:
      'the kernel does not offer this backend with tables nat, mangle and filter: load nf_tables and nft_compat, or iptable_nat and iptable_mangle, on the node',
  },
];

/** A failed attempt to install the rules. */
export interface Failure {
  readonly kind: FailureKind;
  /** What failed, why and what to do. */
  readonly sentence: string;
}

export function failureOf({ command, output, errorCode }: FailedCommand): Failure {
  const details = output.trim().replaceAll(/\s*\n\s*/g, ' | ');
  const found = rows.find(({ pattern }) => pattern.test(errorCode ?? details));
  const remedy = found?.remedy ?? 'see its output';
  return { kind: found?.kind ?? 'other', sentence: `${command} failed: ${remedy} (${errorCode ?? details})` };
}

/**
 * Picks the failure to report. A missing backend or program says least about the cause, so any other failure is
 * preferred.
 */
export function mostInformative(failures: readonly Failure[]): Failure | undefined {
  return failures.find(({ kind }) => kind !== 'no-backend' && kind !== 'no-program') ?? failures[0];
}
