/**
 * `rossoctl help REASON`: explains a condition, a reason, an admission decision or an error code, with the same text as
 * the reference.
 */

import { conditionReason } from '../api/conditions.ts';
import {
  failureMeanings,
  passedPodMeanings,
  passedResourceMeanings,
  refusedPodMeanings,
  refusedResourceMeanings,
  workloadMeanings,
} from '../diagnosis/meanings/admission.ts';
import { agentCardMeanings } from '../diagnosis/meanings/agent-card.ts';
import { agentRuntimeMeanings } from '../diagnosis/meanings/agent-runtime.ts';
import { callMeanings } from '../diagnosis/meanings/calls.ts';
import { errorMeanings, synthesisMeanings } from '../diagnosis/meanings/errors.ts';
import { type ConditionMeaning, type Meanings, withoutMarkdown } from '../diagnosis/meanings/meanings.ts';
import { signatureMeanings } from '../diagnosis/meanings/signatures.ts';

interface Meaning {
  readonly word: string;
  /** Where the word is used. */
  readonly of: string;
  readonly text: string;
}

const meanings: readonly Meaning[] = [
  ...ofConditions('AgentRuntime', agentRuntimeMeanings),
  ...ofConditions('AgentCard', agentCardMeanings),
  ...listed('condition Verified of an AgentCard', signatureMeanings, conditionReason),
  ...listed('the recent calls of an agent', callMeanings),
  ...listed('a pod that is refused', refusedPodMeanings),
  ...listed('a pod that is allowed', passedPodMeanings),
  ...listed('a workload that is created or changed', workloadMeanings),
  ...listed('an AgentRuntime or AgentCard that is refused', refusedResourceMeanings),
  ...listed('an AgentRuntime or AgentCard that is allowed', passedResourceMeanings),
  ...listed('a request without a decision', failureMeanings),
  ...listed('an error of the operator', errorMeanings),
  ...listed('an error of a synthesis', synthesisMeanings),
];

/** Looks the word up case-insensitively. Returns undefined if it is unknown. */
export function reasonHelp(word: string): readonly string[] | undefined {
  const found = meanings.filter((meaning) => meaning.word.toLowerCase() === word.toLowerCase());
  const alike = Map.groupBy(found, ({ text }) => text);
  return found.length === 0
    ? undefined
    : [...alike].flatMap(([text, [first, ...more]]) => [
        `${first?.word}: ${[first, ...more].map((each) => each?.of).join(', ')}`,
        `  ${text}`,
      ]);
}

export const reasonWords: readonly string[] = [...new Set(meanings.map(({ word }) => word))];

function ofConditions(kind: string, types: Readonly<Record<string, ConditionMeaning>>): readonly Meaning[] {
  return Object.entries(types).flatMap(([type, { about, reasons }]) => [
    {
      word: type,
      of: `condition of an ${kind}`,
      text: `${withoutMarkdown(about)} Reasons: ${Object.keys(reasons).join(', ')}.`,
    },
    ...listed(`condition ${type} of an ${kind}`, reasons),
  ]);
}

function listed(of: string, texts: Meanings<string>, nameOf = (word: string) => word): readonly Meaning[] {
  return Object.entries(texts).map(([word, text]) => ({ word: nameOf(word), of, text: withoutMarkdown(text) }));
}
