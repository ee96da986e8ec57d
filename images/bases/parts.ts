/** Selects the files to copy from each base image into a layer, and checks that they are the expected versions. */

import { posix } from 'node:path';
import type { ImageEntry } from '../format/layer.ts';
import { digestOf, hexOf } from '../format/oci.ts';
import type { Component } from '../sbom.ts';
import { debianPackages, packageOfLibrary } from './debian.ts';
import { Libraries, libraryFolder, type Provided, unsuitable } from './libraries.ts';
import { type BaseName, envoyChecksums, envoyVersion, nodeVersion } from './official.ts';
import type { PulledImage } from './pull.ts';

/** The content of one layer. */
export interface Part {
  readonly entries: readonly ImageEntry[];
  readonly components: readonly Component[];
  /** The libraries that higher layers can use. */
  readonly provided: Provided;
}

/** `below` holds the libraries of Node's layer, which is the lowest of every image. Throws `ImageError` for an unsuitable base. */
export const parts: Readonly<Record<BaseName, (image: PulledImage, below?: Provided) => Part>> = {
  node: nodePart,
  envoy: envoyPart,
  iptables: iptablesPart,
};

function nodePart(image: PulledImage): Part {
  if (!image.env.includes(`NODE_VERSION=${nodeVersion}`))
    throw unsuitable(image, `its NODE_VERSION is not ${nodeVersion}`);
  const libraries = new Libraries(image);
  const node = libraries.program('usr/local/bin/node');
  // Envoy and native add-ons need parts of glibc that Node does not, and all parts must come from one build.
  for (const name of ['librt.so.1', 'libresolv.so.2', 'libutil.so.1']) libraries.add(name, 'a complete glibc');
  const copy = (from: string, to = from): readonly ImageEntry[] => {
    const content = image.files.read(from);
    return content === undefined ? [] : [{ path: to, content }];
  };
  const licences = 'usr/share/common-licenses';
  const entries = [
    { path: 'usr/bin/node', mode: 0o755, content: node },
    { path: 'tmp', mode: 0o1777 },
    ...copy('usr/local/LICENSE', 'usr/share/licenses/node/LICENSE'),
    ...copy('etc/os-release'),
    ...copy('etc/debian_version'),
    ...image.files.list(licences).flatMap((name) => copy(`${licences}/${name}`)),
  ];
  return withLibraries(image, libraries, { entries, components: [program('node', nodeVersion, 'MIT', node)] });
}

const envoyNotice = `Envoy ${envoyVersion} is licensed under the Apache License, Version 2.0: see /usr/share/common-licenses/Apache-2.0.
Its source, its NOTICE file and the list of its dependencies are at https://github.com/envoyproxy/envoy/tree/v${envoyVersion}.
`;

function envoyPart(image: PulledImage, below?: Provided): Part {
  const libraries = new Libraries(image, below);
  const envoy = libraries.program('usr/local/bin/envoy');
  const component = program('envoy', envoyVersion, 'Apache-2.0', envoy);
  const expected = envoyChecksums[image.architecture];
  if (component.sha256 !== expected) {
    throw unsuitable(
      image,
      `its Envoy has the SHA-256 sum ${component.sha256}, but release ${envoyVersion} has ${expected}`,
    );
  }
  const entries = [
    { path: 'usr/bin/envoy', mode: 0o755, content: envoy },
    { path: 'usr/share/licenses/envoy/README', content: envoyNotice },
  ];
  return withLibraries(image, libraries, { entries, components: [component] });
}

/** The extensions that the rules in `runtime/sidecar/capture/` use. A test compares the two. */
export const neededExtensions = [
  ...[
    'standard',
    'tcp',
    'udp',
    'mark',
    'owner',
    'conntrack',
    'connmark',
    'recent',
    'MARK',
    'CONNMARK',
    'DNAT',
    'REDIRECT',
  ].map((name) => `libxt_${name}.so`),
  'libipt_REJECT.so',
  'libip6t_REJECT.so',
];

/** Returns the links by which the sidecar runs a back end's multi-call binary, such as `iptables-nft-restore`. */
export function iptablesLinks(backend: 'nft' | 'legacy'): readonly ImageEntry[] {
  return ['iptables', 'ip6tables'].flatMap((family) =>
    ['', '-save', '-restore'].map((verb) => ({
      path: `usr/sbin/${family}-${backend}${verb}`,
      link: `xtables-${backend}-multi`,
    })),
  );
}

function iptablesPart(image: PulledImage, below?: Provided): Part {
  const libraries = new Libraries(image, below);
  const programs = (['nft', 'legacy'] as const).flatMap((backend) => {
    const name = `sbin/xtables-${backend}-multi`;
    return [
      { path: `usr/${name}`, mode: 0o755, content: libraries.program(`usr/${name}`, name) },
      ...iptablesLinks(backend),
    ];
  });
  const folder = `${libraryFolder(image.architecture)}/xtables`;
  // The other extensions let iptables-save print the rules of other programs, such as those of a service mesh.
  const others = image.files.list(folder).filter((name) => libraries.canSatisfy(`${folder}/${name}`));
  const extensions = [...new Set([...neededExtensions, ...others])].map((name): ImageEntry => {
    const path = `${folder}/${name}`;
    const content = libraries.program(path);
    const real = posix.basename(image.files.realPath(path));
    return real !== name && others.includes(real) ? { path, link: real } : { path, content };
  });
  return withLibraries(image, libraries, { entries: [...programs, ...extensions], components: [] }, ['iptables']);
}

function program(name: string, version: string, licence: string, content: Buffer): Component {
  return {
    type: 'application',
    name,
    version,
    licence,
    purl: `pkg:generic/${name}@${version}`,
    sha256: hexOf(digestOf(content)),
  };
}

function withLibraries(
  image: PulledImage,
  { entries, provided }: Libraries,
  own: Omit<Part, 'provided'>,
  ownPackages: readonly string[] = [],
): Part {
  const debian = debianPackages(image, [...ownPackages, ...Object.keys(provided).map(packageOfLibrary)]);
  return {
    entries: [...own.entries, ...entries, ...debian.entries],
    components: [...own.components, ...debian.components],
    provided,
  };
}
