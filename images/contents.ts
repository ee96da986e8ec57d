/**
 * Defines the files and the container configuration of each kind of image: the operator, the sidecar, and a user's Node
 * program. The layers that come from base images are defined in `bases/parts.ts`.
 */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ownPackage } from '../runtime/process/package-root.ts';
import type { BaseName } from './bases/official.ts';
import type { ImageEntry } from './format/layer.ts';
import type { Annotations, ImageConfig } from './format/oci.ts';
import type { OwnProgram, OwnProgramName } from './own-programs.ts';
import type { ProgramFiles } from './program-files.ts';
import { type Component, npmComponent } from './sbom.ts';

export interface Contents {
  /** The last part of the repository's name. */
  readonly name: string;
  /** The release of rossoctl, for its own images. */
  readonly version?: string;
  /** The base images other than Node that contribute a layer, lowest first. */
  readonly moreBases: readonly Exclude<BaseName, 'node'>[];
  readonly entries: readonly ImageEntry[];
  readonly config: ImageConfig;
  readonly components: readonly Component[];
}

interface Recipe extends Pick<Contents, 'name' | 'moreBases'> {
  readonly description: string;
  readonly nodeFlags: readonly string[];
  readonly user: number;
}

export const ownRecipes: Readonly<Record<OwnProgramName, Recipe>> = {
  operator: {
    name: 'rossoctl',
    description: 'The operator of rossoctl, which enrols and protects AI agents on Kubernetes',
    moreBases: [],
    // The heap gets 320 MiB of the default 512Mi limit and scales with it. A small young generation saves 30 MB under
    // load.
    nodeFlags: ['--max-semi-space-size=2', '--max-old-space-size-percentage=62.5'],
    user: 65_532,
  },
  sidecar: {
    name: 'rossoctl-sidecar',
    description: 'The containers that rossoctl injects beside an agent, with Envoy and iptables',
    moreBases: ['envoy', 'iptables'],
    nodeFlags: ['--max-semi-space-size=1', '--max-old-space-size-percentage=31.25'],
    user: 1337,
  },
};

const label = 'org.opencontainers.image';

export function ownContents(program: OwnProgramName, { file, packages }: OwnProgram): Contents {
  const { name, description, moreBases, nodeFlags, user } = ownRecipes[program];
  const { root, version } = ownPackage();
  const notices = packages.map((each) => `# ${each.name} ${each.version}\n\n${each.licenceText.trim()}\n`);
  // Git may have converted the line endings, which would change the image's digest.
  const licence = readFileSync(path.join(root, 'LICENSE'), 'utf8').replaceAll('\r\n', '\n');
  return {
    name,
    version,
    moreBases,
    entries: [
      { path: `app/${program}.mjs`, source: file },
      { path: 'usr/share/licenses/rossoctl/LICENSE', content: licence },
      { path: 'usr/share/licenses/rossoctl/THIRD-PARTY.md', content: notices.join('\n') },
      ...account('rossoctl', user),
    ],
    config: {
      Entrypoint: ['/usr/bin/node', ...nodeFlags, `/app/${program}.mjs`],
      // One malloc arena instead of one per thread saves 6 MiB.
      Env: ['NODE_ENV=production', 'PATH=/usr/sbin:/usr/bin', 'MALLOC_ARENA_MAX=1'],
      User: `${user}:${user}`,
      WorkingDir: '/app',
      Labels: { [`${label}.title`]: name, [`${label}.description`]: description, ...releaseLabels(root) },
    },
    components: packages.map(npmComponent),
  };
}

interface ReleaseManifest {
  readonly version: string;
  readonly license: string;
  readonly repository?: string | { readonly url: string };
  readonly gitHead?: string;
}

/** The labels for the source and the revision are set only if the release has written them into package.json. */
function releaseLabels(root: string): Annotations {
  const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as ReleaseManifest;
  const { version, license, repository, gitHead } = manifest;
  const source = (typeof repository === 'object' ? repository.url : repository)?.replaceAll(/^git\+|\.git$/g, '');
  return {
    [`${label}.version`]: version,
    [`${label}.licenses`]: license,
    ...(source === undefined ? {} : { [`${label}.source`]: source }),
    ...(gitHead === undefined ? {} : { [`${label}.revision`]: gitHead }),
  };
}

/**
 * A user's image does not mention the release of rossoctl, so an upgrade that keeps the version of Node does not change
 * it.
 */
export function programContents(name: string, { entries, program, packages }: ProgramFiles): Contents {
  const user = 1000;
  return {
    name,
    moreBases: [],
    entries: [...entries, ...account('node', user)],
    config: {
      Entrypoint: ['/usr/bin/node', program],
      Env: ['NODE_ENV=production', 'PATH=/usr/bin'],
      // `runAsNonRoot` requires a numeric user.
      User: `${user}:${user}`,
      WorkingDir: path.posix.dirname(program),
      Labels: { [`${label}.title`]: name },
    },
    components: packages.map(npmComponent),
  };
}

function account(name: string, id: number): readonly ImageEntry[] {
  return [
    { path: 'etc/passwd', content: `${name}:x:${id}:${id}::/app:/sbin/nologin\n` },
    { path: 'etc/group', content: `${name}:x:${id}:\n` },
  ];
}
