/** Requests, a fake live reader and a table runner for the tests of both validators. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { apiVersion } from '../../../../runtime/api/names.ts';
import type { AdmissionRequest, KubeObject, LiveReader, Webhook } from '../../../../runtime/engine/types.ts';
import type { Targeted } from '../../../../runtime/features/validation/rules.ts';

type Where = NonNullable<Parameters<LiveReader['list']>[1]>;

/** A live reader over fixed objects that counts its lists; an Error instead of objects fails them. */
export function reader(existing: readonly KubeObject[] | Error) {
  const calls: string[] = [];
  const live: LiveReader = {
    get: async () => undefined,
    list: async <T extends KubeObject>(kind: { readonly kind: string }, where: Where = {}) => {
      calls.push(`${kind.kind} ${where.namespace} ${where.fields}`);
      if (existing instanceof Error) throw existing;
      return existing as readonly unknown[] as readonly T[];
    },
  };
  return { live, calls };
}

export function request<T extends KubeObject>(
  operation: AdmissionRequest['operation'],
  object: T | undefined,
  oldObject?: T,
): AdmissionRequest<T> {
  const name = object?.metadata.name ?? oldObject?.metadata.name ?? '';
  return { uid: 'r', operation, namespace: 'team1', name, object, oldObject, dryRun: false, user: 'dev' };
}

export interface Row<T extends KubeObject> {
  readonly reason: string;
  readonly ask: AdmissionRequest<T>;
  readonly existing?: readonly T[] | Error;
  /** Kind and reason. */
  readonly decision: `${'allow' | 'deny'} ${string}`;
  readonly says?: RegExp;
  readonly lists?: number;
}

export function expectRows<T extends KubeObject>(
  title: string,
  validatorOf: (live: LiveReader) => Webhook<T>,
  rows: readonly Row<T>[],
): void {
  for (const row of rows) {
    test(`${title}: ${row.reason}`, async () => {
      const { live, calls } = reader(row.existing ?? []);
      const decision = await validatorOf(live).review(row.ask);
      assert.equal(`${decision.kind} ${decision.reason}`, row.decision, decision.note);
      if (row.says !== undefined) assert.match(decision.note, row.says);
      if (row.lists !== undefined) assert.equal(calls.length, row.lists);
    });
  }
}

export interface Shape {
  readonly name?: string;
  readonly kind?: string;
  readonly apiVersion?: string;
  readonly target?: string;
  readonly deleted?: boolean;
  readonly created?: string;
  readonly spec?: object;
  readonly labels?: Readonly<Record<string, string>>;
}

export function resource(kind: string, shape: Shape = {}): Targeted {
  const name = shape.name ?? 'weather';
  return {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace: 'team1',
      labels: shape.labels ?? {},
      uid: `uid-${name}`,
      creationTimestamp: shape.created ?? '2026-01-01T00:00:00Z',
      ...(shape.deleted === true ? { deletionTimestamp: '2026-01-02T00:00:00Z', finalizers: ['x'] } : {}),
    },
    spec: {
      targetRef: {
        apiVersion: shape.apiVersion ?? 'apps/v1',
        kind: shape.kind ?? 'Deployment',
        name: shape.target ?? 'weather-agent',
      },
      ...shape.spec,
    },
  };
}
