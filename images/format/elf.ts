/**
 * Parses a 64-bit ELF file to find its dynamic loader and the shared libraries that it needs. Unlike `ldd`, this runs
 * nothing, so it works for any architecture and on any machine.
 */

import type { Architecture } from '../settings.ts';

export interface Elf {
  /** Undefined for a processor that images are not built for. */
  readonly architecture: Architecture | undefined;
  /** The absolute path of the dynamic loader. Libraries and static programs have none. */
  readonly interpreter: string | undefined;
  /** The libraries that it needs, each with the symbol versions that the library must define, such as `GLIBC_2.34`. */
  readonly needs: ReadonlyMap<string, readonly string[]>;
  /** The symbol versions that it defines. */
  readonly defines: readonly string[];
}

// The numbers are those of elf(5) and <elf.h>.
const magic = Buffer.from([0x7f, 0x45, 0x4c, 0x46, 2, 1]);
const machines: Readonly<Record<number, Architecture>> = { 62: 'amd64', 183: 'arm64' };
const segmentTypes = { load: 1, dynamic: 2, interpreter: 3 } as const;
const tags = { needed: 1, strings: 5, defined: 0x6ffffffc, required: 0x6ffffffe } as const;

interface Segment {
  readonly type: number;
  readonly offset: number;
  readonly address: number;
  readonly size: number;
}

/** Returns undefined unless the file is a whole, 64-bit, little-endian ELF file. */
export function readElf(file: Buffer): Elf | undefined {
  if (!file.subarray(0, magic.length).equals(magic)) return undefined;
  try {
    const segments = segmentsOf(file);
    const interpreter = segments.find(({ type }) => type === segmentTypes.interpreter);
    return {
      architecture: machines[file.readUInt16LE(18)],
      interpreter: interpreter && stringAt(file, interpreter.offset),
      ...dynamicSection(file, segments),
    };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

const longAt = (file: Buffer, at: number): number => Number(file.readBigUInt64LE(at));
const stringAt = (file: Buffer, at: number): string => file.toString('latin1', at, file.indexOf(0, at));

function segmentsOf(file: Buffer): readonly Segment[] {
  return Array.from({ length: file.readUInt16LE(56) }, (_, index) => {
    const at = longAt(file, 32) + index * file.readUInt16LE(54);
    const [offset, address, size] = [longAt(file, at + 8), longAt(file, at + 16), longAt(file, at + 32)];
    return { type: file.readUInt32LE(at), offset, address, size };
  });
}

function dynamicSection(file: Buffer, segments: readonly Segment[]): Pick<Elf, 'needs' | 'defines'> {
  const { offset = 0, size = 0 } = segments.find(({ type }) => type === segmentTypes.dynamic) ?? {};
  const entries = Array.from({ length: size / 16 }, (_, index) => offset + index * 16);
  const valuesOf = (tag: number): readonly number[] =>
    entries.filter((at) => longAt(file, at) === tag).map((at) => longAt(file, at + 8));
  const tablesOf = (tag: number): readonly number[] => valuesOf(tag).map((address) => offsetOf(address, segments));
  const [strings = 0] = tablesOf(tags.strings);
  const nameAt = (field: number): string => stringAt(file, strings + file.readUInt32LE(field));

  const needs = new Map<string, readonly string[]>(
    valuesOf(tags.needed).map((at) => [stringAt(file, strings + at), []]),
  );
  for (const library of tablesOf(tags.required).flatMap((first) => chain(file, first, 12))) {
    const versions = chain(file, library + file.readUInt32LE(library + 8), 12).map((at) => nameAt(at + 8));
    needs.set(nameAt(library + 4), versions);
  }
  const definitions = tablesOf(tags.defined).flatMap((first) => chain(file, first, 16));
  return { needs, defines: definitions.map((at) => nameAt(at + file.readUInt32LE(at + 12))) };
}

/** The dynamic section names its tables by their addresses in memory. */
function offsetOf(wanted: number, segments: readonly Segment[]): number {
  const segment = segments.find(
    ({ type, address, size }) => type === segmentTypes.load && wanted >= address && wanted < address + size,
  );
  if (segment === undefined) throw new RangeError(`no segment holds the address ${wanted}`);
  return wanted - segment.address + segment.offset;
}

/** The offsets of a list of records, each of which holds the distance to the next one at `nextField`. */
function chain(file: Buffer, first: number, nextField: number): readonly number[] {
  const records = [first];
  for (let at = first; file.readUInt32LE(at + nextField) !== 0; records.push(at))
    at += file.readUInt32LE(at + nextField);
  return records;
}
