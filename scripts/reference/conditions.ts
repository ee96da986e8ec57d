/** Generates docs/reference/conditions.md, which explains every condition, admission decision, event and error code. */

import { conditionReason, signatureReasons } from '../../runtime/api/conditions.ts';
import { webhooks } from '../../runtime/api/names.ts';
import {
  failureMeanings,
  passedPodMeanings,
  passedResourceMeanings,
  refusedPodMeanings,
  refusedResourceMeanings,
  workloadMeanings,
} from '../../runtime/diagnosis/meanings/admission.ts';
import { agentCardMeanings } from '../../runtime/diagnosis/meanings/agent-card.ts';
import { agentRuntimeMeanings } from '../../runtime/diagnosis/meanings/agent-runtime.ts';
import { errorMeanings, synthesisMeanings } from '../../runtime/diagnosis/meanings/errors.ts';
import type { ConditionMeaning, Meanings } from '../../runtime/diagnosis/meanings/meanings.ts';
import { signatureMeanings } from '../../runtime/diagnosis/meanings/signatures.ts';
import { events } from './events.ts';
import { code, codes, pageText, table } from './markdown.ts';

export function conditionsPage(): string {
  return pageText({
    title: 'Conditions, decisions, events and error codes',
    intro: [
      'Reasons are stable and meant for programs. Messages are for people, and name the object, the field and the next step. If something does not',
      'work, start with [troubleshooting](../troubleshooting.md).',
    ].join('\n'),
    parts: [
      '## Conditions of an AgentRuntime',
      ...conditionParts('AgentRuntime', agentRuntimeMeanings),
      '## Conditions of an AgentCard',
      ...conditionParts('AgentCard', agentCardMeanings),
      ...admissionParts(),
      ...eventParts(),
      ...errorParts(),
    ],
  });
}

function conditionParts(kind: string, meanings: Readonly<Record<string, ConditionMeaning>>): readonly string[] {
  return Object.entries(meanings).flatMap(([type, { about, reasons }]) => [
    `### ${kind}: ${type}`,
    about,
    type === 'Verified' ? verifiedTable(reasons) : meaningTable(reasons),
  ]);
}

/** Reasons with the same meaning share a row. */
function meaningTable(meanings: Meanings<string>): string {
  const alike = Object.groupBy(Object.keys(meanings), (word) => meanings[word] ?? '');
  const rows = Object.entries(alike).map(([meaning, words = []]) => [codes(words), meaning]);
  return table(['reason', 'what it means, and what to do'], rows);
}

function verifiedTable(reasons: Meanings<string>): string {
  const rows = Object.entries(reasons).map(([reason, meaning]) => [code(reason), '', meaning]);
  const signatures = signatureReasons.map((reason) => [
    code(conditionReason(reason)),
    code(reason),
    signatureMeanings[reason],
  ]);
  return table(['reason', 'as a word', 'what it means, and what to do'], [...rows, ...signatures]);
}

function admissionParts(): readonly string[] {
  const validators = codes([webhooks.agentRuntime.name, webhooks.agentCard.name]);
  return [
    '## Decisions on pods',
    [
      `The reasons of ${code(webhooks.inject.name)} appear in the message of a refusal, in the warning for a pod that is admitted unchanged, and in`,
      '`rossoctl_admission_decisions_total{webhook,decision,reason}`. A refused pod gets the response 403 `Forbidden`. The refusal appears in the events of its workload, and in the',
      'status of the AgentRuntime as `PodsRefused`.',
    ].join('\n'),
    'Refused:',
    meaningTable(refusedPodMeanings),
    'Admitted:',
    meaningTable(passedPodMeanings),
    '## Decisions on workloads',
    `The reasons of ${code(webhooks.enrol.name)} for a created or changed workload and for a new AgentRuntime, counted in the same metric. It refuses nothing, and is skipped if it does not answer.`,
    meaningTable(workloadMeanings),
    '## Decisions on AgentRuntimes and AgentCards',
    `The reasons of ${validators}, counted in the same metric. A refusal is answered 403 \`Forbidden\` with a sentence that begins with the path of the field.`,
    'Refused:',
    meaningTable(refusedResourceMeanings),
    'Admitted:',
    meaningTable(passedResourceMeanings),
    '## Requests without a decision',
    [
      `The webhooks fail closed: the API server then refuses the request. Only ${code(webhooks.enrol.name)} and those that only warn fail open.`,
      'In addition, 429 means too many concurrent',
      'requests, and 413 that the body is too large.',
    ].join('\n'),
    meaningTable(failureMeanings),
  ];
}

function eventParts(): readonly string[] {
  return [
    '## Events',
    'One event is written per change. Most have the reason of a condition.',
    table(
      ['event', 'type', 'of', 'when'],
      events().map(({ reasons, type, regarding, when }) => [codes(reasons), type, regarding, when]),
    ),
  ];
}

function errorParts(): readonly string[] {
  const rows = (meanings: Meanings<string>, where: string) =>
    Object.entries(meanings).map(([word, meaning]) => [code(word), where, meaning]);
  return [
    '## Error codes',
    'Errors other than admission decisions. The operator logs them in `error.code`; exit codes are in [command lines](cli.md).',
    table(
      ['code', 'of', 'what it means, and what to do'],
      [...rows(errorMeanings, 'operator'), ...rows(synthesisMeanings, 'synthesis')],
    ),
  ];
}
