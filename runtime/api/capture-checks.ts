/** The sidecar's health checks of the capture rules, which the operator reads. */

export const captureChecks = { rules: 'capture-rules', refusals: 'capture-refusals' } as const;
