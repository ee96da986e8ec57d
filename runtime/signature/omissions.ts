/**
 * Records which members of a card are left out of a payload, as JSON pointers. The status reports them as unsigned
 * members.
 */

import { pointerToken } from '../encoding/canonical-json.ts';

const maxPointers = 64;
const maxPointerLength = 1024;

export interface Omissions {
  /** Runs `visit` with the current path one step deeper. */
  at<T>(step: string | number, visit: () => T): T;
  /** Returns the current position in the list, to pass to `note`. */
  mark(): number;
  /** Records the current path as omitted. It replaces the pointers recorded since `mark`, which are its children. */
  note(mark: number): void;
  /** Returns at most 64 pointers of at most 1,024 characters each, in the order in which they appear in the card. */
  pointers(): readonly string[];
}

export function createOmissions(): Omissions {
  const path: (string | number)[] = [];
  const noted: string[] = [];
  return {
    at(step, visit) {
      path.push(step);
      const result = visit();
      path.pop();
      return result;
    },
    mark: () => noted.length,
    note(mark) {
      noted.length = mark;
      if (noted.length < maxPointers) noted.push(pointer(path));
    },
    pointers: () => noted,
  };
}

function pointer(path: readonly (string | number)[]): string {
  const text = path.map((step) => `/${pointerToken(String(step).slice(0, maxPointerLength))}`).join('');
  return text.slice(0, maxPointerLength).toWellFormed();
}
