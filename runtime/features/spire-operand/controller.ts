/**
 * The controller that sets up SPIRE on OpenShift. There, Zero Trust Workload Identity Manager installs SPIRE from five
 * custom resources, called operands: one parent and four children. This controller creates them from the platform's
 * configuration and corrects drift.
 */

import { fieldManagers } from '../../api/names.ts';
import type { ConfigWatches, PlatformReader } from '../../config/read.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Controller, Live, Log, Metrics, Reader } from '../../engine/types.ts';
import { fileSources, trigger } from '../../workload/trigger.ts';
import { csiDrivers } from '../../workload/watches.ts';
import { decide } from './decide.ts';
import { operandGauge } from './metrics.ts';
import { readOperands } from './observe.ts';
import type { Observed, OperandSettings } from './observed.ts';
import { type Definition, definitions, neededWatches } from './watches.ts';

export interface SpireOperandOptions {
  readonly settings: OperandSettings;
  readonly layers: PlatformReader;
  readonly watches: ConfigWatches;
  /** The mounted files, by name. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly metrics: Pick<Metrics, 'gauge'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** State that is kept between reconciles. It is reset when the parent's CRD is recreated. */
interface Memory {
  readonly uid: string | undefined;
  isAnnounced: boolean;
  hadParent: boolean;
  /** The warnings that were already reported and still apply, so that each is reported only once. */
  notes: readonly string[];
}

/**
 * The only object that is reconciled is the parent's CRD, so on a cluster without that CRD the controller costs one
 * idle watch. Uninstalling the operator leaves the operands in place.
 */
export function createSpireOperandController(options: SpireOperandOptions): Controller<Definition, Observed> {
  const { settings, layers, watches, files, metrics, log } = options;
  const every = (reader: Reader) => reader.list(definitions.parent).map(keyOf);
  const memoryOf = (uid?: string): Memory => ({ uid, isAnnounced: false, hadParent: false, notes: [] });
  let memory = memoryOf();
  return {
    name: 'spire-operand',
    fieldManager: fieldManagers.spireOperand,
    primary: definitions.parent,
    triggers: [watches.platform, watches.gates, csiDrivers].map((watch) =>
      trigger(watch, (_, reader) => every(reader)),
    ),
    dependentWatches: neededWatches,
    sources: [operandGauge(metrics, settings.operatorNamespace), ...fileSources(files, every)],
    concurrency: 1,
    wakeOn: 'any',
    observe: async (definition, context) => {
      const { reader } = context;
      if (memory.uid !== definition.metadata.uid) memory = memoryOf(definition.metadata.uid);
      const live = await readOperands(context);
      if (live !== undefined && !memory.isAnnounced) log.info('the CRDs of the SPIRE operands are installed');
      memory.isAnnounced ||= live !== undefined;
      memory.hadParent ||= live?.parent !== undefined;
      const hasCsiDriver = reader.list(csiDrivers).length > 0;
      const { hadParent } = memory;
      return { ...settings, definition, live, hadParent, hasCsiDriver, layers: layers.readPlatform(reader) };
    },
    decide: (observed) => {
      const { plan, warnings } = decide(observed);
      // A plan with events also has a write, and its events are lost if that write fails. So warnings wait for a
      // reconcile without a write.
      if (plan.events !== undefined) return plan;
      const events = warnings.filter(({ note }) => !memory.notes.includes(note));
      memory.notes = warnings.map(({ note }) => note);
      for (const { reason, note } of events) log.warn('the SPIRE operands need attention', { reason, note });
      return { events };
    },
  };
}
