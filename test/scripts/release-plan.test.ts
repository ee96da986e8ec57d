import assert from 'node:assert/strict';
import test from 'node:test';
import { releaseProblems } from '../../scripts/release-plan.ts';

const good = { tag: 'v1.2.3', npmPackage: '@team/rossoctl', imageRegistry: 'ghcr.io/team', hasRegistryLogin: false };
const versions = { 'package.json': '1.2.3', 'release.ts': '1.2.3' };

test('a matching tag with both names set is released, and so is a pre-release to another registry', () => {
  assert.deepEqual(releaseProblems(good, versions), []);
  const other = {
    tag: 'v2.0.0-rc.1',
    npmPackage: 'agents',
    imageRegistry: 'r.example:5000/a/b',
    hasRegistryLogin: true,
  };
  assert.deepEqual(releaseProblems(other, { 'package.json': '2.0.0-rc.1' }), []);
});

const refused = [
  ['no package name', { npmPackage: '' }, /^The repository variable NPM_PACKAGE is not set\. Set it under Settings/],
  ['no registry', { imageRegistry: '' }, /^The repository variable IMAGE_REGISTRY is not set/],
  ['a name with capitals', { npmPackage: 'Rossoctl' }, /NPM_PACKAGE is "Rossoctl", which is not valid/],
  ['a registry with capitals', { imageRegistry: 'ghcr.io/Team' }, /IMAGE_REGISTRY is .* in lower case/],
  ['a registry as a URL', { imageRegistry: 'https://ghcr.io/team' }, /IMAGE_REGISTRY is .* not valid/],
  ['a path without a host', { imageRegistry: 'team/images' }, /IMAGE_REGISTRY is .* not valid/],
  ['a registry with a line end', { imageRegistry: 'ghcr.io/team\n' }, /is "ghcr\.io\/team\\n"/],
  ['another registry without a login', { imageRegistry: 'r.example/team' }, /needs a login.*REGISTRY_USERNAME/],
  ['a tag that is no version', { tag: 'v1.2' }, /is not of the form v1\.2\.3/],
  ['a tag with build metadata', { tag: 'v1.2.3+b' }, /is not of the form/],
] as const;
for (const [what, change, says] of refused) {
  test(`a release is refused with ${what}`, () => {
    const problems = releaseProblems({ ...good, ...change }, versions);
    assert.equal(problems.length, 1);
    assert.match(problems[0] ?? '', says);
  });
}

test('the file that states another version than the tag is named', () => {
  assert.deepEqual(releaseProblems(good, { ...versions, 'release.ts': '1.2.2' }), [
    'The tag is v1.2.3, but release.ts says 1.2.2. Commit the new version, and tag that commit.',
  ]);
});
