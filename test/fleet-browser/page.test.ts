/** The fleet page in Chromium, through the server of `rossoctl dashboard` and the operator's routes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pageFiles } from '../../runtime/operator/page-files.ts';
import { condition } from '../runtime/diagnosis/objects.ts';
import { allowed, refusal, refused, traceId } from '../runtime/fleet/activity.ts';
import { eventually } from '../support/engine-bed.ts';
import {
  assertAccessible,
  context,
  focused,
  go,
  heading,
  open,
  page,
  rowNames,
  sample,
  sampleSentence,
  table,
  untilPolled,
} from './bed.ts';
import { madeUpFleet } from './made-up-fleet.ts';
import { manyAgents, refusedId, verifiedCard } from './sample-agents.ts';

test('the files that it loads when it opens take at most 30 KB, compressed', async () => {
  const { 'manual.json': _, ...loadedAtOnce } = await pageFiles();
  const bytes = Object.values(loadedAtOnce).reduce((sum, { gzip }) => sum + gzip.length, 0);
  assert.ok(bytes <= 30_000, `${bytes} bytes`);
});

test('each screen says what it is for, and is accessible in light and dark, wide and at 320 pixels', async (t) => {
  await open(t, sample());
  assert.equal(new URL(page.url()).search, '', 'the key has left the address');
  const screens = [
    ['#/', sampleSentence, /billing\/invoices.*CardNotVerified.*Error since 09:38.*What to do.*1 silent/s],
    [
      '#/agents/travel/planner',
      'planner',
      /CallsRefused.*calls to api\.flights\.example were refused.*Verified: its card is signed by.*Until 14:20.*travel\/weather.*support\/triage/s,
    ],
    ['#/agents/support/triage', 'triage', /triage-2.*no connection.*Since 09:00.*Silent.*triage-0/s],
    [
      '#/refusals',
      '2 kinds of refusal in the last five minutes',
      /api\.flights\.example.*no-route.*What to do.*Add a route, with.*audience/s,
    ],
    [`#/requests/${refusedId}`, 'Refused on its way out of travel/planner', /403 no-route.*What to do.*User.*alice/s],
    ['#/manual/docs%2Fsidecar.md/routes', 'Routes', /docs\/sidecar\.md.*tokenExchange:/s],
    ['#/requests/00000000', 'No refusal is known by this id', /rossoctl why 00000000/],
  ] as const;
  for (const [fragment, title, text] of screens) {
    await go(fragment);
    await heading(title).waitFor();
    assert.match(await page.locator('main').innerText(), text);
    await assertAccessible(fragment);
  }
});

test('failing calls need somebody, each target has one row with its figures, and the remedy links to the manual', async (t) => {
  await open(t, sample());
  const cells = async (name: string, row: string) =>
    (await table(name).getByRole('row', { name: row }).getByRole('cell').allInnerTexts()).join(' ');
  assert.match(await cells('Agents and tools', 'travel/planner'), /^Error Verified \d+ 99\.6% \d\.\ds 80\.3% 3 of 3$/);
  const needing = page.getByRole('listitem').filter({ hasText: 'CallsRefused' });
  await needing.getByRole('link', { name: 'travel/planner' }).click();
  await heading('planner').waitFor();
  assert.match(await cells('Outbound calls', 'travel/hotels'), /^99\.3% 61 \d+ms \d+ms \d+ms /);
  assert.deepEqual(await table('Outbound calls').locator('.refused').allInnerTexts(), ['0%']);
  assert.equal(
    await page.getByText('no-token', { exact: true }).isVisible(),
    false,
    'refusals that have stopped are folded away',
  );
  await page.locator('.remedy a').first().click();
  await page.getByText('From the manual').waitFor();
  await go('#/agents/travel/weather');
  await heading('weather').waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /AgentCard/, 'a tool has no card');
});

test('a card whose URL leads nowhere is marked, and nobody is told to sign it first', async (t) => {
  const conditions = [
    condition('Verified', 'False', 'NoSignature', 'The card has no signature.'),
    condition('Reachable', 'False', 'LocalAddress', 'Its URL leads each caller to itself.'),
  ];
  await open(t, madeUpFleet([{ key: 'a/b', card: { conditions, agent: { url: 'http://localhost:8080/' } } }], 1));
  await heading('1 agent or tool, 1 needs you').waitFor();
  await go('#/agents/a/b');
  await heading(/^b$/).waitFor();
  assert.match(
    await page.locator('main').innerText(),
    /LocalAddress.*leads each caller to itself.*localhost:8080\/ .*no caller can reach/s,
  );
  assert.equal(await page.getByRole('listitem').filter({ hasText: 'Not verified' }).locator('.remedy').count(), 0);
});

test('the search box takes an id as people paste it, and says when a text can be none', async (t) => {
  await open(t, sample());
  const box = page.getByLabel('Request or trace id');
  for (const pasted of [`x-request-id: ${refusedId}`, refusedId.slice(0, 13).toUpperCase(), traceId.slice(1)]) {
    await go('#/');
    await heading(sampleSentence).waitFor();
    await box.fill(pasted);
    await box.press('Enter');
    await heading('Refused on its way out of travel/planner').waitFor();
  }
  await box.fill('what went wrong');
  await box.press('Enter');
  assert.match(await page.evaluate<string>('document.querySelector("form input").validationMessage'), /no spaces/);
});

test('without agents it shows the manifest of a first one', async (t) => {
  await open(t, madeUpFleet([], 0));
  assert.match(await page.locator('main').innerText(), /^No agents or tools yet.*kind: AgentRuntime/s);
  await assertAccessible('empty');
});

test('an agent that is only waiting, as in every rollout, is not said to need anybody', async (t) => {
  const conditions = [condition('PodsReady', 'Unknown', 'PodsStarting', 'Pods are being started.')];
  await open(t, madeUpFleet([{ key: 'a/b', conditions }, { key: 'a/c' }], 1));
  const headings = await page.locator('h1, h2').allTextContents();
  assert.deepEqual(headings, ['2 agents and tools, 1 is waiting', 'Waiting', 'Agents and tools']);
});

test('the keyboard leads from the fleet to an agent, back, and to a request; the focus follows', async (t) => {
  await open(t, sample());
  const press = async (...keys: readonly string[]) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const untilFocused = (text: string) => eventually(async () => assert.equal(await focused().textContent(), text));
  await press('Tab', 'Enter');
  await untilFocused(sampleSentence);
  const linksAbove = await page.locator('main .items a').count();
  await press(...Array.from({ length: linksAbove + 1 }, () => 'Tab'));
  await page.keyboard.type('TRAVEL agent');
  await eventually(async () => assert.equal(await rowNames(), 'travel/planner travel/hotels'));
  await press('Tab', 'Enter');
  await untilFocused('planner');
  assert.equal(await page.title(), 'planner · rossoctl');
  await page.goBack();
  await untilFocused(sampleSentence);
  assert.equal(await rowNames(), 'travel/planner travel/hotels', 'the filter is kept');

  await page.getByLabel('Namespace').focus();
  await press('ArrowDown');
  await heading('2 agents and tools, 1 needs you').waitFor();
  await press('Tab');
  await page.keyboard.type(` ${traceId.slice(0, 8)}\n`);
  await untilFocused('Refused on its way out of travel/planner');
  await press('Tab');
  assert.equal(await focused().getAttribute('href'), `https://traces.example/trace/${traceId}`);
});

test("the switch overrides the system's colours, also after a reload", async (t) => {
  await open(t, sample());
  const ground = () => page.evaluate('getComputedStyle(document.documentElement).backgroundColor');
  const light = await ground();
  await page.getByRole('button', { name: 'Dark colours', pressed: false }).click();
  await page.getByRole('button', { name: 'Dark colours', pressed: true }).waitFor();
  await page.reload();
  await heading(sampleSentence).waitFor();
  assert.notEqual(await ground(), light);
  await page.getByRole('button', { name: 'Dark colours' }).click();
  await eventually(async () => assert.equal(await ground(), light));
});

test('what cards and callers say stays text, however long it is', async (t) => {
  const html = `<img src=x onerror=alert(1)><h1>${'w'.repeat(150)}</h1>`;
  const report = () => ({
    calls: [allowed(html, 1, 'outbound'), refused(html, 1)],
    tools: [{ name: html, decision: 'allow' as const, count: 1 }],
    refusals: [refusal(refusedId, { description: html, user: html, caller: html })],
    degraded: [html],
  });
  await open(t, madeUpFleet([{ key: 'a/b', card: verifiedCard('a/b', html, html), report }], 1));
  await page.setViewportSize({ width: 320, height: 800 });
  for (const [fragment, title, times] of [
    ['#/agents/a/b', /^b$/, 8],
    [`#/requests/${refusedId}`, /^Refused/, 3],
  ] as const) {
    await go(fragment);
    await heading(title).waitFor();
    assert.equal((await page.locator('main').innerText()).split(html).length - 1, times);
    assert.deepEqual([await page.locator('main img').count(), await page.locator('h1').count()], [0, 1]);
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 320);
  }
});

test('an open page keeps what it knew while there is no holder, and says when another has taken over', async (t) => {
  const fleet = sample();
  const dashboard = await open(t, fleet);
  const rate = table('Agents and tools').getByRole('row', { name: 'travel/hotels' }).getByRole('cell').nth(2);
  assert.match(await rate.innerText(), /^\d+$/);
  fleet.loseHolder();
  await untilPolled(page.getByText(/Showing data from .* No replica of the operator holds the Lease/));
  assert.match(await rate.innerText(), /^\d+$/);
  fleet.electHolder();
  await untilPolled(page.getByRole('status').getByText('changed its leader at 10:00'));
  assert.equal(await rate.innerText(), '–');
  assert.equal(await page.getByText('Showing data from').count(), 0);
  await dashboard.close();
  await untilPolled(page.getByText('rossoctl dashboard does not answer'));
  await go('#/refusals');
  await heading('The dashboard does not answer').waitFor();
});

test('it does not ask while its tab is hidden or it is paused', async (t) => {
  await open(t, sample());
  await page.evaluate('{ const own = fetch; window.asked = 0; window.fetch = (...args) => (asked++, own(...args)); }');
  const askedInAMinute = async () => {
    // Lets the page see what has changed.
    await context.clock.runFor(1_000);
    await page.evaluate('asked = 0');
    await context.clock.runFor(60_000);
    return page.evaluate<number>('asked');
  };
  const hide = (value: boolean) =>
    page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'))`);
  const untilAsking = () => eventually(async () => assert.ok((await askedInAMinute()) > 0));
  await untilAsking();
  await hide(true);
  assert.equal(await askedInAMinute(), 0);
  await hide(false);
  await untilAsking();
  await page.getByRole('button', { name: 'Pause updates' }).click();
  await page.getByText('Updates are paused').waitFor();
  assert.equal(await askedInAMinute(), 0);
});

test('a team sees its own namespace alone, and is told which permission details need', async (t) => {
  await open(t, sample(), { account: 'travel', home: 'travel', sees: ['travel'], details: [] });
  assert.equal(await rowNames(), 'travel/planner travel/hotels travel/weather');
  await page.getByText('Namespace travel').waitFor();
  await go('#/agents/travel/planner');
  await table('Inbound calls').getByText('spiffe://cluster.local/ns/support/sa/triage').waitFor();
  assert.equal(await table('Inbound calls').getByRole('link').count(), 0);
  assert.match(await page.locator('main').innerText(), /need the permission get agentruntimes\/activity/);
  await go('#/agents/support/triage');
  await heading('You may not see this').waitFor();
});

test('of 2,000 agents it draws a hundred, filters all, and shows more on request', async (t) => {
  await open(t, madeUpFleet(manyAgents(2_000), 1));
  const rows = page.locator('tbody tr');
  assert.deepEqual(
    [await page.locator('h1').innerText(), await rows.count()],
    ['2,000 agents and tools, 20 need you', 100],
  );
  await page.locator('.more button').press('Enter');
  await rows.nth(100).and(focused()).waitFor();
  assert.equal(await rows.count(), 200);
  await page.locator('input[type=search]').fill('agent-1999');
  await eventually(async () => assert.equal(await rowNames(), 'team-99/agent-1999'));
});
