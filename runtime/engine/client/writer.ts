/**
 * Implements `Writer`, for sources that write outside of reconciles. A rejection by the API server is returned as a
 * value instead of thrown.
 */

import { ApiError, isNotFound, isOtherUid } from '../errors.ts';
import type { WriteAnswer, Writer } from '../types.ts';
import type { CallOptions, Client } from './client.ts';

/** `call.guard` runs before each request. */
export function writerOf(client: Client, fieldManager: string, call: CallOptions): Writer {
  return {
    create: (kind, object) => answerOf(client.create(kind, object, { ...call, fieldManager })),
    replace: (kind, object, options) => answerOf(client.replace(kind, object, { ...call, fieldManager, ...options })),
    remove: (target) =>
      client.remove(target, call).catch((error: unknown) => {
        if (!isNotFound(error) && !isOtherUid(error)) throw error;
      }),
    createToken: (account, audience) => answerOf(client.createToken(account, audience, call)),
    assertLeading: () => call.guard?.(),
  };
}

async function answerOf<T>(request: Promise<T>): Promise<WriteAnswer<T>> {
  try {
    return { stored: await request };
  } catch (error) {
    if (!(error instanceof ApiError) || ![400, 403, 404, 409, 422].includes(error.status)) throw error;
    const said = error.body?.['message'];
    return { status: error.status, message: typeof said === 'string' ? said : error.message };
  }
}
