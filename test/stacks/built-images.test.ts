/** A stack that holds a platform and agents, and builds its own images. */

import assert from 'node:assert/strict';
import path from 'node:path';
import test from 'node:test';
import type { WantedImages } from '../../images/publish.ts';
import { buildApp } from '../../stacks/app.ts';
import { withBuiltImages } from '../../stacks/built-images.ts';
import { notesOf } from '../../stacks/notes.ts';
import { outputsOf } from '../../stacks/outputs.ts';
import { platformFacts } from '../../stacks/platform-facts.ts';
import { checkoutProject } from '../../stacks/project.ts';
import { settingsOf } from '../../stacks/settings.ts';
import { manifestsOf } from '../../stacks/tree.ts';

const images = { registry: 'registry.example/team' };
const hello = { build: 'stacks/template/hello' };
const pinned = (name: string) => `registry.example/team/${name}@sha256:${'b'.repeat(64)}`;

interface Sections {
  readonly platform?: object;
  readonly agents?: object;
}

function read({ platform, agents }: Sections) {
  const config = {
    ...(platform && { 'rossoctl:platform': { namespaces: [{ name: 'agents' }], ...platform } }),
    ...(agents && { 'rossoctl:agents': { namespace: 'agents', ...agents } }),
  };
  return settingsOf({ config }, 'Pulumi.dev.yaml', { environment: 'dev' });
}

async function built(sections: Sections, asked: WantedImages[] = []) {
  const settings = await withBuiltImages(read(sections), {
    platform: undefined,
    project: checkoutProject,
    build: (wanted) => {
      asked.push(wanted);
      return Promise.resolve({
        ...(wanted.platform && { operator: pinned('rossoctl'), sidecar: pinned('rossoctl-sidecar') }),
        programs: Object.fromEntries(Object.keys(wanted.programs).map((name) => [name, pinned(name)])),
      });
    },
  });
  const text = JSON.stringify(manifestsOf(buildApp(settings)));
  return { settings, asked, images: [...new Set(text.match(/[\w./-]+(@sha256:[0-9a-f]{64}|:own)/g))].sort() };
}

test('the platform and an agent with build are deployed by the digests that the builder returns', async () => {
  const agents = { agents: { hello, other: { image: 'other:own' } } };
  const made = await built({ platform: { images }, agents });
  const { dir } = checkoutProject();
  assert.deepEqual(made.asked, [
    { settings: images, platform: true, programs: { hello: path.join(dir, hello.build) }, projectDir: dir },
  ]);
  assert.deepEqual(made.images, ['other:own', pinned('hello'), pinned('rossoctl-sidecar'), pinned('rossoctl')]);
});

test('an image that the settings name wins, and a platform that names all of its images is not built', async () => {
  const operator = await built({ platform: { images, image: 'operator:own' } });
  assert.deepEqual(operator.images, ['operator:own', pinned('rossoctl-sidecar')]);
  const config = { images: { envoyProxy: 's:own', proxyInit: 's:own', sidecar: 's:own' } };
  const all = await built({ platform: { images, image: 'operator:own', config } });
  assert.deepEqual([all.asked, all.images], [[], ['operator:own', 's:own']]);
});

test('a team’s stack builds its tools with its own setting, and nothing of the platform', async () => {
  const made = await built({ agents: { platform: 'shared', images, tools: { hello } } });
  assert.deepEqual([made.asked[0]?.platform, made.images], [false, [pinned('hello')]]);
});

test('pushed images satisfy requireImageDigest', async () => {
  const made = await built({ platform: { images, requireImageDigest: true }, agents: { agents: { hello } } });
  assert.equal(made.images.length, 3);
});

const refused: readonly (readonly [what: string, sections: Sections, says: RegExp])[] = [
  [
    'build without a destination',
    { platform: { image: 'o:1' }, agents: { agents: { hello } } },
    /agents\.hello\.build: needs a place to send the image: set registry or load in images of rossoctl:platform/,
  ],
  [
    'build beside image',
    { platform: { images }, agents: { tools: { hello: { ...hello, image: 'a:1' } } } },
    /tools\.hello\.build: cannot be set together with image/,
  ],
  [
    'a program that does not exist',
    { platform: { images }, agents: { agents: { hello: { build: 'helo' } } } },
    /Pulumi\.dev\.yaml: config\.rossoctl:agents\.agents\.hello\.build: there is no file or folder helo in /,
  ],
  [
    'a second destination for the agents of the platform’s stack',
    { platform: { images }, agents: { images } },
    /rossoctl:agents\.images: is set, but this stack has rossoctl:platform too/,
  ],
  [
    'loaded images where digests are required',
    { platform: { images: { load: 'kind' }, requireImageDigest: true } },
    /images\.load: names images by tag/,
  ],
  [
    'a tag beside built images where digests are required',
    { platform: { images, requireImageDigest: true, config: { images: { proxyInit: 'p:1' } } } },
    /config\.images\.proxyInit: "p:1" is not pinned by digest/,
  ],
  ['a registry with a scheme', { platform: { images: { registry: 'https://r.example' } } }, /images\.registry: /],
  [
    'Keycloak by its tag where digests are required',
    { platform: { images, keycloak: true, requireImageDigest: true } },
    /keycloak\.image: .* is not pinned by digest/,
  ],
  [
    'a mistake that only the constructs find',
    { platform: { images }, agents: { agents: { hello: { ...hello, user: 0 } } } },
    /\[agents\/hello\] user: 0 is root/,
  ],
  [
    'agents in a namespace that their own platform does not watch',
    { platform: { images, mode: 'namespaced' }, agents: { namespace: 'other', agents: { hello } } },
    /namespace: other is not watched by the platform dev/,
  ],
];
for (const [what, sections, says] of refused) {
  test(`refused before anything is built: ${what}`, async () => {
    const asked: WantedImages[] = [];
    await assert.rejects(built(sections, asked), says);
    assert.deepEqual(asked, []);
  });
}

async function outputsAndNotes(sections: Sections) {
  const { settings } = await built(sections);
  assert.ok('platform' in settings);
  const app = buildApp(settings);
  const { platform, ...outputs } = outputsOf(app, platformFacts('dev', settings.platform), true);
  return { platform, outputs, ...notesOf(app, settings, undefined) };
}

test('the stack exports how to call each agent and tool, and where tokens come from', async () => {
  const identity = { url: 'https://login.example', realm: 'shop', clientAuth: 'service-account' };
  const { platform, outputs } = await outputsAndNotes({
    platform: { images, config: { identity } },
    agents: { agents: { hello }, tools: { notes: { image: 'n:1', port: 8000 } } },
  });
  assert.equal(platform?.environment, 'dev');
  assert.deepEqual(outputs, {
    issuer: 'https://login.example/realms/shop',
    tokenUrl: 'https://login.example/realms/shop/protocol/openid-connect/token',
    agents: { hello: { url: 'http://hello.agents.svc:8080', clientId: 'system:serviceaccount:agents:hello' } },
    tools: { notes: { url: 'http://notes.agents.svc:8000', clientId: 'system:serviceaccount:agents:notes' } },
  });
});

test('agents beside their platform get the warnings and notes of a team’s stack', async () => {
  const { warnings, notes } = await outputsAndNotes({
    platform: { images, keycloak: true },
    agents: { namespace: 'agent', agents: { hello: { ...hello, env: { API_KEY: 'abc123' } } } },
  });
  assert.match(
    warnings.join('\n'),
    /^config\.rossoctl:agents\.agents\.hello\.env\.API_KEY: looks like a credential[^\n]*$/,
  );
  assert.match(notes.join('\n'), /namespace agent must exist.*did you mean agents\?/);
});
