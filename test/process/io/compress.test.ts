/** Layers are compressed to fixed bytes, whether in this thread or in one of their own. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { gunzipSync } from 'node:zlib';
import { gzipSync } from 'fflate';
import { compress } from '../../../images/format/compress.ts';

test('a large layer, which gets a thread, is compressed exactly as a small one would be', async () => {
  const chunks = [Buffer.from('start'), Buffer.alloc(2 ** 23, 'some text that repeats, ')];
  const whole = Buffer.concat(chunks);
  const compressed = Buffer.from(await compress(chunks));
  assert.ok(gunzipSync(compressed).equals(whole));
  assert.ok(compressed.equals(gzipSync(whole, { level: 1, mem: 8, mtime: 0 })));
});
