/** A team's program with a secret variable and a secret image, for a cluster without nodes. */

import { readFileSync } from 'node:fs';
import { secret } from '@pulumi/pulumi';
import { Agent, Platform } from '../../../pulumi/index.ts';

// Not from the stack's configuration, whose secrets the CLI hides by itself.
const key = secret(readFileSync('key.txt', 'utf8'));

export const { url } = new Agent('keyed', {
  platform: Platform.fromStack('rossoctl/dev'),
  namespace: 'team1',
  image: secret('hidden.test/agent:1'),
  env: { API_KEY: key },
  await: false,
});
