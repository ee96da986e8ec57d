/**
 * The names of the sidecar's health checks for the iptables rules that capture a pod's traffic. The operator looks for
 * them in health reports.
 */

export const captureChecks = { rules: 'capture-rules', refusals: 'capture-refusals' } as const;
