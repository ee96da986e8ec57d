/** Refuses texts and keys that pass the schema but would keep pods from being created or started. */

import { stringsOf } from '../overlay.ts';
import { shown } from '../problem.ts';
import { labelKeyPattern } from '../schema/network-policy.ts';
import type { PartialConfig } from '../schema/platform.ts';
import type { Violation } from '../violation.ts';

/** The configuration must already have passed the schema. */
export function podViolations(config: PartialConfig): readonly Violation[] {
  return [...controlCharacters(config), ...oversized(config), ...unknownResources(config)];
}

/** Linux cannot start a program with an environment variable larger than 128 KiB, including the variable's name. */
const maxVariableBytes = 128 * 1024 - 32;

/**
 * Rejects values that are too large for an environment variable. Running sidecars would accept such a value, but the
 * next pod would fail to start.
 */
function oversized({ identity, tokenExchange }: PartialConfig): readonly Violation[] {
  const texts = {
    'identity.allowedAudiences': JSON.stringify(identity?.allowedAudiences ?? []),
    'tokenExchange.scopes': tokenExchange?.scopes?.join(' ') ?? '',
    'tokenExchange.routes': JSON.stringify(tokenExchange?.routes ?? []),
  };
  return Object.entries(texts)
    .filter(([, text]) => Buffer.byteLength(text) > maxVariableBytes)
    .map(([path]) => ({ path, message: 'does not fit the 128 KiB of an environment variable; shorten it' }));
}

/**
 * Rejects control characters, which can keep a container from starting. Only `identity.ca` may contain line breaks,
 * because it is PEM.
 */
function controlCharacters(config: PartialConfig): readonly Violation[] {
  return stringsOf(config)
    .filter(([path, text]) => /\p{Cc}/u.test(path === 'identity.ca' ? text.replaceAll(/[\r\n]/g, '') : text))
    .map(([path, text]) => ({ path, message: `${shown(text)} holds a control character; remove it` }));
}

/** Built-in resources, and extended resources with a domain. */
const resourceName = new RegExp(
  `^(cpu|memory|ephemeral-storage|hugepages-[1-9][0-9]*[KMG]i)$|^(?=[^/]+/)${labelKeyPattern.slice(1)}`,
);

function unknownResources({ resources = {} }: PartialConfig): readonly Violation[] {
  return Object.entries(resources).flatMap(([component, lists]) =>
    Object.entries(lists).flatMap(([list, quantities]) =>
      Object.keys(quantities)
        .filter((name) => !resourceName.test(name))
        .map((name) => ({
          path: `resources.${component}.${list}`,
          message: `${shown(name)} is not a resource; must be cpu, memory, ephemeral-storage, hugepages-2Mi or one with a domain, for example nvidia.com/gpu`,
        })),
    ),
  );
}
