/** The manual shows the files of examples/recipes, which test/ecosystem/recipes runs. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { cli, runtimeYaml, stream } from '../runtime/cli/run-cli.ts';

const root = path.resolve(import.meta.dirname, '../..');
const folder = path.join(root, 'examples/recipes');
const read = (name: string) => readFileSync(path.join(folder, name), 'utf8');

test('the manual shows every recipe exactly as it is in its file', () => {
  const pages = ['docs/calling-for-a-user.md', 'docs/reference/recipes.md'];
  const manual = pages.map((page) => readFileSync(path.join(root, page), 'utf8')).join('\n');
  const blocks = manual.matchAll(/\]\((?:\.\.\/)+examples\/recipes\/([\w.-]+)\):\n\n```\w+\n([\s\S]*?)```/g);
  const shown = Object.fromEntries([...blocks].map(([, name = '', code]) => [name, code]));
  const files = Object.fromEntries(globSync('*.{py,ts,yaml}', { cwd: folder }).map((name) => [name, read(name)]));
  assert.deepEqual(shown, files);
});

test('the wiring gives the agents of team1 a route, and the tool its callers', async () => {
  const { code, out, err } = await cli(['explain', '-f', '-'], stream(read('wiring.yaml'), runtimeYaml));
  assert.equal(code, 0, err);
  assert.match(
    out,
    /tokenExchange\.routes = .*"notes\.tools\.svc".*"system:serviceaccount:tools:notes".*team1\/defaults/,
  );
  assert.match(out, /callers = .*"team1\/assistant".*AgentRuntime tools\/notes/);
});
