/** Parses the certificate extensions that path validation and X.509-SVIDs depend on (RFC 5280 section 4.2). */

import {
  booleanOf,
  constructed,
  cursor,
  DerError,
  type Element,
  elements,
  latin1,
  oidOf,
  only,
  primitive,
  smallIntegerOf,
  tags,
} from './der.ts';

/**
 * Masks for the first byte of the key usage extension (RFC 5280 section 4.2.1.3). Bit 0 is the most significant bit.
 */
export const keyUsages = Object.freeze({ digitalSignature: 0x80, keyCertSign: 0x04, cRLSign: 0x02 });

/** The subject alternative names of a certificate. */
export interface AlternativeNames {
  /** URIs of any scheme, as unvalidated Latin-1 text. */
  readonly uris: readonly string[];
  /** The DER tags of all names, which give their types. For example, `primitive(6)` is a URI. */
  readonly kinds: ReadonlySet<number>;
}

export interface NameConstraints {
  /** The hosts that URIs may have. If undefined, any host that is not excluded is permitted. */
  readonly permittedUris: readonly string[] | undefined;
  readonly excludedUris: readonly string[];
  /** The DER tags of the constraints on names that are not URIs. */
  readonly otherKinds: ReadonlySet<number>;
}

export interface Extensions {
  readonly isCa: boolean;
  /** The maximum number of CAs between this certificate and the leaf. Undefined if there is no limit. */
  readonly pathLength: number | undefined;
  /** The first byte of the key usage, or undefined if the extension is absent. */
  readonly keyUsage: number | undefined;
  readonly names: AlternativeNames;
  readonly constraints: NameConstraints | undefined;
  /** Key identifiers as hex. */
  readonly subjectKey: string | undefined;
  readonly authorityKey: string | undefined;
  /** The OID of the first critical extension that this parser does not understand. */
  readonly unknownCritical: string | undefined;
}

const oids = {
  subjectKey: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  authorityKey: '2.5.29.35',
  /** This extension is accepted but not read, because a certificate with any extended key usage may sign a card. */
  extendedKeyUsage: '2.5.29.37',
} as const;
const understood: ReadonlySet<string> = new Set(Object.values(oids));

interface Extension {
  readonly isCritical: boolean;
  readonly value: Uint8Array;
}

/**
 * Parses `Extensions ::= SEQUENCE OF Extension`, which may be absent. Throws `DerError` if an extension is malformed or
 * occurs twice.
 */
export function extensionsIn(encoded: Uint8Array | undefined): Extensions {
  const all = encoded === undefined ? new Map<string, Extension>() : extensionMap(encoded);
  const read = <T>(oid: string, reader: (value: Uint8Array) => T): T | undefined => {
    const extension = all.get(oid);
    return extension === undefined ? undefined : reader(extension.value);
  };
  const basic = read(oids.basicConstraints, basicConstraints);
  return {
    isCa: basic?.isCa ?? false,
    pathLength: basic?.pathLength,
    keyUsage: read(oids.keyUsage, keyUsage),
    names: read(oids.alternativeNames, alternativeNames) ?? { uris: [], kinds: new Set() },
    constraints: read(oids.nameConstraints, nameConstraints),
    subjectKey: read(oids.subjectKey, (value) => hex(only(value, tags.octetString).content)),
    authorityKey: read(oids.authorityKey, authorityKey),
    unknownCritical: [...all].find(([oid, { isCritical }]) => isCritical && !understood.has(oid))?.[0],
  };
}

function extensionMap(encoded: Uint8Array): ReadonlyMap<string, Extension> {
  const all = new Map<string, Extension>();
  for (const { tag, content } of elements(only(encoded, tags.sequence).content)) {
    if (tag !== tags.sequence) throw new DerError('an extension is not a sequence');
    const parts = cursor(content);
    const oid = oidOf(parts.required(tags.oid));
    const critical = parts.optional(tags.boolean);
    const value = parts.required(tags.octetString).content;
    parts.end();
    if (all.has(oid)) throw new DerError(`the extension ${oid} occurs twice`);
    all.set(oid, { isCritical: critical !== undefined && booleanOf(critical), value });
  }
  return all;
}

function basicConstraints(value: Uint8Array): { readonly isCa: boolean; readonly pathLength: number | undefined } {
  const parts = cursor(only(value, tags.sequence).content);
  const ca = parts.optional(tags.boolean);
  const length = parts.optional(tags.integer);
  parts.end();
  return {
    isCa: ca !== undefined && booleanOf(ca),
    pathLength: length === undefined ? undefined : smallIntegerOf(length),
  };
}

/** Key usage is a BIT STRING. Its first byte counts the unused bits at the end, and the bits follow. */
function keyUsage(value: Uint8Array): number {
  const [unused = 0xff, bits = 0, ...more] = only(value, tags.bitString).content;
  if (unused > 7 || more.length > 1) throw new DerError('the key usage is out of range');
  return bits;
}

function alternativeNames(value: Uint8Array): AlternativeNames {
  const names = elements(only(value, tags.sequence).content);
  return { uris: uris(names), kinds: new Set(names.map(({ tag }) => tag)) };
}

function nameConstraints(value: Uint8Array): NameConstraints {
  const parts = cursor(only(value, tags.sequence).content);
  const permitted = subtrees(parts.optional(constructed(0)));
  const excluded = subtrees(parts.optional(constructed(1)));
  parts.end();
  const permittedUris = uris(permitted);
  return {
    permittedUris: permittedUris.length === 0 ? undefined : permittedUris,
    excludedUris: uris(excluded),
    otherKinds: new Set([...permitted, ...excluded].map(({ tag }) => tag).filter((tag) => tag !== primitive(6))),
  };
}

/**
 * Returns the base name of each subtree. RFC 5280 section 4.2.1.10 does not use `minimum` and `maximum`, so they are
 * rejected.
 */
function subtrees(list: Element | undefined): readonly Element[] {
  return elements(list?.content ?? new Uint8Array()).map(({ content }) => {
    const [base, ...rest] = elements(content);
    if (base === undefined || rest.length > 0) throw new DerError('a name constraint has more than its base');
    return base;
  });
}

function authorityKey(value: Uint8Array): string | undefined {
  const key = elements(only(value, tags.sequence).content).find(({ tag }) => tag === primitive(0));
  return key === undefined ? undefined : hex(key.content);
}

function uris(names: readonly Element[]): readonly string[] {
  return names.filter(({ tag }) => tag === primitive(6)).map(({ content }) => latin1(content));
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
