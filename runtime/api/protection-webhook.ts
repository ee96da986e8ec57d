/**
 * The name and path of the webhook that warns about Services and workloads that would stay unprotected. It never
 * refuses anything.
 */

/**
 * This webhook is not listed in `webhooks`, because failures of those are reported to the user. This one fails open,
 * and the AgentRuntime's status repeats its warnings later.
 */
export const protectionWebhook = { name: 'protection.rossoctl.io', path: '/warn-unprotected' } as const;
