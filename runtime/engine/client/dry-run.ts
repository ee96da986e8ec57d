/** Sends a create or an apply as a dry run, and distinguishes a rejected object from a failed request. */

import { member } from '../../encoding/json.ts';
import { ApiError, isAlreadyExists } from '../errors.ts';
import type { DryRun, Fragment } from '../types.ts';
import type { Client } from './client.ts';

/** Longer than the 30 s that a webhook may take, so that the API server can name the one that does not answer. */
const deadlineMs = 40_000;

export function dryRunOf(client: Pick<Client, 'create' | 'apply'>, signal?: AbortSignal): DryRun {
  const call = { dryRun: true, deadlineMs, signal };
  return async (kind, object, options) => {
    try {
      if (options === undefined) return { created: await client.create(kind, object, call) };
      await client.apply({ kind, body: object as Fragment['body'] }, { ...call, fieldManager: options.applyAs });
      return {};
    } catch (error) {
      // The API server checks the name after admission, so the object has been admitted.
      if (isAlreadyExists(error)) return {};
      if (!(error instanceof ApiError)) throw error;
      const message = member(error.body, 'message');
      if (typeof message !== 'string') return { failure: `status ${error.status}` };
      if (options !== undefined && message.includes('failed calling webhook'))
        return { refusal: message, isUnanswered: true };
      return isRefusal(error.status, message) ? { refusal: message } : { failure: message };
    }
  };
}

/** Webhooks and admission policies choose their own status, and some built-in admission refuses with 500. */
function isRefusal(status: number, message: string): boolean {
  if (/webhook "|ValidatingAdmissionPolicy /.test(message)) return true;
  if (status === 500) return !/etcdserver|timed out|deadline exceeded/.test(message);
  return status < 500 && ![401, 408, 429].includes(status);
}
