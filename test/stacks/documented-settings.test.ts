/** Checks that the environments which the guides show in full are accepted and can be synthesized. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { buildApp } from '../../stacks/app.ts';
import { parseSettings } from '../../stacks/settings.ts';
import { manifestsOf } from '../../stacks/tree.ts';

for (const page of ['production.md', 'several-installs.md']) {
  test(`the environments in docs/${page} synthesize`, () => {
    const text = readFileSync(path.resolve(import.meta.dirname, '../../docs', page), 'utf8');
    const files = [...text.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, yaml = '']) => yaml);
    assert.notDeepEqual(files, []);
    for (const file of files) {
      // An agent with `build` has an image only after `rossoctl image` has run.
      const withImages = file.replace('build: hello', 'image: registry.example/team/hello:1');
      const manifests = manifestsOf(buildApp(parseSettings(withImages, page, { environment: 'example' })));
      assert.ok(manifests.some(({ kind, metadata }) => kind === 'Deployment' && metadata.name === 'rossoctl-operator'));
    }
  });
}
