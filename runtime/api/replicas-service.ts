/** The headless Service that gives sidecars the address of each replica of the operator. */

/**
 * The Service is named after the webhooks' Service plus this suffix, so a sidecar can derive its name from
 * `OPERATOR_ADDRESS`.
 */
export const replicasService = { suffix: '-replicas', portName: 'tls-stream' } as const;

/** Returns the DNS name of the headless Service, or undefined if `operatorHost` is not the DNS name of a Service. */
export function replicasHost(operatorHost: string): string | undefined {
  const [, service, rest] = /^([^.]+)(\.[^.]+\.svc(?:\..+)?)$/.exec(operatorHost) ?? [];
  return service === undefined ? undefined : `${service}${replicasService.suffix}${rest ?? ''}`;
}
