/**
 * Generates docs/reference/refusals.md, which lists each reason for which the sidecar refuses a call, with its remedy.
 */

import { inboundRemedies, outboundRemedies, sharedRemedies } from '../../runtime/diagnosis/meanings/refusals.ts';
import type { CallRefusal } from '../../runtime/sidecar/decision.ts';
import { inboundRefusal } from '../../runtime/sidecar/inbound/refusals.ts';
import { agentClosed } from '../../runtime/sidecar/live/refusals.ts';
import { outboundRefusal } from '../../runtime/sidecar/outbound/refusals.ts';
import { code, pageText, table } from './markdown.ts';

export function refusalsPage(): string {
  return pageText({
    title: 'Refusals of the sidecar',
    intro: [
      'A refusal is JSON with `error`, `error_description` and `request_id`; the description can be more specific than here. The reason appears in the',
      '[access log](sidecar.md#access-log), with underscores, and in `rossoctl_sidecar_decisions_total`. gRPC callers get `UNAUTHENTICATED` for 401,',
      '`PERMISSION_DENIED` for 403 and `UNAVAILABLE` for 503. For other responses, see [Proxy errors](sidecar.md#proxy-errors).',
      'Some SDKs get [their own form](client-errors.md). `rossoctl why NAME` fills in the remedies with your own names.',
    ].join('\n'),
    parts: [
      '## Inbound',
      refusalTable(inboundRemedies, (reason) => inboundRefusal(reason, { realm: 'rossoctl' })),
      '## Outbound',
      "The agent gets these responses to its own calls. Keycloak's error is in the field `answered` of the log of `envoy-proxy`.",
      refusalTable(outboundRemedies, outboundRefusal),
      '## Both directions',
      refusalTable(sharedRemedies, () => agentClosed),
    ],
  });
}

function refusalTable<Reason extends string>(
  remedies: Readonly<Record<Reason, string>>,
  refusalOf: (reason: Reason) => CallRefusal,
): string {
  const rows = (Object.keys(remedies) as Reason[]).map((reason) => {
    const { status, error, description } = refusalOf(reason);
    return [code(reason), `${status} ${code(error)}`, code(description), remedies[reason]];
  });
  return table(['Reason', 'Response', 'Description', 'What to do'], rows);
}
