import assert from 'node:assert/strict';
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { type LiveFileOptions, openLiveFile } from '../../../runtime/process/live-file.ts';
import { telemetry, tempDir, until } from '../../runtime/process/fixtures.ts';

/** A directory as the kubelet mounts a ConfigMap: files are links through `..data`, which is swapped as a whole. */
async function mounted(t: TestContext) {
  const directory = tempDir(t);
  let version = 0;
  const swap = async (text: string | Uint8Array | undefined): Promise<void> => {
    const old = join(directory, `..v${version}`);
    version += 1;
    await mkdir(join(directory, `..v${version}`));
    if (text !== undefined) await writeFile(join(directory, `..v${version}`, 'config.yaml'), text);
    await symlink(`..v${version}`, join(directory, '..data_tmp'));
    await rename(join(directory, '..data_tmp'), join(directory, '..data'));
    await rm(old, { recursive: true, force: true });
  };
  await symlink('..data/config.yaml', join(directory, 'config.yaml'));
  return { directory, path: join(directory, 'config.yaml'), swap };
}

function parse(text: string): { readonly size: number } {
  const value: unknown = JSON.parse(text);
  if (typeof value !== 'object' || value === null || !('size' in value) || typeof value.size !== 'number') {
    throw new Error('size: must be a number');
  }
  return { size: value.size };
}

async function opened(t: TestContext, path: string, options: Partial<LiveFileOptions<{ readonly size: number }>> = {}) {
  const { log, lines, metrics } = telemetry();
  const file = await openLiveFile({ path, empty: { size: 0 }, parse, log, metrics, debounceMs: 20, ...options });
  t.after(() => file.stop());
  return { file, metrics, lines };
}

test('a swapped link is followed, listeners are called once for each change', async (t) => {
  const { path, swap } = await mounted(t);
  await swap('{"size": 1}');
  const { file } = await opened(t, path);
  const seen: number[] = [];
  const stop = file.subscribe(({ size }) => seen.push(size));
  assert.equal(file.current.size, 1);
  for (const size of [2, 3, 4]) {
    await swap(JSON.stringify({ size }));
    await until(() => file.current.size === size);
  }
  stop();
  await swap('{"size": 5}');
  await until(() => file.current.size === 5);
  assert.deepEqual(seen, [2, 3, 4]);
});

describe('a bad reload keeps the last good value', () => {
  const bad: readonly (readonly [string, string | Uint8Array, RegExp])[] = [
    ['cannot be parsed', '{', /JSON/],
    ['is not valid', '{"size": "big"}', /size: must be a number/],
    ['is empty', '', /JSON/],
    ['is larger than 1 MiB', `{"size": 7, "x": "${'x'.repeat(1024 * 1024)}"}`, /larger than 1048576 bytes/],
    ['is not UTF-8', new Uint8Array([0x22, 0xff, 0xfe, 0x22]), /encoded data was not valid/],
  ];
  for (const [name, text, reason] of bad) {
    test(name, async (t) => {
      const { path, swap } = await mounted(t);
      await swap('{"size": 1}');
      const { file, metrics } = await opened(t, path);
      await swap(text);
      await until(() => file.problem !== undefined);
      assert.match(file.problem ?? '', reason);
      assert.equal(file.current.size, 1);
      assert.match(await metrics.text(), /rossoctl_config_reload_errors_total\{file="[^"]+config.yaml"\} 1/);
      assert.match(await metrics.text(), /rossoctl_config_last_reload_success\{file="[^"]+config.yaml"\} 0/);
      await swap('{"size": 1}');
      await until(() => file.problem === undefined);
      assert.match(await metrics.text(), /rossoctl_config_last_reload_success\{[^}]+\} 1/);
    });
  }
});

test('a refusal is logged and counted once, however often the file is read', async (t) => {
  const { path, swap } = await mounted(t);
  const counted = t.mock.fn(parse);
  const { lines, metrics } = await opened(t, path, { pollMs: 20, parse: counted });
  await swap('{');
  await until(() => counted.mock.callCount() >= 3);
  assert.equal(lines.filter((line) => line.includes('refused')).length, 1);
  assert.match(await metrics.text(), /reload_errors_total\{[^}]+\} 1\n/);
});

test('a missing file is the empty value, before its creation and after its deletion; its directory may appear later', async (t) => {
  const { path, swap, directory } = await mounted(t);
  const { file } = await opened(t, path);
  assert.equal(file.current.size, 0);
  await swap('{"size": 3}');
  await until(() => file.current.size === 3);
  await swap(undefined);
  await until(() => file.current.size === 0);
  const later = await opened(t, join(directory, 'later', 'config.yaml'), { pollMs: 30 });
  await mkdir(join(directory, 'later'));
  await writeFile(join(directory, 'later', 'config.yaml'), '{"size": 9}');
  await until(() => later.file.current.size === 9);
});

test('a file that is bad from the start is refused, and a directory in its place too', async (t) => {
  const { path, swap, directory } = await mounted(t);
  await swap('{');
  await assert.rejects(opened(t, path), { code: 'LIVE_FILE_INVALID' });
  await assert.rejects(opened(t, directory), (error: Error & { code?: string }) =>
    /EISDIR|LIVE_FILE/.test(error.code ?? ''),
  );
});

test('a listener that throws does not block the others', async (t) => {
  const { path, swap } = await mounted(t);
  await swap('{"size": 1}');
  const { file, lines } = await opened(t, path);
  let heard = 0;
  file.subscribe(() => {
    throw new Error('deaf');
  });
  file.subscribe(({ size }) => {
    heard = size;
  });
  await swap('{"size": 2}');
  await until(() => heard === 2);
  assert.equal(file.problem, undefined);
  assert.match(lines.join(''), /a listener to a configuration file failed/);
});

test('a change without an inotify event is found by polling', async (t) => {
  const { path, swap } = await mounted(t);
  await swap('{"size": 1}');
  const { file } = await opened(t, path, { pollMs: 60, debounceMs: 1_000_000 });
  await swap('{"size": 2}');
  await until(() => file.current.size === 2);
});
