/** A newcomer's first hour in a checkout of its own: the README's demo from nothing, then the Python example and the tutorial on the cluster that the demo leaves up. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, test } from 'node:test';
import type * as Leftovers from '../lab/leftovers.ts';
import { canRunNode } from '../lab/up.ts';
import { demoSuite } from './demo.suite.ts';
import { firstAgentSuite } from './first-agent.suite.ts';
import { ownCheckout } from './own-checkout.ts';
import { pythonSuite } from './python.suite.ts';

describe('a newcomer', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  const checkout = ownCheckout();
  const leftovers = async () =>
    ((await import(path.join(checkout, 'test/lab/leftovers.ts'))) as typeof Leftovers).leftovers('demo');

  describe('the demo', () => demoSuite(checkout));
  test('the cluster stays up', async () => assert.notDeepEqual(await leftovers(), []));
  describe('the Python example', () => pythonSuite(checkout));
  describe('the tutorials of the first agent and its tool', () => firstAgentSuite(checkout));
  test('nothing is left when the lab is taken down', async () => assert.deepEqual(await leftovers(), []));
});
