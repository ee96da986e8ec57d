/** Reads what `iptables-save` prints, and compares it with the rules that were written. */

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

/** The rules of one chain, in order. */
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
 * One sentence per difference. Each chain must hold exactly its rules, in order, and be the first target of its built-in chain.
 * Releases of iptables spell some rules differently, so an unknown line with the right target counts if iptables confirms the rule.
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
      ...(found.length > wanted.length ? [`table ${table}: chain ${name} holds a rule too many`] : []),
      ...(isSame(jump(chain), first)
        ? []
        : [`table ${table}: ${from} begins with ${first ?? 'no rule'}, not with ours`]),
    ];
  });
}
