/**
 * Reads the skills that a workload declares in its annotation, and computes the `SkillsResolved` condition. This runs
 * only with the feature gate `skillDiscovery`.
 */

import type { DesiredCondition } from '../../../api/conditions.ts';
import { annotations } from '../../../api/names.ts';
import type { Workload } from '../../../workload/workload.ts';

export interface Skills {
  /** The skills in the order declared, without duplicates. Absent if there are none. */
  readonly linkedSkills?: readonly string[];
  readonly condition: DesiredCondition;
}

const maxSkills = 256;
const maxLength = 256;

/**
 * `declared` is the AgentRuntime's own list, which is merged in. An invalid annotation clears the list but does not
 * block the enrolment.
 */
export function skillsResolved(workload: Workload, declared: readonly string[] = []): Skills {
  const text = workload.object.metadata.annotations?.[annotations.skills];
  const annotated = parse(text ?? '');
  if (annotated === undefined) {
    const message = `Annotation ${annotations.skills} of ${workload.ref.kind} ${workload.name} is not a JSON array of strings. Write it as ["first","second"].`;
    return { condition: { type: 'SkillsResolved', status: 'False', reason: 'SkillsInvalid', message } };
  }
  const all = [...new Set([...annotated, ...declared])];
  const kept = all.filter((skill) => skill !== '' && skill.length <= maxLength).slice(0, maxSkills);
  const message =
    kept.length === all.length
      ? 'The declared skills were read.'
      : `Only skills of 1 to ${maxLength} characters are listed, and at most ${maxSkills}; the others are left out.`;
  const condition: DesiredCondition = { type: 'SkillsResolved', status: 'True', reason: 'SkillsFound', message };
  return kept.length === 0 ? { condition } : { linkedSkills: kept, condition };
}

function parse(text: string): readonly string[] | undefined {
  if (text.trim() === '') return [];
  try {
    const value: unknown = JSON.parse(text);
    return isStrings(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isStrings(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
