/** The name and route of the webhook that only warns about Services and workloads. */

/** It is not among `webhooks`, whose failures are reported: this one fails open, and the status says the same later. */
export const protectionWebhook = { name: 'protection.rossoctl.io', path: '/warn-unprotected' } as const;
