/** Base images of a few kilobytes with the layout of the official ones. Their ELF files say what they need, but cannot run. */

import { libraryFolder } from '../../images/bases/libraries.ts';
import { nodeVersion } from '../../images/bases/official.ts';
import { neededExtensions } from '../../images/bases/parts.ts';
import type { ImageEntry } from '../../images/format/layer.ts';
import type { Architecture } from '../../images/settings.ts';

export interface ElfFacts {
  readonly interpreter?: string;
  readonly needs?: Readonly<Record<string, readonly string[]>>;
  readonly defines?: readonly string[];
}

/** The file is loaded at this address, so that a reader that takes addresses for offsets fails. */
const base = 0x40_0000;

export function elf(architecture: Architecture, { interpreter, needs = {}, defines = [] }: ElfFacts = {}): Buffer {
  const file = Buffer.alloc(4096);
  const [dynamic, required, defined, strings] = [256, 1024, 2048, 3072];
  const words = (at: number, ...values: readonly number[]) =>
    values.forEach((value, index) => file.writeUInt32LE(value, at + index * 4));
  let end = 1;
  const string = (text: string): number => {
    const at = end;
    end += file.write(text, strings + at) + 1;
    return at;
  };
  const tags = [[5, base + strings], ...Object.keys(needs).map((name) => [1, string(name)])];
  const versioned = Object.entries(needs).filter(([, versions]) => versions.length > 0);
  versioned.forEach(([name, versions], index) => {
    const at = required + index * 128;
    words(at, 1, string(name), 16, index === versioned.length - 1 ? 0 : 128);
    versions.forEach((version, each) =>
      words(at + 16 + each * 16, 0, 0, string(version), each === versions.length - 1 ? 0 : 16),
    );
  });
  defines.forEach((version, index) =>
    words(defined + index * 28, 1, 0, 0, 20, index === defines.length - 1 ? 0 : 28, string(version)),
  );
  if (versioned.length > 0) tags.push([0x6ffffffe, base + required]);
  if (defines.length > 0) tags.push([0x6ffffffc, base + defined]);
  tags.forEach(([tag = 0, value = 0], index) => words(dynamic + index * 16, tag, 0, value));
  const segments = [
    [1, 0, file.length],
    [2, dynamic, (tags.length + 1) * 16],
    ...(interpreter ? [[3, strings + string(interpreter), 0]] : []),
  ];
  segments.forEach(([type = 0, offset = 0, size = 0], index) =>
    words(64 + index * 56, type, 0, offset, 0, base + offset, 0, 0, 0, size),
  );
  file.write('\x7fELF\x02\x01', 'latin1');
  file.writeUInt16LE(architecture === 'amd64' ? 62 : 183, 18);
  words(32, 64);
  file.writeUInt16LE(56, 54);
  file.writeUInt16LE(segments.length, 56);
  return file;
}

export const loaders = { amd64: '/lib64/ld-linux-x86-64.so.2', arm64: '/lib/ld-linux-aarch64.so.1' } as const;
export const nodeEnv = [`NODE_VERSION=${nodeVersion}`];

const record = (name: string, version: string, more = '') =>
  `Package: ${name}\nStatus: install ok installed\n${more}Version: ${version}\n`;

/** As in Debian 13, `/lib` and `/lib64` are links into `/usr`, and a library's name is a link to its file. */
export function nodeBase(architecture: Architecture): readonly ImageEntry[] {
  const folder = libraryFolder(architecture);
  const interpreter = loaders[architecture];
  const loader = interpreter.replace(/.*\//, '');
  const glibc = (defines: readonly string[] = []) =>
    elf(architecture, { needs: { [loader]: ['GLIBC_PRIVATE'] }, defines });
  const needs = { 'libstdc++.so.6': ['GLIBCXX_3.4.21'], 'libc.so.6': ['GLIBC_2.28'] };
  return [
    { path: 'lib', link: 'usr/lib' },
    { path: 'lib64', link: 'usr/lib64' },
    { path: `usr${interpreter}`, link: `/${folder}/${loader}` },
    { path: `${folder}/${loader}`, content: elf(architecture, { defines: ['GLIBC_PRIVATE'] }) },
    { path: `${folder}/libc.so.6`, content: glibc(['GLIBC_2.28', 'GLIBC_2.38']) },
    ...['librt.so.1', 'libresolv.so.2', 'libutil.so.1'].map((name) => ({
      path: `${folder}/${name}`,
      content: glibc(),
    })),
    { path: `${folder}/libstdc++.so.6`, link: 'libstdc++.so.6.0.33' },
    { path: `${folder}/libstdc++.so.6.0.33`, content: elf(architecture, { defines: ['GLIBCXX_3.4.21'] }) },
    { path: 'usr/bin/sh', content: elf(architecture) },
    { path: 'usr/local/bin/node', content: elf(architecture, { interpreter, needs }) },
    { path: 'usr/local/LICENSE', content: 'the licence of Node' },
    { path: 'etc/os-release', link: '../usr/lib/os-release' },
    { path: 'usr/lib/os-release', content: 'ID=debian\nVERSION_ID="13"\n' },
    { path: 'usr/share/doc/libc6/copyright', content: 'the licence of glibc' },
    { path: 'usr/share/doc/gcc-14-base/copyright', content: 'the licence of GCC' },
    { path: 'usr/share/common-licenses/GPL-2', content: 'the GPL' },
    {
      path: 'var/lib/dpkg/status',
      content: [
        record('dash', '0.5'),
        record('libc6', '2.41-12'),
        record('libstdc++6', '14.2.0-19', 'Source: gcc-14\n'),
      ].join('\n'),
    },
  ];
}

export function iptablesBase(architecture: Architecture): readonly ImageEntry[] {
  const folder = libraryFolder(architecture);
  const needs = { 'libxtables.so.12': [], 'libc.so.6': ['GLIBC_2.38'] };
  const program = elf(architecture, { interpreter: loaders[architecture], needs });
  return [
    { path: 'usr/sbin/xtables-nft-multi', content: program },
    { path: 'usr/sbin/xtables-legacy-multi', content: program },
    { path: `${folder}/libc.so.6`, content: elf(architecture) },
    { path: `${folder}/libxtables.so.12`, content: elf(architecture) },
    ...[...neededExtensions, 'libxt_NAT.so'].map((name) => ({
      path: `${folder}/xtables/${name}`,
      content: elf(architecture, { needs }),
    })),
    { path: `${folder}/xtables/libxt_DNAT.so`, link: 'libxt_NAT.so' },
    { path: `${folder}/xtables/libxt_connlabel.so`, content: elf(architecture, { needs: { 'libabsent.so.3': [] } }) },
    { path: 'var/lib/dpkg/status.d/iptables', content: record('iptables', '1.8.11-2') },
    { path: 'usr/share/doc/iptables/copyright', content: 'the licence of iptables' },
  ];
}
