/** Collects the warnings of an app's constructs, and prints each of them once when the app is synthesized. */

import type { IConstruct } from 'constructs';

/** A valid setting that probably does not do what its author expects. */
export interface SynthesisWarning {
  /** Path of the construct that the warning is about. */
  readonly path: string;
  /** What is wrong, and what to do about it. */
  readonly message: string;
}

/**
 * Returns the warnings about one construct. All finders get the same `pass` object during one search, so they can use
 * it as a cache key.
 */
type Finder = (pass: object) => readonly string[];

const finders = new WeakMap<IConstruct, readonly Finder[]>();
/** For each app, the warnings that were already printed or returned by `takeWarnings`. */
const reported = new WeakMap<IConstruct, Set<string>>();

/**
 * Registers a function that finds warnings about a construct. It is called at synthesis, so it sees the whole app. It may be
 * called before the app is validated, and must not throw on invalid settings.
 */
export function addWarnings(construct: IConstruct, find: Finder): void {
  finders.set(construct, [...(finders.get(construct) ?? []), find]);
  const { root } = construct.node;
  if (reported.has(root)) return;
  reported.set(root, new Set());
  // Validation is the only step that every way to synthesize an app has in common.
  root.node.addValidation({
    validate: () => {
      for (const warning of takeWarnings(root)) process.stderr.write(`warning: ${warningText(warning)}\n`);
      return [];
    },
  });
}

/**
 * Returns the warnings about `scope` and the constructs in it that have not been reported yet. Synthesis will not print these,
 * so call this first if you want to log them in your own way or to fail on them.
 */
export function takeWarnings(scope: IConstruct): readonly SynthesisWarning[] {
  const seen = reported.get(scope.node.root) ?? new Set();
  const pass = {};
  const found = scope.node
    .findAll()
    .flatMap((construct) =>
      (finders.get(construct) ?? []).flatMap((find) =>
        find(pass).map((message) => ({ path: construct.node.path, message })),
      ),
    );
  const fresh = new Map(
    found.map((warning) => [warningText(warning), warning] as const).filter(([text]) => !seen.has(text)),
  );
  for (const text of fresh.keys()) seen.add(text);
  return [...fresh.values()];
}

/** A warning as one line, in the form that cdk8s uses for errors. */
export function warningText({ path, message }: SynthesisWarning): string {
  return `[${path}] ${message}`;
}
