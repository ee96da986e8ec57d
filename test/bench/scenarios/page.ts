/** The fleet page in Chromium: its size, and how soon it shows 2,000 agents. */

import { pageFiles } from '../../../runtime/operator/page-files.ts';
import { startChromium } from '../../fleet-browser/chromium.ts';
import { type MadeUpFleet, madeUpFleet } from '../../fleet-browser/made-up-fleet.ts';
import { manyAgents } from '../../fleet-browser/sample-agents.ts';
import type { Finding } from '../figures.ts';
import { percentile } from '../statistics.ts';
import type { World } from '../world.ts';

const rounds = 5;

/** Runs in the page before its own script. A task that is queued in an animation frame runs after that frame is drawn. */
const stopwatch = `
  window.drawn = () => new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(performance.now()))));
  window.shown = new Promise((done) =>
    new MutationObserver(() => document.querySelector('tbody') && done(drawn())).observe(document, { childList: true, subtree: true }));`;

const measurement = `shown.then(async (sentence) => {
  const table = sentence - performance.getEntriesByName(location.origin + '/api/v1/agents')[0].responseEnd;
  const input = document.querySelector('input[type=search]');
  const typed = performance.now();
  input.value = 'agent-1';
  input.dispatchEvent(new Event('input'));
  return { sentence, table, filter: (await drawn()) - typed };
})`;

type Times = Readonly<Record<'sentence' | 'table' | 'filter' | 'cpu', number>>;

export async function measurePage(world: World): Promise<Finding> {
  const count = world.size(2_000);
  world.say(`page: ${count} agents`);
  const fleet = madeUpFleet(manyAgents(count), 6);
  const { 'manual.json': _, ...loadedAtOnce } = await pageFiles();
  const bytes = Object.values(loadedAtOnce).reduce((sum, { gzip }) => sum + gzip.length, 0);
  const times = await measureLoads(fleet);
  const median = (part: keyof Times) => ({
    value: percentile(
      times.map((each) => each[part]),
      0.5,
    ),
    unit: 'ms',
  });
  return {
    title: `page: ${count} agents in a browser`,
    how: `The operator's routes run in the benchmark process and serve generated agents, 20 per namespace with two pods each. Headless Chromium loads the page from the rossoctl dashboard server, with an empty cache and no GPU. The requests do not pass through an API server, and the pauses that the operator takes while it builds a view are skipped. Each time is the median of ${rounds} page loads.`,
    figures: [
      { what: 'all files of the page, compressed', value: bytes / 1000, unit: 'KB', goal: { atMost: 30 } },
      { what: 'from opening the page to its first sentence', ...median('sentence'), goal: { atMost: 1_000 } },
      {
        what: '… of that, from the answer to the table',
        ...median('table'),
        goal: { atMost: 200 },
        note: 'the page draws only the first 100 rows',
      },
      { what: 'from a key in the filter to the new table', ...median('filter') },
      { what: "CPU of the page's thread for all of it", ...median('cpu') },
    ],
  };
}

async function measureLoads(fleet: MadeUpFleet): Promise<readonly Times[]> {
  const [browser, dashboard] = await Promise.all([startChromium(), fleet.serve()]);
  const times: Times[] = [];
  try {
    while (times.length < rounds) {
      const page = await browser.newPage();
      await page.addInitScript(stopwatch);
      const devTools = await page.context().newCDPSession(page);
      await devTools.send('Performance.enable', { timeDomain: 'threadTicks' });
      await page.goto(dashboard.url);
      const measured = await page.evaluate<Omit<Times, 'cpu'>>(measurement);
      const { metrics } = await devTools.send('Performance.getMetrics');
      times.push({
        ...measured,
        cpu: 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN),
      });
      await page.close();
    }
  } finally {
    await Promise.all([browser.close(), dashboard.close()]);
  }
  return times;
}
