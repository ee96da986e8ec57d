/**
 * Sets up an API server on which controllers run with only their declared permissions, and counts their reconciles and
 * requests.
 */

import assert from 'node:assert/strict';
import { install } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Controller, KubeObject, ObjectKey, Permission } from '../../runtime/engine/types.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { borrowControlPlane } from '../lab/control-plane.ts';
import { followAuditLog, isWrite, textOf } from './audit-log.ts';
import { type ControllersOptions, installCrds, startControllers } from './controllers.ts';
import { type Bed, createBed, eventually, portOf, reach } from './engine-bed.ts';
import { kindOf } from './operator-platform.ts';
import { grantPermissions, isAllowed, makeServiceAccount } from './service-account.ts';
import { untilIdle, writesAnswered } from './settled.ts';
import { createNamespace } from './workload-objects.ts';

const user = `system:serviceaccount:${install.namespace}:${install.serviceAccount}`;

export async function startControllersBed(name: string, permissions: readonly Permission[]) {
  const plane = await borrowControlPlane({ name, withControllerManager: true });
  const connect = (token?: string) =>
    createBed(reach({ port: portOf(plane), certificatesDir: plane.certificatesDir, token }));
  const admin = connect();
  const { client } = admin;
  const auditOf = (account: string) => followAuditLog(plane.auditLogPath ?? '', account);
  const audit = auditOf(user);
  const operators: Awaited<ReturnType<typeof startOperator>>[] = [];
  const running = () => operators.filter((operator) => !operator.isStopped());
  const stop = async () => {
    await Promise.allSettled([...operators.map((operator) => operator.stop()), admin.close()]);
    await plane.stop();
  };
  const token = await installAccount(client, permissions).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    admin,
    client,
    audit,
    auditOf,
    stop,
    create: <T extends KubeObject>(object: T) => create(client, object),
    startOperator: async (options: ControllersOptions) => {
      const operator = await startOperator(connect(token), options);
      operators.push(operator);
      await eventually(() => operator.manager.health().controllers.every(({ state }) => state === 'running'));
      return operator;
    },
    /** Waits until every running operator has cached this version of the object, or a later one. */
    cached: async <T extends KubeObject>(object: T) => {
      for (const { cache } of running()) {
        const version = () => cache.peek(kindOf(object), keyOf(object))?.object.metadata.resourceVersion;
        await eventually(() => Number(version()) >= Number(object.metadata.resourceVersion));
      }
      return object;
    },
    /** The writes of all operators, once they are idle and the audit log has caught up. */
    writes: async (namespace?: string) => {
      for (const { metrics, controllers, events } of running()) {
        await untilIdle(metrics, controllers);
        await events.idle();
      }
      const answered = await writesAnswered(operators.map(({ metrics }) => metrics));
      const logged = () => audit.requests().filter(isWrite);
      await eventually(() => logged().length >= answered);
      return logged().filter(({ objectRef }) => namespace === undefined || objectRef?.namespace === namespace);
    },
    forbidden: () =>
      audit
        .requests()
        .filter(({ responseStatus }) => responseStatus?.code === 403)
        .map(textOf),
  };
}

export type ControllersBed = Awaited<ReturnType<typeof startControllersBed>>;

/**
 * The engine may repeat a write that has not appeared in its cache after five seconds. This clock runs at a tenth of
 * real speed, so that a stalled machine does not trigger the repeat.
 */
const engineClock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() / 10 };

async function startOperator(bed: Bed, options: ControllersOptions) {
  const observed = new Set<string>();
  const idOf = (controller: string, { namespace, name }: ObjectKey) => `${controller} ${namespace}/${name}`;
  const recorded = (controller: Controller): Controller => ({
    ...controller,
    observe: (object, context) => {
      observed.add(idOf(controller.name, keyOf(object)));
      return controller.observe(object, context);
    },
  });
  const select = (all: readonly Controller[]) => options.select(all).map(recorded);
  const operator = await startControllers(bed, { ...options, engineClock, select });
  return {
    ...operator,
    /** Forces reconciles of one object, one after the other. */
    reconcile: async (controller: string, key: ObjectKey, times = 1) => {
      for (let done = 0; done < times; done += 1) {
        observed.delete(idOf(controller, key));
        assert.ok(operator.manager.wake(controller, key));
        await eventually(() => observed.has(idOf(controller, key)));
      }
      await untilIdle(operator.metrics, [controller]);
    },
  };
}

async function create<T extends KubeObject>(client: Client, object: T): Promise<T> {
  return (await client.create(kindOf(object), object)) as T;
}

/** Installs the CRDs and the operator's account. Returns its token once RBAC honours the permissions. */
async function installAccount(client: Client, permissions: readonly Permission[]): Promise<string> {
  const { namespace, serviceAccount: name } = install;
  await installCrds(client);
  await createNamespace(client, namespace);
  const token = await makeServiceAccount(client, namespace, name);
  await grantPermissions(client, name, permissions);
  return token;
}

export const isOperatorAllowed = (client: Client, attributes: object) =>
  isAllowed(client, install.serviceAccount, attributes);

/** Makes the API server refuse to create such resources in namespaces labelled `refuses: <resource>`. It takes effect with a delay. */
export async function installRefusal(client: Client, resource: string, message: string, objectSelector = {}) {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: resource } };
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: [resource] }];
  const policy = {
    matchConstraints: { resourceRules, objectSelector, namespaceSelector: { matchLabels: { refuses: resource } } },
    validations: [{ expression: 'false', message, reason: 'Forbidden' }],
  };
  const binding = { policyName: resource, validationActions: ['Deny'] };
  await create(client, { ...common, kind: 'ValidatingAdmissionPolicy', spec: policy });
  await create(client, { ...common, kind: 'ValidatingAdmissionPolicyBinding', spec: binding });
}
