/**
 * Copies the dpkg records and licences of the Debian packages whose files we take from a base image, for scanners and
 * the SBOM.
 */

import type { ImageEntry } from '../format/layer.ts';
import type { Component } from '../sbom.ts';
import type { FileSystem } from './file-system.ts';
import type { PulledImage } from './pull.ts';

const glibc = /^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|util))\.so\./;

/** By Debian's policy, the package of `libfoo_bar.so.3` is `libfoo-bar3`, and that of `libfoo2.so.3` is `libfoo2-3`. */
export function packageOfLibrary(library: string): string {
  if (glibc.test(library)) return 'libc6';
  return library
    .replace(/(\d)\.so\./, '$1-')
    .replace('.so.', '')
    .replaceAll('_', '-')
    .toLowerCase();
}

/**
 * The records go where distroless images keep them, which is where scanners look. A package that the base does not record
 * is listed in the SBOM without a version.
 */
export function debianPackages(
  { files, architecture }: PulledImage,
  names: readonly string[],
): { readonly entries: readonly ImageEntry[]; readonly components: readonly Component[] } {
  const records = recordsOf(files);
  const release = /^VERSION_ID="?([\w.]+)/m.exec(String(files.read('etc/os-release') ?? ''))?.[1];
  const qualifiers = `arch=${architecture}${release === undefined ? '' : `&distro=debian-${release}`}`;
  const entries: ImageEntry[] = [];
  const components: Component[] = [];
  for (const name of [...new Set(names)].sort()) {
    const record = records.find((each) => field(each, 'Package') === name) ?? '';
    const version = field(record, 'Version');
    // GCC's libraries share the documentation folder of the package gcc-NN-base.
    const copyright = [name, `${field(record, 'Source')}-base`]
      .map((folder) => files.read(`usr/share/doc/${folder}/copyright`))
      .find((content) => content !== undefined);
    if (record !== '') entries.push({ path: `var/lib/dpkg/status.d/${name}`, content: `${record.trim()}\n` });
    if (copyright !== undefined) entries.push({ path: `usr/share/doc/${name}/copyright`, content: copyright });
    const versioned = [name, ...(version === undefined ? [] : [version])].map(encodeURIComponent).join('@');
    components.push({ type: 'library', name, version, purl: `pkg:deb/debian/${versioned}?${qualifiers}` });
  }
  return { entries, components };
}

function recordsOf(files: FileSystem): readonly string[] {
  const folder = 'var/lib/dpkg/status.d';
  const paths = ['var/lib/dpkg/status', ...files.list(folder).map((name) => `${folder}/${name}`)];
  return paths.flatMap((path) => String(files.read(path) ?? '').split('\n\n'));
}

/** The first word of a field. */
function field(record: string, name: string): string | undefined {
  return new RegExp(`^${name}: (\\S+)`, 'm').exec(record)?.[1];
}
