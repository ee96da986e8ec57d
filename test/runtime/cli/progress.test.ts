import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { terminalOn, withProgress } from '../../../runtime/cli/progress.ts';

function screen(t: TestContext, stderr: { readonly isTTY?: boolean; readonly columns?: number }, env = {}) {
  t.mock.timers.enable({ apis: ['setInterval', 'Date'] });
  const written: string[] = [];
  const write = (piece: string) => written.push(piece);
  const stdin = new PassThrough();
  const terminal = terminalOn({ stdin, stdout: { write }, stderr: { ...stderr, write }, env });
  const pass = (seconds: number) => Array.from({ length: seconds }, () => t.mock.timers.tick(1_000));
  return { written, stdin, terminal, pass, work: Promise.withResolvers<void>() };
}

for (const [where, stderr, env] of [
  ['a file', {}, {}],
  ['a dumb terminal', { isTTY: true }, { TERM: 'dumb' }],
] as const) {
  test(`in ${where} long work has a line after 2 s and then every 30 s, until it fails`, async (t) => {
    const { written, terminal, pass, work } = screen(t, stderr, env);
    const ended = withProgress(terminal, 'reading', work.promise);
    pass(61);
    work.reject(new Error('refused'));
    await assert.rejects(ended, /refused/);
    pass(60);
    assert.deepEqual(written, ['reading … 2 s\n', 'reading … 32 s\n']);
  });
}

test('on a terminal one line says how far, fits the width, and is erased before output and at the end', async (t) => {
  const { written, terminal, pass, work } = screen(t, { isTTY: true, columns: 20 });
  let doing = '1 of 3';
  const ended = withProgress(terminal, () => doing, work.promise);
  pass(2);
  terminal.out('found\n');
  doing = '2 of 3,\u001b[2J\nand much more';
  pass(1);
  work.resolve();
  await ended;
  const erase = '\r\u001b[K';
  assert.deepEqual(written, [`${erase}1 of 3 … 2 s`, erase, 'found\n', `${erase}2 of 3, and m … 3 s`, erase]);
});

test('short work writes nothing', async (t) => {
  const { written, terminal, pass, work } = screen(t, { isTTY: true });
  const ended = withProgress(terminal, 'reading', work.promise);
  pass(1);
  work.resolve();
  await ended;
  assert.deepEqual(written, []);
});

test('a wait for standard input is told in a line that erases nothing', async (t) => {
  const { written, stdin, terminal, pass } = screen(t, { isTTY: true });
  const read = text(terminal.stdin);
  pass(3);
  stdin.end('card');
  assert.equal(await read, 'card');
  pass(60);
  assert.deepEqual(written, ['waiting for standard input … 2 s\n']);
});
