/** A Prometheus with the generated alerts in shortened time, which scrapes processes as if they were pods. */

import assert from 'node:assert/strict';
import { eventually } from '../support/engine-bed.ts';
import { groups, type Series, startPrometheus, type Target } from '../support/prometheus.ts';

/** A minute of a range takes two seconds, and so does every `for`. No threshold changes. */
const shortened = groups.map(({ name, rules }) => ({
  name,
  rules: rules.map((rule) => ({
    ...rule,
    expr: rule.expr.replaceAll(/\[(\d+)m\]/g, (_, minutes: string) => `[${2 * Number(minutes)}s]`),
    ...('for' in rule && { for: '2s' }),
  })),
}));

export interface Fault {
  /** Labels that each alert must have, by its name without the prefix. */
  readonly alerts: Readonly<Record<string, Series['labels']>>;
  readonly make?: () => unknown;
  /** Repeated until the alerts fire, such as calls. */
  readonly meanwhile?: () => unknown;
  /** Absent: the fault stays. */
  readonly mend?: () => unknown;
}

export type AlertsBed = Awaited<ReturnType<typeof startAlertsBed>>;

export async function startAlertsBed() {
  const prometheus = await startPrometheus({ groups: shortened });
  const fired = new Set<string>();

  function firing(name: string, labels: Series['labels']) {
    const all = { alertname: `Rossoctl${name}`, alertstate: 'firing', install: 'rossoctl-system', ...labels };
    const matchers = Object.entries(all).map(([key, value]) => `${key}="${value}"`);
    return prometheus.query(`ALERTS{${matchers.join()}}`);
  }

  async function untilSilent({ alerts }: Fault): Promise<void> {
    for (const [name, labels] of Object.entries(alerts)) {
      await eventually(async () => assert.deepEqual(await firing(name, labels), []));
    }
  }

  return {
    query: prometheus.query,
    /** The names of the alerts that a fault has made fire. */
    fired: fired as ReadonlySet<string>,
    /** Resolves when Prometheus has scraped it. */
    scrape: (target: Target): Promise<void> => {
      prometheus.offer(target);
      return eventually(async () => (await prometheus.query(`up{pod="${target.pod}"} == 1`)).length === 1);
    },
    /** The alerts are silent, fire in the fault, and end when it is mended. Without `make` and `meanwhile` it is there already. */
    expectAlerts: async (fault: Fault): Promise<void> => {
      if ((fault.make ?? fault.meanwhile) !== undefined) await untilSilent(fault);
      await fault.make?.();
      for (const [name, labels] of Object.entries(fault.alerts)) {
        await eventually(async () => {
          await fault.meanwhile?.();
          assert.equal((await firing(name, labels)).length, 1, `${name} does not fire`);
        });
        fired.add(`Rossoctl${name}`);
      }
      if (fault.mend === undefined) return;
      await fault.mend();
      await untilSilent(fault);
    },
    stop: prometheus.stop,
  };
}
