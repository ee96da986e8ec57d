/**
 * The gauge `rossoctl_spire_operands`, which shows whether the operator manages each SPIRE operand. It is computed from
 * the cache.
 */

import type { Metrics, Reader, Source } from '../../engine/types.ts';
import { type Operand, operandKinds, roles } from './kinds.ts';
import { cachedOperands } from './observe.ts';
import { isAdopted, leftAlone, otherManager } from './ownership.ts';

const states = ['managed', 'partial', 'unmanaged', 'missing'] as const;

export function operandGauge(metrics: Pick<Metrics, 'gauge'>, operatorNamespace: string): Source {
  let reader: Reader | undefined;
  metrics.gauge<'kind' | 'state'>({
    name: 'rossoctl_spire_operands',
    help: '1 for the state of each SPIRE operand: managed, partial (some fields are left alone), unmanaged or missing. Only the leader has it, where the CRDs are.',
    labels: ['kind', 'state'],
    collect: (gauge) => {
      const live = reader && cachedOperands(reader);
      for (const role of roles) {
        for (const state of states) {
          const series = { kind: operandKinds[role].kind, state };
          if (live === undefined) gauge.remove(series);
          else gauge.set(series, Number(stateOf(live[role], operatorNamespace) === state));
        }
      }
    },
  });
  return {
    name: 'spire-operand-metrics',
    start: (_, from) => {
      reader = from;
      return () => {
        reader = undefined;
      };
    },
  };
}

function stateOf(object: Operand | undefined, operatorNamespace: string): (typeof states)[number] {
  if (object === undefined) return 'missing';
  if (!isAdopted(object) || otherManager(object, operatorNamespace) !== undefined) return 'unmanaged';
  return leftAlone(object).length === 0 ? 'managed' : 'partial';
}
