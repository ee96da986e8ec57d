/** Generates input for `iptables-restore --noflush`, one transaction per table. */

import { type Chain, chains, chainsOf, jump, line, type Rule, type Table, tables } from './rules.ts';
import { hasChain, rulesOf, type Saved } from './saved.ts';

/**
 * Returns the input that creates or empties our chains, fills them, and inserts the jumps to them at the top of the
 * built-in chains. It leaves other programs' rules alone, and applying it twice has no further effect.
 */
export function restoreText(rules: readonly Rule[], saved: Saved): string {
  return tablesOf(chainsOf(rules), (table, own) => [
    ...own.map(({ name }) => `:${name} - [0:0]`),
    ...rules.filter(({ chain }) => chain.table === table).map(line),
    ...own.flatMap((chain) => withoutJumps(chain, saved)),
    ...own.map((chain) => jump(chain).replace(/^-A (\S+)/, '-I $1 1')),
  ]);
}

/** Returns input that changes nothing, and that fails unless the table contains the rule. */
export function checkText(table: Table, rule: string): string {
  return `*${table}\n${rule.replace(/^-A/, '-C')}\nCOMMIT\n`;
}

/** Returns the input that removes our chains and jumps, or an empty string if there are none. */
export function removalText(saved: Saved): string {
  return tablesOf(chains, (table, own) => {
    const existing = own.filter(({ name }) => hasChain(saved, table, name));
    return [
      ...existing.flatMap((chain) => withoutJumps(chain, saved)),
      ...existing.flatMap(({ name }) => [`-F ${name}`, `-X ${name}`]),
    ];
  });
}

function tablesOf(all: readonly Chain[], lines: (table: Table, own: readonly Chain[]) => readonly string[]): string {
  const transactions = tables.map((table) => {
    const own = all.filter((chain) => chain.table === table);
    const changes = lines(table, own);
    return changes.length === 0 ? '' : [`*${table}`, ...changes, 'COMMIT', ''].join('\n');
  });
  return transactions.join('');
}

function withoutJumps({ table, name, from }: Chain, saved: Saved): readonly string[] {
  return rulesOf(saved, table, from)
    .filter((rule) => rule.endsWith(` -j ${name}`))
    .map((rule) => rule.replace(/^-A/, '-D'));
}
