/**
 * Lists the official images that Node, Envoy and iptables are taken from, with their versions and Envoy's checksums.
 */

import type { Architecture } from '../settings.ts';

/** The same release as the Node in package.json, with which everything is tested. A test keeps the two equal. */
export const nodeVersion = '26.12.1';

/** The messages in `imports/protocols.ts` are generated for the same minor release. */
export const envoyVersion = '1.40.2';

/** The SHA-256 sums of the binaries of Envoy's release. Envoy's images hold the same binaries. */
export const envoyChecksums: Readonly<Record<Architecture, string>> = {
  amd64: '1d64506e25c1844f146162ddb2ece7010fa4e784faddb40a079021491f1f03cc',
  arm64: 'b9d6d1e06dd5838a3506de9f4deebad3de9a2ce6cadb87cd76222ca286213baf',
};

export interface Base {
  readonly host: string;
  /** The repository's path, which is also its path below a mirror. */
  readonly name: string;
  readonly tag: string;
}

export const bases = {
  node: { host: 'docker.io', name: 'library/node', tag: `${nodeVersion}-trixie-slim` },
  envoy: { host: 'docker.io', name: 'envoyproxy/envoy', tag: `distroless-v${envoyVersion}` },
  // The base image of kube-proxy. It has Debian's iptables with both back ends.
  iptables: { host: 'registry.k8s.io', name: 'build-image/distroless-iptables', tag: 'v0.9.7' },
} as const satisfies Readonly<Record<string, Base>>;

export type BaseName = keyof typeof bases;

/** Returns the name of a base in the lock file and the SBOM. It is the same whichever mirror served the image. */
export const officialName = ({ host, name, tag }: Base): string => `${host}/${name}:${tag}`;
