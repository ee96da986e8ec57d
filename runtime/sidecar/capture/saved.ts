/** Parses the output of `iptables-save`, and compares it with the rules that proxy-init wrote. */

import { chainsOf, jump, line, type Rule, type Table } from './rules.ts';
/** Each table's `:CHAIN POLICY […]` and `-A CHAIN …` lines, in order. */
export type Saved = ReadonlyMap<string, readonly string[]>;

/** Ignores comments, `COMMIT` and unknown lines. */
export function savedTables(text: string): Saved {
  const tables = new Map<string, string[]>();
  let lines: string[] = [];
  for (const line of text.split('\n').map((each) => each.trim())) {
    if (line.startsWith('*')) {
      lines = [];
      tables.set(line.slice(1), lines);
    } else if (/^(:|-A )/.test(line)) lines.push(line);
  }
  return tables;
}

/** Returns the rules of one chain, in order. */
export function rulesOf(saved: Saved, table: string, chain: string): readonly string[] {
  return (saved.get(table) ?? []).filter((line) => line.startsWith(`-A ${chain} `));
}

export function hasChain(saved: Saved, table: string, chain: string): boolean {
  return (saved.get(table) ?? []).some((line) => line.startsWith(`:${chain} `));
}

/** Asks iptables whether a table holds the rule, given as an `-A` line. */
export type Holds = (table: Table, rule: string) => boolean;

const targetOf = (rule: string): string | undefined => / -j (\S+)/.exec(rule)?.[1];

/**
 * Returns a message for each difference between `rules` and `saved`. Each chain must contain exactly its rules, in
 * order, and its built-in chain must jump to it first. Some versions of iptables print a rule differently, so an
 * unknown line is accepted if it has the right target and `holds` confirms that the rule exists.
 */
export function deviations(rules: readonly Rule[], saved: Saved, holds: Holds = () => false): readonly string[] {
  return chainsOf(rules).flatMap((chain) => {
    const { table, name, from } = chain;
    const wanted = rules.filter((rule) => rule.chain === chain).map(line);
    const found = rulesOf(saved, table, name);
    const isSame = (rule: string, printed = ''): boolean =>
      printed === rule || (targetOf(printed) === targetOf(rule) && !wanted.includes(printed) && holds(table, rule));
    const at = wanted.findIndex((each, index) => !isSame(each, found[index]));
    const first = rulesOf(saved, table, from)[0];
    return [
      ...(at < 0 ? [] : [`table ${table}: ${wanted[at]} is missing; found ${found[at] ?? 'no rule'} in its place`]),
      ...(found.length > wanted.length ? [`table ${table}: chain ${name} has more rules than expected`] : []),
      ...(isSame(jump(chain), first)
        ? []
        : [`table ${table}: ${from} begins with ${first ?? 'no rule'}, not with ours`]),
    ];
  });
}
