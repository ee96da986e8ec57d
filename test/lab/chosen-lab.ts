// Picks the lab that a command applies to. A named lab comes first, then the default lab, then the only lab that
// exists.
import { LabError } from './lab-error.ts';
import { defaultLabName } from './locations.ts';

/** Returns the name of the lab to use. Throws a `LabError` that lists the labs if the choice is ambiguous. */
export function chosenLab(asked: string | undefined, labs: readonly string[], verb: string): string {
  if (asked !== undefined) return asked;
  const [only, ...more] = labs;
  if (only === undefined || labs.includes(defaultLabName)) return defaultLabName;
  if (more.length > 0) throw new LabError(`Which lab? There are ${labs.join(', ')}. ${sayWhich(verb, only)}`);
  return only;
}

/** Returns the error message for a missing lab, which lists the existing labs and shows how to select one. */
export function noSuchLab(name: string, labs: readonly string[], verb: string): string {
  const [first, ...more] = labs;
  const choice = name === defaultLabName ? '' : ` --name ${name}`;
  if (first === undefined) return `There is no lab "${name}" and no other; start it with: npm run lab -- up${choice}`;
  const others = more.length === 0 ? `There is "${first}"` : `There are ${labs.join(', ')}`;
  return `There is no lab "${name}". ${others}. ${sayWhich(verb, first)}`;
}

function sayWhich(verb: string, name: string): string {
  return `Name one, for example: npm run lab -- ${verb} --name ${name}`;
}
