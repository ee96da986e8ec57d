/**
 * Recognises the error with which the API server reports that it could not call one of our webhooks, and suggests a
 * remedy for each cause.
 */

import { webhooks } from './names.ts';

export interface WebhookFailure {
  /** The cause as the API server reported it. */
  readonly cause: string;
  /** The next step, without a full stop. */
  readonly remedy: string;
  /** Whether a healthy install also fails like this for some seconds, while a replica starts or stops. */
  readonly mayBeTransient: boolean;
}

/** Returns undefined for any other error. `port` is the webhook port of the operator's pods, if it is known. */
export function webhookFailureOf(message: string, port?: number): WebhookFailure | undefined {
  const [, name, cause = ''] =
    /failed calling webhook "([^"]+)": (?:failed to call webhook: )?(.*)/s.exec(message) ?? [];
  if (!Object.values(webhooks).some((ours) => ours.name === name)) return undefined;
  const where = port === undefined ? 'the webhook port (by default port 9443)' : `port ${port}`;
  const open = `let the API server reach ${where} of the operator's pods, in firewalls, security groups and NetworkPolicies`;
  const rows = [
    [
      /Address is not allowed/,
      false,
      "The control plane has no route to pods: set hostNetwork: true in the platform's settings",
    ],
    [
      /No agent available/,
      false,
      'The tunnel from the control plane is down: look at the pods konnectivity-agent in kube-system',
    ],
    [
      /certificate is valid for/,
      false,
      `Another program answers on ${where}: set another webhookPort in the platform's settings`,
    ],
    [/x509: /, true, "The webhook's caBundle does not match the operator's certificate: see the operator's log"],
    [/no endpoints available/, true, 'No pod of the operator is ready: see why with rossoctl doctor'],
    [/service "[^"]*" not found/, true, "The operator's Service is missing: apply the platform's manifests"],
    [
      /deadline exceeded|i\/o timeout|Timeout exceeded|handshake timeout|timed out/,
      false,
      `Either ${open}, or change the platform's settings: webhookPort: 10250 on private GKE, hostNetwork: true on EKS with an overlay network`,
    ],
  ] as const;
  const [, mayBeTransient = true, remedy = `If the operator is ready, ${open}`] =
    rows.find(([says]) => says.test(cause)) ?? [];
  return { cause, remedy, mayBeTransient };
}
