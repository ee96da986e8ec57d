/** From a token to a viewer: which rights are asked about, how long a verdict lasts, and how many reviews strangers can cause. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createAccess } from '../../../runtime/fleet/access/access.ts';
import { fakeClock } from '../../support/fake-clock.ts';

/** A token is `NAMESPACE:ACCOUNT`; a grant is `RIGHT NAMESPACE`, or `RIGHT *`. */
function accessWith(grants: string[], watched: readonly string[] = []) {
  const clock = fakeClock();
  const reviewed: string[] = [];
  const access = createAccess({
    clock,
    operatorNamespace: 'system',
    watched,
    reviews: {
      userOf: (token) => {
        reviewed.push(token);
        if (token === 'outage') return Promise.reject(new Error('no verdict'));
        return Promise.resolve(token.includes(':') ? { username: `system:serviceaccount:${token}` } : undefined);
      },
      may: (_, right, namespace = '*') => Promise.resolve(grants.includes(`${right} ${namespace}`)),
    },
  });
  const ask = async (token: string | undefined, address = 'proxy') => {
    const viewer = await access(token, address);
    return 'error' in viewer ? viewer.error : [viewer.sees, viewer.details];
  };
  return { ask, clock, reviewed };
}

const rows: readonly (readonly [string, string, string[], readonly string[], unknown])[] = [
  ['rights in all namespaces show all', 'a:x', ['sees *', 'details *'], [], ['all', 'all']],
  [
    'a team sees its own namespace, whatever else it may read',
    'a:x',
    ['sees a', 'sees b', 'details a'],
    [],
    [['a'], ['a']],
  ],
  ['counts everywhere, details at home', 'a:x', ['sees *', 'details a'], [], ['all', ['a']]],
  ['details alone show nothing', 'a:x', ['details *'], [], 'forbidden'],
  [
    'the platform’s account is asked about each watched namespace',
    'system:x',
    ['sees a', 'sees c'],
    ['a', 'b'],
    [['a'], []],
  ],
  ['a team of a namespace that is not watched sees nothing', 'c:x', ['sees c'], ['a'], 'forbidden'],
  ['a token that the API server refuses is no viewer', 'junk', ['sees *'], [], 'token'],
];

for (const [name, token, grants, watched, wanted] of rows) {
  test(name, async () => assert.deepEqual(await accessWith(grants, watched).ask(token), wanted));
}

test('one review serves for a minute, and then a right that was taken away is gone', async () => {
  const grants = ['sees a'];
  const { ask, clock, reviewed } = accessWith(grants);
  await Promise.all([ask('a:x'), ask('a:x'), ask(undefined)]);
  grants.pop();
  await clock.advance(59_999);
  assert.deepEqual([await ask('a:x'), reviewed], [[['a'], []], ['a:x']]);
  await clock.advance(1);
  assert.equal(await ask('a:x'), 'forbidden');
});

test('a review without a verdict lets nobody in, and is not remembered', async () => {
  const { ask, reviewed } = accessWith(['sees *']);
  await assert.rejects(ask('outage'));
  await assert.rejects(ask('outage'));
  assert.equal(reviewed.length, 2);
});

test('unknown tokens cause a bounded number of reviews, and close no page that is open', async () => {
  const { ask, clock, reviewed } = accessWith(['sees *']);
  const flood = (address: string) =>
    Promise.all(Array.from({ length: 50 }, (_, at) => ask(`${address}-${at}`, address)));
  await ask('a:open');
  await clock.advance(60_000);
  assert.equal((await flood('pod')).filter((answer) => answer === 'busy').length, 20);
  assert.deepEqual(await ask('a:new'), ['all', []]);
  for (let pod = 0; pod < 10; pod += 1) await flood(`pod${pod}`);
  assert.equal(reviewed.length, 1 + 200);
  assert.deepEqual([await ask('a:open'), await ask('a:later')], [['all', []], 'busy']);
  await clock.advance(10_000);
  assert.deepEqual(await ask('a:later'), ['all', []]);
});
