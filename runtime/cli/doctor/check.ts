/** Defines what a check of `rossoctl doctor` receives and returns, and how results are combined. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { type CheckOutcome, type OperatorCheck, unknown } from '../../api/checks.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import type { LiveReader } from '../../engine/types.ts';
import type { Api } from '../cluster/connection.ts';

export interface Finding extends CheckOutcome {
  /** The result may soon change by itself, so `--wait` keeps waiting. */
  readonly isPending?: boolean;
}

/** The results of the operator's checks, or the reason why the operator could not be asked. */
export type OperatorFindings = { readonly checks: readonly OperatorCheck[] } | { readonly unasked: Finding };

/** The input of one round of checks. Data that several checks need is read only once for each round. */
export interface Cluster extends Api {
  readonly reader: LiveReader;
  /** The API server's version, such as `v1.34.3-eks-1`. */
  readonly version: string;
  /** The agents' namespace; undefined means all. */
  readonly namespace: string | undefined;
  readonly operatorNamespace: string;
  /** Lists the AgentRuntimes. The list is empty if the CRD is not installed. */
  readonly runtimes: () => Promise<readonly AgentRuntime[]>;
  readonly operatorFindings: () => Promise<OperatorFindings>;
}

/** A check may throw an API error, which gives the result `unknown`. */
export type Check = (cluster: Cluster) => Promise<Finding>;

const worstFirst = ['failed', 'warning', 'unknown', 'ok'] as const;

/** Returns the worst result, with the messages of all findings that have it. `findings` must not be empty. */
export function worstOf(findings: readonly Finding[]): Finding {
  const result = worstFirst.find((each) => findings.some((finding) => finding.result === each)) ?? 'unknown';
  const worst = findings.filter((finding) => finding.result === result);
  const message = worst.map((finding) => finding.message).join(' ');
  return { result, message, isPending: worst.some(({ isPending }) => isPending) };
}

/** Turns an API error or an unreachable API server into an `unknown` finding. Rethrows any other error. */
export function findingForError(error: unknown): Finding {
  if (error instanceof ApiUnreachable) return { ...unknown(error.message), isPending: true };
  if (!(error instanceof ApiError)) throw error;
  const denied = /cannot (\w+) resource "([^"]+)" in API group "[^"]*" (?:in the namespace "([^"]+)")?/.exec(
    error.message,
  );
  if (error.status !== 403 || denied === null) return unknown(error.message);
  const [, verb, resource, namespace] = denied;
  return unknown(
    `Not checked: you may not ${verb} ${resource} ${namespace ? `in namespace ${namespace}` : 'cluster-wide'}.`,
  );
}
