/** The headless Service that gives sidecars the address of each replica of the operator. */

/** Its name is that of the webhooks' Service with this suffix, so a sidecar can derive it from `OPERATOR_ADDRESS`. */
export const replicasService = { suffix: '-replicas', portName: 'tls-stream' } as const;

/** Undefined if `operatorHost` is not the name of a Service. */
export function replicasHost(operatorHost: string): string | undefined {
  const [, service, rest] = /^([^.]+)(\.[^.]+\.svc(?:\..+)?)$/.exec(operatorHost) ?? [];
  return service === undefined ? undefined : `${service}${replicasService.suffix}${rest ?? ''}`;
}
