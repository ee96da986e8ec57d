/** Tests how proxy-init finds out whether the pod uses IPv6. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ipv6In } from '../../../../runtime/sidecar/capture/apply.ts';

const loopback = '00000000000000000000000000000001 01 80 10 80       lo\n';
const link = 'fe800000000000000042c0fffea80002 02 40 20 80     eth0\n';

test('the kernel’s address list is parsed', () => {
  assert.equal(ipv6In(undefined), 'off');
  assert.equal(ipv6In(''), 'unused');
  assert.equal(ipv6In(loopback), 'unused');
  assert.equal(ipv6In(loopback + link), 'on');
});
