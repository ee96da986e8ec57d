/**
 * Extracts the summary in an AgentCard's status from an agent's A2A card. Cards of every A2A version from 0.1 to 1.0
 * are understood, with member names in camelCase, snake_case or a mixture.
 */

import { isObject, type JsonRecord } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';
import type { AgentSummary } from './agent-card.ts';

/** An address at which an agent can be called, with its transport. */
interface Interface {
  readonly url: string;
  readonly transport: string | undefined;
  readonly protocolVersion: string | undefined;
}

/** The maximum lengths that the schema of an AgentCard's status allows, in code points. */
const lengths = { name: 256, version: 128, url: 2048, transport: 256, protocolVersion: 64 } as const;

/**
 * Returns the summary without `path`, which is not part of the card. The first `supportedInterfaces` entry with a URL
 * takes precedence over `url`, which takes precedence over `additionalInterfaces`. Members that are missing, empty or
 * of the wrong type are omitted. URLs are not parsed, because a gRPC address may be `host:port`. Never throws.
 */
export function agentSummary(card: object): AgentSummary {
  const members: JsonRecord = { ...card };
  const { url, transport, protocolVersion } = interfacesOf(members)[0] ?? {};
  const effectiveVersion = protocolVersion ?? cardVersion(members);
  const found = { name: member(members, 'name'), version: member(members, 'version'), url, transport };
  return sanitised({ ...found, protocolVersion: effectiveVersion });
}

/** Returns every interface that has a URL, in order of precedence. */
export function interfacesOf(card: JsonRecord): readonly Interface[] {
  const url = member(card, 'url');
  // JSONRPC is the default since A2A 0.2.4, and was the only transport before.
  const transport = member(card, 'preferredTransport', 'preferred_transport') ?? 'JSONRPC';
  return [
    ...listed(card['supportedInterfaces'] ?? card['supported_interfaces']),
    ...(url === undefined ? [] : [{ url, transport, protocolVersion: undefined }]),
    ...listed(card['additionalInterfaces'] ?? card['additional_interfaces']),
  ];
}

function listed(list: unknown): readonly Interface[] {
  return (Array.isArray(list) ? list : []).filter(isObject).flatMap((entry) => {
    const url = member(entry, 'url');
    const transport = member(entry, 'protocolBinding', 'protocol_binding', 'transport');
    const protocolVersion = member(entry, 'protocolVersion', 'protocol_version');
    return url === undefined ? [] : [{ url, transport, protocolVersion }];
  });
}

/** Returns the protocol version of the card as a whole. Cards that follow a draft of 1.0 have a list of versions. */
function cardVersion(card: JsonRecord): string | undefined {
  const drafted = card['protocolVersions'] ?? card['protocol_versions'];
  const first: unknown = Array.isArray(drafted) ? drafted[0] : undefined;
  return member(card, 'protocolVersion', 'protocol_version') ?? (isText(first) ? first : undefined);
}

/** Returns the first of the named members that is a non-empty string. */
function member(object: JsonRecord, ...names: readonly string[]): string | undefined {
  return names.map((name) => (Object.hasOwn(object, name) ? object[name] : undefined)).find(isText);
}

const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';

function sanitised(found: { readonly [name in keyof typeof lengths]: string | undefined }): AgentSummary {
  const names = Object.keys(lengths) as (keyof typeof lengths)[];
  const texts = names.map((name) => [name, plainText(found[name] ?? '', lengths[name])] as const);
  return Object.fromEntries(texts.filter(([, text]) => text !== ''));
}
