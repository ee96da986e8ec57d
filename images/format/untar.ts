/** Reads a tar archive that is held in memory: ustar, with the long names of pax and of GNU tar. */

export interface TarMember {
  /** Relative, without `./` and without a trailing slash. */
  readonly path: string;
  readonly type: 'file' | 'hardlink' | 'symlink' | 'directory' | 'other';
  /** The target of a link. */
  readonly link: string;
  /** A view of the archive, not a copy. */
  readonly content: Buffer;
}

const blockBytes = 512;
const types: Readonly<Record<string, TarMember['type']>> = {
  '': 'file',
  '0': 'file',
  '1': 'hardlink',
  '2': 'symlink',
  '5': 'directory',
};

/** The members in the archive's order. Throws if the archive is damaged. */
export function untar(archive: Buffer): readonly TarMember[] {
  const members: TarMember[] = [];
  // The overrides that extension headers have set for the next member.
  let next: Readonly<Record<string, string>> = {};
  for (let at = 0; at + blockBytes <= archive.length && archive[at] !== 0; ) {
    const header = archive.subarray(at, at + blockBytes);
    const size = Number.parseInt(text(header, 124, 12), 8);
    const start = at + blockBytes;
    if (!(size >= 0 && start + size <= archive.length)) throw new Error(`the tar archive is damaged at byte ${at}`);
    const content = archive.subarray(start, start + size);
    const flag = text(header, 156, 1);
    if (flag === 'x') next = { ...next, ...paxRecords(content) };
    else if (flag === 'L') next = { ...next, path: text(content, 0, size) };
    else if (flag === 'K') next = { ...next, linkpath: text(content, 0, size) };
    else {
      const link = next['linkpath'] ?? text(header, 157, 100);
      members.push({ path: relativePath(next['path'] ?? nameOf(header)), type: types[flag] ?? 'other', link, content });
      next = {};
    }
    at = start + Math.ceil(size / blockBytes) * blockBytes;
  }
  return members;
}

/** Writes `./usr/bin/` and `/usr/bin` as `usr/bin`. */
export function relativePath(path: string): string {
  return path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/');
}

function text(bytes: Buffer, from: number, length: number): string {
  const field = bytes.subarray(from, from + length);
  const end = field.indexOf(0);
  return field.toString('utf8', 0, end === -1 ? length : end);
}

/** Only ustar has the prefix field. GNU tar keeps other data there, and writes another magic. */
function nameOf(header: Buffer): string {
  const prefix = text(header, 257, 6) === 'ustar' ? text(header, 345, 155) : '';
  return `${prefix}/${text(header, 0, 100)}`;
}

/** Each record is `<length of the whole record> <key>=<value>\n`. */
function paxRecords(content: Buffer): Readonly<Record<string, string>> {
  const records: Record<string, string> = {};
  for (let at = 0; at < content.length; ) {
    const space = content.indexOf(' ', at);
    const length = Number(content.toString('latin1', at, space));
    if (!(length > 0)) break;
    const [key = '', ...value] = content.toString('utf8', space + 1, at + length - 1).split('=');
    records[key] = value.join('=');
    at += length;
  }
  return records;
}
