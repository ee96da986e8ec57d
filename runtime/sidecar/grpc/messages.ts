/**
 * Looks up and builds Protocol Buffers messages by their full names, for the protocols that the sidecar speaks: Envoy's
 * xDS and ext_proc, and the SPIFFE Workload API.
 */

import { gunzipSync } from 'node:zlib';
import {
  createFileRegistry,
  type DescMessage,
  type DescService,
  fromBinary,
  fromJson,
  type JsonValue,
  type Message,
  toBinary,
} from '@bufbuild/protobuf';
import { type Any, anyPack, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { descriptors } from '../../../imports/protocols.ts';

/** Every message, enum and service of `imports/protocols.ts`. */
export const registry = createFileRegistry(
  fromBinary(FileDescriptorSetSchema, gunzipSync(Buffer.from(descriptors, 'base64'))),
);

/**
 * Returns the descriptor of a message such as `envoy.config.listener.v3.Listener`. Throws if `scripts/protocols` does
 * not include the message.
 */
export function messageOf(name: string): DescMessage {
  const found = registry.getMessage(name);
  if (found === undefined) throw new Error(`no message ${name}: add its file to scripts/protocols/main.go`);
  return found;
}

/**
 * Returns the descriptor of a service such as `SpiffeWorkloadAPI`. Throws if `scripts/protocols` does not include the
 * service.
 */
export function serviceOf(name: string): DescService {
  const found = registry.getService(name);
  if (found === undefined) throw new Error(`no service ${name}: add its file to scripts/protocols/main.go`);
  return found;
}

/**
 * Builds a message from its JSON form, in which a packed message has an `@type` and a duration looks like "5s". Throws
 * an error that names any unknown field.
 */
export function messageFrom(name: string, json: JsonValue): Message {
  return fromJson(messageOf(name), json, { registry });
}

/** Builds a message from JSON and wraps it in an `Any`, which is how xDS sends resources. */
export function packed(name: string, json: JsonValue): Any {
  return anyPack(messageOf(name), messageFrom(name, json));
}

/** Builds a message from JSON and serialises it. */
export function bytesOf(name: string, json: JsonValue): Uint8Array {
  return toBinary(messageOf(name), messageFrom(name, json));
}
