/** What the components of `rossoctl/pulumi` refuse, and when. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { type Output, output, secret } from '@pulumi/pulumi';
import { Agent, type AgentArgs, Platform, Tool } from '../../pulumi/index.ts';
import { settled } from '../../stacks/settled.ts';
import { digest, image, notYet, onDev, quiet, start } from './pulumi-mocks.ts';

const atOnce: readonly (readonly [what: string, make: () => unknown, says: RegExp])[] = [
  ['an invalid prop', () => new Agent('a', { ...onDev(), port: 0 }), /^Agent a: \[team1\/a\] port: 0 is not allowed/],
  [
    'a mistyped prop',
    () => new Tool('a', { ...onDev(), replica: 1 } as AgentArgs),
    /^Tool a: .* did you mean replicas\?/,
  ],
  [
    'no platform',
    () => new Agent('a', { image, namespace: 'n' } as AgentArgs),
    /^Agent a: platform: must be a Platform/,
  ],
  [
    'no namespace',
    () => new Agent('a', { ...onDev(), namespace: undefined as never }),
    /^Agent a: namespace: is missing/,
  ],
  [
    'a timeout as an Output',
    () => new Agent('a', { ...onDev(), timeout: output('1m') as never }),
    /timeout: is an Output/,
  ],
  [
    'a variable twice',
    () => new Agent('a', { ...onDev(), env: { K: 'a' }, secretEnv: { K: 'b' } }),
    /secretEnv\.K: is also in env/,
  ],
  [
    'a platform without images',
    () => new Platform('p', {}),
    /^Platform p: images: is missing; set images: \{ registry/,
  ],
  [
    'a tag where digests are required',
    () => new Platform('p', { image, requireImageDigest: true }),
    /^Platform p: image: .* not pinned/,
  ],
  ['a stack’s name as an Output', () => Platform.fromStack(output('dev') as never), /not an Output/],
];
for (const [what, make, says] of atOnce) {
  test(`refused at once: ${what}`, async (t) => {
    const run = await start(t);
    assert.throws(make, { message: says });
    assert.deepEqual(run.all(), []);
  });
}

/** What the program's process would report as unhandled. The test runner's own handler is set aside meanwhile. */
async function failureOf(make: () => Output<unknown>): Promise<readonly string[]> {
  const runners = process.listeners('unhandledRejection');
  const errors = new Set<Error>();
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', (error: Error) => errors.add(error));
  try {
    await assert.rejects(settled(make()));
    await quiet();
    await new Promise(setImmediate);
    return [...errors].map(({ stack }) => stack ?? '');
  } finally {
    process.removeAllListeners('unhandledRejection');
    for (const runner of runners) process.on('unhandledRejection', runner);
  }
}

const strict = () => Platform.fromStack('platform/strict');
const later: readonly (readonly [what: string, args: () => Partial<AgentArgs>, says: RegExp])[] = [
  [
    'a value that turns out invalid',
    () => ({ image: output('two words') }),
    /\[team1\/a\] image: "two words" is not allowed/,
  ],
  ['a mistake beside an unknown value', () => ({ image: notYet(), port: 0 }), /port: 0 is not allowed/],
  [
    'an unknown namespace',
    () => ({ namespace: notYet() }),
    /namespace: is an Output whose value a preview does not know/,
  ],
  ['an unknown name', () => ({ name: notYet() }), /name: is an Output whose value/],
  ['an unknown count', () => ({ replicas: notYet<number>() }), /replicas: is an Output whose value/],
  ['an unknown set of variables', () => ({ env: notYet<Record<string, string>>() }), /env: is an Output whose value/],
  ['an unknown set of secrets', () => ({ secretEnv: notYet<Record<string, string>>() }), /secretEnv: .*Output/],
  ['a secret namespace', () => ({ namespace: secret('team1') }), /namespace: is a secret Output, .* pulumi\.unsecret/],
  [
    'an invalid secret',
    () => ({ image: secret('hunter2 x') }),
    /image: the value of this secret Output is not valid here/,
  ],
  [
    'a secret number',
    () => ({ env: { K: secret(1234) as never } }),
    / env\.K: the value of this secret Output is not valid/,
  ],
  ['a secret argument', () => ({ args: ['--key', secret('hunter2')] }), /args\[1\]: is a secret Output, .* secretEnv/],
  [
    'an unwatched namespace',
    () => ({ platform: strict(), namespace: 'team2', image: digest }),
    /namespace: team2 is not watched/,
  ],
  ['a tag where digests are required', () => ({ platform: strict() }), /image: .* is not pinned by digest/],
];
for (const [what, args, says] of later) {
  test(`refused with one message when the inputs are in: ${what}`, async (t) => {
    const run = await start(t, { preview: true });
    const [message = '', ...others] = await failureOf(() => new Agent('a', { ...onDev(), ...args() }).url);
    assert.match(message, says);
    assert.match(message, /^Agent a: /);
    assert.doesNotMatch(message, /hunter2|1234|standin|\n +at /);
    assert.deepEqual([others, run.objects()], [[], []]);
  });
}
