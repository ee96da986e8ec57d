/** Which addresses are never asked, and how a failed request is named. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failureMessage } from '../../../runtime/polling/failure.ts';
import { isForbidden } from '../../../runtime/polling/fetch.ts';

const newPath = '/.well-known/agent-card.json';

const v4 = ['127.0.0.1', '127.9.9.9', '0.0.0.0', '169.254.169.254', '224.0.0.1', '255.255.255.255'];
const v6 = ['::1', '::', 'fe80::1', 'ff02::1', '::ffff:127.0.0.1', '::ffff:169.254.169.254', 'fd00:ec2::254'];
const names = ['localhost', 'weather.team1.svc', '', '127.0.0.1 ', '0177.0.0.1'];
test('loopback, link-local and multicast addresses and all names are forbidden', () => {
  assert.deepEqual(
    [...v4, ...v6, ...names].filter((address) => !isForbidden(address)),
    [],
  );
});

test('a failure names the polled pod and its port, not the Service’s, and stays short for any names', () => {
  const endpoint = { pod: 'roll-7d9f-x', revision: '7d9f', address: '10.244.0.14', port: 8081, host: 'roll.t4.svc:80' };
  const via = 'Service roll, port http 80';
  assert.equal(
    failureMessage({ ...endpoint, via }, newPath, 'answered 500'),
    `http://10.244.0.14:8081${newPath} (pod roll-7d9f-x, Service roll, port http 80) answered 500`,
  );
  assert.match(
    failureMessage({ ...endpoint, via, address: 'fd00::1' }, '', 'answered 500'),
    /^http:\/\/\[fd00::1\]:8081 \(pod /,
  );
  const long = failureMessage({ ...endpoint, pod: 'p'.repeat(253), via }, `/${'x'.repeat(9_000)}`, 'answered 500');
  assert.match(long, /^http:.*… \(pod p+…\) answered 500$/);
});
