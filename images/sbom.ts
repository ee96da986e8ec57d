/** Writes the software bill of materials of an image as CycloneDX 1.6, without a time or a serial number so that it is reproducible. */

import type { Digest } from './format/oci.ts';

/** Where the SBOM is in every image. */
export const sbomPath = 'usr/share/sbom/image.cdx.json';

export interface Component {
  readonly type: 'application' | 'library';
  readonly name: string;
  readonly version?: string | undefined;
  /** The package URL, by which scanners look up vulnerabilities. */
  readonly purl: string;
  /** The licence that the component declares, which is usually an SPDX identifier or expression. */
  readonly licence?: string | undefined;
  readonly sha256?: string;
}

export interface NpmPackage {
  readonly name: string;
  readonly version: string;
  readonly licence?: string | undefined;
}

/** The members of a package.json that describe the package. Old packages state their licence as an object. */
export interface NpmManifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string | { readonly type?: string };
}

export function npmPackageOf({ name, version = '0.0.0', license }: NpmManifest): NpmPackage | undefined {
  return name === undefined
    ? undefined
    : { name, version, licence: typeof license === 'string' ? license : license?.type };
}

export function npmComponent({ name, version, licence }: NpmPackage): Component {
  const purl = `pkg:npm/${name.split('/').map(encodeURIComponent).join('/')}@${encodeURIComponent(version)}`;
  return { type: 'library', name, version, licence, purl };
}

export interface Subject {
  readonly name: string;
  readonly version: string | undefined;
  /** The base images that files were taken from, by their official names. */
  readonly bases: Readonly<Record<string, Digest>>;
}

export function sbomDocument({ name, version, bases }: Subject, components: readonly Component[]): string {
  const byPurl = new Map(components.map((component) => [component.purl, component]));
  const properties = Object.entries(bases).map(([base, digest]) => ({
    name: 'rossoctl:built-from',
    value: `${base}@${digest}`,
  }));
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'container', name, version, properties } },
    components: [...byPurl.values()].sort((a, b) => (a.purl < b.purl ? -1 : 1)).map(written),
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

function written({ type, name, version, purl, licence, sha256 }: Component): object {
  return {
    'bom-ref': purl,
    type,
    name,
    version,
    purl,
    // `name` takes any text, whereas `id` and `expression` must be valid SPDX, which a package.json need not be.
    licenses: licence === undefined ? undefined : [{ license: { name: licence } }],
    hashes: sha256 === undefined ? undefined : [{ alg: 'SHA-256', content: sha256 }],
  };
}
