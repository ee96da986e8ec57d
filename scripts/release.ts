/** The first step of the release workflow: checks the tag and the repository's settings, then packs the package under its published name. */

import path from 'node:path';
import { release } from '../runtime/api/release.ts';
import { ownPackage } from '../runtime/process/package-root.ts';
import { parseCommandLine } from './command-line.ts';
import { makePackage } from './package.ts';
import { releaseProblems } from './release-plan.ts';

const usage = `usage: node scripts/release.ts [--out DIR]

It publishes nothing. It reads GITHUB_REF_NAME, GITHUB_SERVER_URL, GITHUB_REPOSITORY, GITHUB_SHA,
NPM_PACKAGE, IMAGE_REGISTRY and HAS_REGISTRY_LOGIN.

  --out DIR   where to write the tarball (default dist/release)
`;

const { out } = parseCommandLine(usage, { out: { type: 'string', default: 'dist/release' } });
const variable = (name: string): string => process.env[name] ?? '';

const problems = releaseProblems(
  {
    tag: variable('GITHUB_REF_NAME'),
    npmPackage: variable('NPM_PACKAGE'),
    imageRegistry: variable('IMAGE_REGISTRY'),
    hasRegistryLogin: variable('HAS_REGISTRY_LOGIN') === 'true',
  },
  { 'package.json': ownPackage().version, 'runtime/api/release.ts': release },
);

if (problems.length > 0) {
  // GitHub shows lines of this form in the summary of the run.
  for (const problem of problems) process.stdout.write(`::error::${problem}\n`);
  process.exitCode = 1;
} else {
  // npm accepts a provenance statement only if the manifest names the repository that it comes from.
  // The image builder also copies the repository and the commit into the images' labels.
  const url = `git+${variable('GITHUB_SERVER_URL')}/${variable('GITHUB_REPOSITORY')}.git`;
  const published = {
    name: variable('NPM_PACKAGE'),
    repository: { type: 'git', url },
    gitHead: variable('GITHUB_SHA'),
  };
  const { tarball } = await makePackage(path.resolve(out), published);
  process.stdout.write(`${tarball}\n`);
}
