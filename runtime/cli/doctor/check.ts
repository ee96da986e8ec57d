/** The input and the result of a `rossoctl doctor` check. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { type OperatorCheck, type Outcome, unknown } from '../../api/checks.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import type { LiveReader } from '../../engine/types.ts';
import type { Api } from '../cluster/connection.ts';

export interface Finding extends Outcome {
  /** The result may change by itself soon, so `--wait` goes on. */
  readonly isPending?: boolean;
}

/** What the operator found, or why it could not be asked. */
export type OperatorFindings = { readonly checks: readonly OperatorCheck[] } | { readonly unasked: Finding };

/** One round of checks: what several need is read once. */
export interface Cluster extends Api {
  readonly reader: LiveReader;
  /** The API server's version, such as `v1.34.3-eks-1`. */
  readonly version: string;
  /** The agents' namespace; undefined means all. */
  readonly namespace: string | undefined;
  readonly operatorNamespace: string;
  /** None where the CRD is not installed. */
  readonly runtimes: () => Promise<readonly AgentRuntime[]>;
  readonly operatorFindings: () => Promise<OperatorFindings>;
}

/** May throw the API server's refusal: the result is then unknown. */
export type Check = (cluster: Cluster) => Promise<Finding>;

const worstFirst = ['failed', 'warning', 'unknown', 'ok'] as const;

/** The worst result of several views, with all that was said for it. Expects one at least. */
export function worstOf(findings: readonly Finding[]): Finding {
  const result = worstFirst.find((each) => findings.some((finding) => finding.result === each)) ?? 'unknown';
  const worst = findings.filter((finding) => finding.result === result);
  const message = worst.map((finding) => finding.message).join(' ');
  return { result, message, isPending: worst.some(({ isPending }) => isPending) };
}

/** The API server's refusal or silence as a finding. Throws any other error. */
export function notLooked(error: unknown): Finding {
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
