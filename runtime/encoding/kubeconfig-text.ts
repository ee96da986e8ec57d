/**
 * Parses the text of a kubeconfig as kubectl does. Only the first YAML document counts, and the last of two equal keys
 * wins.
 */

import { type Document, LineCounter, parseAllDocuments } from 'yaml';
import { isObject, type JsonRecord } from './json.ts';
import { savedText } from './saved-text.ts';

/**
 * Returns undefined for an empty file. Errors give a line number but never quote the line, because it may hold a
 * secret.
 */
export function kubeconfigDocument(bytes: Uint8Array): Document | undefined {
  const lineCounter = new LineCounter();
  const text = savedText(bytes) ?? new TextDecoder().decode(bytes);
  const [document] = parseAllDocuments(text, { lineCounter, merge: true, uniqueKeys: false, logLevel: 'error' });
  const [error] = document?.errors ?? [];
  if (error !== undefined) throw new Error(`line ${lineCounter.linePos(error.pos[0]).line} is not valid YAML`);
  return document;
}

/** Treats an empty file as a kubeconfig without entries. Throws if the text is not a kubeconfig. */
export function parseKubeconfig(bytes: Uint8Array): JsonRecord {
  const value: unknown = kubeconfigDocument(bytes)?.toJS() ?? {};
  if (isObject(value) && (value['kind'] || 'Config') === 'Config') return value;
  throw new Error('it is not a kubeconfig');
}
