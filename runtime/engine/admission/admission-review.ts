/** Parses AdmissionReview v1 requests and builds their responses. */

import { Buffer } from 'node:buffer';
import { isObject, type JsonRecord } from '../../encoding/json.ts';
import { jsonPatch } from '../../encoding/json-patch.ts';
import { plainText, truncated } from '../../encoding/plain-text.ts';
import { CodedError } from '../../process/errors.ts';
import type { AdmissionDecision, AdmissionRequest, Kind, KubeObject, Webhook } from '../types.ts';

const apiVersion = 'admission.k8s.io/v1';
const kind = 'AdmissionReview';

/** The body of a response, as `admission.k8s.io/v1` defines it. */
export interface AdmissionReview {
  readonly apiVersion: string;
  readonly kind: string;
  readonly response: AdmissionResponse;
}

export interface AdmissionResponse {
  readonly uid: string;
  readonly allowed: boolean;
  readonly status?: { readonly code: number; readonly reason: string; readonly message: string };
  readonly patchType?: 'JSONPatch';
  /** Base64 of the RFC 6902 operations. */
  readonly patch?: string;
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

/** The body is not a review that this webhook can handle. The message is returned to the client. */
export class MalformedReview extends CodedError {
  constructor(message: string) {
    super('ADMISSION_MALFORMED', message);
  }
}

/** Answers one parsed review without I/O, so the CLI can use it too. Throws `MalformedReview` or the webhook's error. */
export async function respond<T extends KubeObject>(review: unknown, webhook: Webhook<T>): Promise<AdmissionReview> {
  const { request, decision } = received(review, webhook);
  return admissionReview(request, decision ?? (await webhook.review(request)));
}

/** Extracts the request. For an unexpected kind it also returns the webhook's `otherKinds` decision. */
export function received<T extends KubeObject>(
  review: unknown,
  webhook: Webhook<T>,
): { readonly request: AdmissionRequest<T>; readonly decision?: AdmissionDecision<T> } {
  if (!isObject(review) || review['apiVersion'] !== apiVersion || review['kind'] !== kind) {
    throw new MalformedReview(`the body must be an ${kind} of ${apiVersion}`);
  }
  const { request } = review;
  if (!isObject(request)) throw new MalformedReview(`the ${kind} has no request`);
  const uid = text(request['uid']);
  if (uid === '') throw new MalformedReview('the request has no uid');
  const given = kindText(request['kind']);
  const handled = [webhook.kind].flat();
  const expected = handled.find((each) => given === `${each.kind} of ${each.apiVersion}`);
  if (expected !== undefined) return { request: admissionRequest(request, expected) };
  const decision = webhook.otherKinds;
  if (decision === undefined || !isObject(request['kind'])) throw wrongKind('the request', handled, given);
  return { request: { uid, operation: 'CREATE', namespace: '', name: '', dryRun: false, user: '' }, decision };
}

function admissionRequest<T extends KubeObject>(request: JsonRecord, expected: Kind<T>): AdmissionRequest<T> {
  const operation = operationOf(request['operation']);
  const object = objectOf(request, 'object', expected);
  const oldObject = objectOf(request, 'oldObject', expected);
  const needed = operation === 'DELETE' ? 'oldObject' : 'object';
  if (!isObject(request[needed])) throw new MalformedReview(`a ${operation} request must have an ${needed}`);
  return {
    uid: text(request['uid']),
    operation,
    namespace: text(request['namespace']),
    name: text(request['name']),
    object,
    oldObject,
    dryRun: request['dryRun'] === true,
    user: isObject(request['userInfo']) ? text(request['userInfo']['username']) : '',
  };
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** Formats a GroupVersionKind, for example as `Deployment of apps/v1`. */
function kindText(value: unknown): string {
  const { group, version, kind: name } = isObject(value) ? value : {};
  return `${text(name)} of ${text(group) === '' ? '' : `${text(group)}/`}${text(version)}`;
}

/** `given` is untrusted, so it is quoted as one line of limited length. */
function wrongKind(where: string, handled: readonly Kind[], given: string): MalformedReview {
  const names = handled.map((each) => `${each.kind} of ${each.apiVersion}`).join(', ');
  const quoted = JSON.stringify(truncated(given, 100));
  return new MalformedReview(`${where} is about ${quoted}; this webhook handles ${names}`);
}

const operations = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'] as const;

function operationOf(value: unknown): AdmissionRequest['operation'] {
  const known = operations.find((operation) => operation === value);
  if (known === undefined) throw new MalformedReview(`the operation must be one of ${operations.join(', ')}`);
  return known;
}

/** The cast is sound: the kind is checked here, and the API server has validated the object against it. */
function objectOf<T extends KubeObject>(request: JsonRecord, member: string, expected: Kind<T>): T | undefined {
  const object = request[member];
  if (object === undefined || object === null) return undefined;
  if (!isObject(object)) throw new MalformedReview(`${member} must be an object`);
  if (object['apiVersion'] !== expected.apiVersion || object['kind'] !== expected.kind) {
    throw wrongKind(member, [expected], `${text(object['kind'])} of ${text(object['apiVersion'])}`);
  }
  if (!isObject(object['metadata'])) throw new MalformedReview(`${member} has no metadata`);
  return object as unknown as T;
}

/** Encodes a decision as the response to `request`. */
export function admissionReview<T extends KubeObject>(
  request: AdmissionRequest<T>,
  decision: AdmissionDecision<T>,
): AdmissionReview {
  const warnings = headerWarnings(decision.warnings ?? []);
  return {
    apiVersion,
    kind,
    response: {
      uid: request.uid,
      ...outcome(request, decision),
      ...(warnings.length === 0 ? {} : { warnings }),
      auditAnnotations: { decision: decision.kind, reason: decision.reason },
    },
  };
}

type Outcome = Pick<AdmissionResponse, 'allowed' | 'status' | 'patchType' | 'patch'>;

function outcome<T extends KubeObject>(request: AdmissionRequest<T>, decision: AdmissionDecision<T>): Outcome {
  if (decision.kind === 'deny') {
    const message = decision.note === '' ? decision.reason : decision.note;
    return { allowed: false, status: { code: 403, reason: 'Forbidden', message } };
  }
  if (decision.kind === 'allow') return { allowed: true };
  if (request.object === undefined)
    throw new CodedError('ADMISSION_VERDICT', `there is nothing to mutate on ${request.operation}`);
  const operations = jsonPatch(request.object, decision.object);
  if (operations.length === 0) return { allowed: true };
  return { allowed: true, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(operations)).toString('base64') };
}

/** The API server truncates or drops warnings that exceed these lengths. */
const maxWarningLength = 256;
const maxWarningsLength = 4096;

/** The API server sends warnings as HTTP headers, which allow no control characters. A last line counts omitted warnings. */
function headerWarnings(warnings: readonly string[]): readonly string[] {
  const fitting: string[] = [];
  let length = maxWarningLength;
  for (const warning of warnings) {
    const plain = plainText(warning, maxWarningLength);
    const line = plain.length <= maxWarningLength ? plain : truncated(plain, maxWarningLength - 1);
    length += line.length;
    if (length > maxWarningsLength)
      return [...fitting, `${warnings.length - fitting.length} more warnings are not shown`];
    if (line !== '') fitting.push(line);
  }
  return fitting;
}
