/** Explains the problems that are derived from an agent's recent calls. They are not conditions, so only `status` and the fleet page show them. */

const ending =
  'The problem clears with the next successful call. If there are no further calls, it becomes a warning after 90 seconds and clears within five minutes.';

export const callMeanings = {
  CallsRefused: `The agent's own sidecar keeps refusing its calls to one host. \`rossoctl why NAMESPACE/NAME\` lists them. ${ending}`,
  CallsFailing: `One host keeps answering the agent's calls with an error, or does not answer. ${ending}`,
  AnswersFailing: `The application keeps answering callers who have a valid token with a server error, or does not answer. ${ending}`,
  CallsOftenFail:
    'Calls have begun to fail four times within the last twenty, with successes in between. One replica of the target may be broken.',
} as const;

export type CallReason = keyof typeof callMeanings;
