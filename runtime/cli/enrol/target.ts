/** Finds the workload that the argument of `rossoctl enrol` names. */

import { suggestion } from '../../config/suggest.ts';
import type { LiveReader } from '../../engine/types.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { type Workload, workloadOf } from '../../workload/workload.ts';
import { CliError } from '../cli-error.ts';
import { ifForbidden } from '../cluster/connection.ts';

export interface WorkloadName {
  readonly rows: readonly WorkloadRow[];
  readonly namespace: string | undefined;
  readonly name: string;
}

/**
 * Parses NAME, KIND/NAME as in kubectl, or NAMESPACE/NAME as in our other commands. Throws `CliError` for anything
 * else.
 */
export function workloadNameOf(words: readonly string[], namespace: string | undefined): WorkloadName {
  const [word, more] = words;
  if (word === undefined || more !== undefined) throw new CliError('name one workload, as NAME or KIND/NAME');
  const [, prefix, name] = /^(?:([A-Za-z0-9][-A-Za-z0-9.]*)\/)?([a-z0-9][-a-z0-9.]{0,252})$/.exec(word) ?? [];
  if (name === undefined)
    throw new CliError(`${JSON.stringify(word)} is not the name of a workload; write NAME or KIND/NAME`);
  if (prefix === undefined) return { rows: workloadRows, namespace, name };
  const row = workloadRows.find(({ kind, group, shortName, watch }) =>
    [kind.toLowerCase(), watch.kind.plural, shortName].includes(prefix.toLowerCase().replace(`.${group}`, '')),
  );
  if (row !== undefined) return { rows: [row], namespace, name };
  if ((namespace ?? prefix) === prefix && /^[-a-z0-9]+$/.test(prefix))
    return { rows: workloadRows, namespace: prefix, name };
  throw new CliError(
    `${prefix} is not a kind that can be enrolled; use one of ${workloadRows.map(({ kind }) => kind).join(', ')}`,
  );
}

/** Throws `CliError` unless exactly one workload has the name. A kind that the user may not read is skipped. */
export async function findWorkload(reader: LiveReader, { rows, namespace, name }: WorkloadName): Promise<Workload> {
  const lists = await Promise.all(
    rows.map(async (row) => {
      const fields = namespace === undefined ? `metadata.name=${name}` : undefined;
      const objects = await reader.list(row.watch.kind, { namespace, fields }).catch(ifForbidden(undefined));
      return objects?.map((object) => workloadOf(row, object));
    }),
  );
  const all = lists.flatMap((list) => list ?? []);
  const [found, ...others] = all.filter((workload) => workload.name === name);
  if (found === undefined) throw notFound({ rows, namespace, name }, all, lists.includes(undefined));
  if (others.length === 0) return found;
  const choices = [found, ...others].map(({ ref, namespace: own }) => `${ref.kind.toLowerCase()}/${name} -n ${own}`);
  throw new CliError(`several workloads have this name; write one of: ${choices.join(', ')}`);
}

function notFound({ rows, namespace, name }: WorkloadName, all: readonly Workload[], isForbidden: boolean): CliError {
  const where = namespace === undefined ? 'the cluster' : `namespace ${namespace}`;
  if (isForbidden) {
    const step = namespace === undefined ? 'name its namespace with -n' : 'ask for the role edit there';
    return new CliError(`${name} was not found, and you may not list all workloads of ${where}; ${step}`);
  }
  const close = suggestion(
    name,
    all.map((workload) => workload.name),
  );
  const what = rows.length === 1 ? rows[0]?.kind : 'workload';
  return new CliError(`${where} has no ${what} ${name}${close === undefined ? '' : `; did you mean ${close}?`}`);
}
