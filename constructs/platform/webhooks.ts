/** The webhook configurations, which decide which requests the API server sends to the operator. */

import { Construct } from 'constructs';
import { kinds, targetResources } from '../../runtime/api/kinds.ts';
import {
  annotations,
  apiGroup,
  install,
  labels,
  namespaceNameLabel,
  webhookConfigurationsOf,
  webhooks,
} from '../../runtime/api/names.ts';
import { protectionWebhook } from '../../runtime/api/protection-webhook.ts';
import { systemNamespaces } from '../../runtime/api/system-namespaces.ts';
import type { Kind } from '../../runtime/engine/types.ts';
import { hasKey, isNoneOf } from '../admission-policies/cel.ts';
import { podAnnotationPaths } from '../admission-policies/label-fields.ts';
import { platformObject } from './platform-objects.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

export interface OperatorWebhooksProps {
  /** The operator's namespace, which contains the webhook Service. Pods in it are never injected. */
  readonly namespace: string;
  /** The operator's account, whose own requests the enrolment webhook skips. */
  readonly serviceAccountName: string;
  readonly watched: WatchedNamespaces;
  /** Inject only in namespaces labelled `rossoctl-enabled: "true"`. */
  readonly requireNamespaceLabel: boolean;
  readonly instance: string | undefined;
  /** Annotations of both configurations, for example cert-manager's request to fill in the CA. */
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

type Json = Readonly<Record<string, unknown>>;

interface Hook {
  readonly name: string;
  readonly path: string;
}

const api = 'admissionregistration.k8s.io/v1';
const component = 'webhooks';

/**
 * AKS adds selectors to each webhook to exclude its system pods, which makes every later apply conflict. Our webhooks
 * match no such pods, so this annotation opts out. It has no effect elsewhere.
 */
const withoutAksSelectors = { 'admissions.enforcer/disabled': 'true' };

/**
 * Creates `rossoctl-injector` and `rossoctl-validator`, suffixed with the instance name if there is one. Webhooks fail
 * closed unless they include `failOpen`, so their selectors are narrow. The injector matches only pods labelled as
 * agent or tool, outside the system namespaces and the operator's namespace. The manifests omit `caBundle`, so applying
 * them keeps the value that the operator wrote.
 */
export class OperatorWebhooks extends Construct {
  constructor(scope: Construct, id: string, props: OperatorWebhooksProps) {
    super(scope, id);
    const annotations = { ...withoutAksSelectors, ...props.annotations };
    const names = webhookConfigurationsOf(props.instance);
    platformObject(this, 'injector', {
      apiVersion: api,
      kind: kinds.mutatingWebhookConfiguration.kind,
      name: names.injector,
      component,
      annotations,
      content: { webhooks: [injector(props), enroller(props)] },
    });
    platformObject(this, 'validator', {
      apiVersion: api,
      kind: kinds.validatingWebhookConfiguration.kind,
      name: names.validator,
      component,
      annotations,
      content: {
        webhooks: [
          validator(props, webhooks.agentRuntime, kinds.agentRuntime),
          validator(props, webhooks.agentCard, kinds.agentCard),
          deletionWarning(props),
          protectionWarning(props),
        ],
      },
    });
  }
}

function injector(props: OperatorWebhooksProps): Json {
  return {
    ...webhook(props.namespace, webhooks.inject),
    reinvocationPolicy: 'IfNeeded',
    rules: [rule('', ['pods'], ['CREATE'])],
    namespaceSelector: agentNamespaces(props),
    objectSelector: {
      matchExpressions: [
        { key: labels.type, operator: 'In', values: ['agent', 'tool'] },
        { key: labels.inject, operator: 'NotIn', values: ['disabled'] },
      ],
    },
  };
}

/** Matches only new objects and spec changes. Metadata changes and objects being deleted never wait for the operator. */
function validator({ namespace, watched }: OperatorWebhooksProps, hook: Hook, { plural }: Kind): Json {
  return {
    ...webhook(namespace, hook),
    rules: [rule(apiGroup, [plural], ['CREATE', 'UPDATE'])],
    namespaceSelector: watched.selector,
    matchConditions: [
      { name: 'not-being-deleted', expression: '!has(object.metadata.deletionTimestamp)' },
      { name: 'spec-is-new', expression: 'request.operation == "CREATE" || object.spec != oldObject.spec' },
    ],
  };
}

/** If the operator does not answer quickly, the request proceeds without it. */
const failOpen = { failurePolicy: 'Ignore', timeoutSeconds: 3 };

/**
 * The enrolment webhook. It matches new AgentRuntimes, updates of enrolled workloads, and every new workload, because
 * an AgentRuntime may target any of them.
 */
function enroller(props: OperatorWebhooksProps): Json {
  const workloads = targetResources().map(({ apiGroup, resources }) => rule(apiGroup, resources, ['CREATE', 'UPDATE']));
  return {
    ...webhook(props.namespace, webhooks.enrol),
    ...failOpen,
    reinvocationPolicy: 'Never',
    rules: [...workloads, rule(apiGroup, [kinds.agentRuntime.plural], ['CREATE'])],
    namespaceSelector: agentNamespaces(props),
    matchConditions: [
      { name: 'is-not-the-operator', expression: isNoneOf([props]) },
      { name: 'is-no-run-of-a-cronjob', expression: `!(${isCronJobRun})` },
      { name: 'is-new-or-enrolled', expression: `request.operation == "CREATE" || (${isEnrolled}) && (${isChanged})` },
    ],
  };
}

/**
 * True for a Job that a CronJob created. Such a Job inherits the CronJob's template, so it needs no enrolment of its
 * own.
 */
const isCronJobRun =
  'request.kind.kind == "Job" && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == "CronJob")';
/** True if the old or the new pod template has the operator's configuration hash. */
const isEnrolled = podAnnotationPaths
  .flatMap((path) => (['object', 'oldObject'] as const).map((side) => hasKey(path, annotations.configHash, side)))
  .join(' || ');
/** True if the labels or a template changed. Changes to replicas or status do not matter. */
const isChanged = ['metadata.?labels', 'spec.?template', 'spec.?jobTemplate']
  .map((path) => `object.${path} != oldObject.${path}`)
  .join(' || ');

/**
 * Warns a user who deletes an AgentRuntime about the effect on its workload. Kubernetes' controllers are skipped: they
 * ignore warnings.
 */
function deletionWarning({ namespace, watched }: OperatorWebhooksProps): Json {
  const { name, path } = webhooks.agentRuntime;
  return {
    ...webhook(namespace, { name: `deletion.${name}`, path }),
    ...failOpen,
    rules: [rule(apiGroup, [kinds.agentRuntime.plural], ['DELETE'])],
    namespaceSelector: watched.selector,
    matchConditions: [
      { name: 'not-being-deleted', expression: '!has(oldObject.metadata.deletionTimestamp)' },
      {
        name: 'is-not-kubernetes',
        expression: '!request.userInfo.username.matches("^system:(serviceaccount:)?kube-")',
      },
    ],
  };
}

/**
 * The webhook that warns about a Service which bypasses the proxy, and about a new enrolled workload that would not be
 * protected.
 */
function protectionWarning({ namespace, watched }: OperatorWebhooksProps): Json {
  const never = { key: namespaceNameLabel, operator: 'NotIn', values: [...systemNamespaces, namespace] };
  const isNewRoute = 'has(object.spec.selector) && (request.operation == "CREATE" || object.spec != oldObject.spec)';
  const isLabelled = `"${labels.type}" in object.metadata.?labels.orValue({})`;
  return {
    ...webhook(namespace, protectionWebhook),
    ...failOpen,
    rules: [
      rule('', [kinds.service.plural], ['CREATE', 'UPDATE']),
      ...targetResources(({ isLongRunning }) => isLongRunning).map(({ apiGroup, resources }) =>
        rule(apiGroup, resources, ['CREATE']),
      ),
    ],
    namespaceSelector: watched.late((names) => ({ matchExpressions: [never, ...watched.matchExpressions(names)] })),
    matchConditions: [
      { name: 'can-be-unprotected', expression: `request.kind.kind == "Service" ? ${isNewRoute} : ${isLabelled}` },
    ],
  };
}

/** What all webhooks have in common. */
function webhook(namespace: string, { name, path }: Hook): Json {
  return {
    name,
    clientConfig: { service: { namespace, name: install.webhookService, path, port: 443 } },
    admissionReviewVersions: ['v1'],
    failurePolicy: 'Fail',
    matchPolicy: 'Equivalent',
    sideEffects: 'None',
    timeoutSeconds: 10,
  };
}

/** Selects the namespaces in which pods are injected. */
function agentNamespaces({ namespace, watched, requireNamespaceLabel }: OperatorWebhooksProps): unknown {
  const never = { key: namespaceNameLabel, operator: 'NotIn', values: [...systemNamespaces, namespace] };
  const gate = requireNamespaceLabel ? { matchLabels: { [labels.enabled]: 'true' } } : {};
  return watched.late((names) => ({ ...gate, matchExpressions: [never, ...watched.matchExpressions(names)] }));
}

function rule(group: string, resources: readonly string[], operations: readonly string[]): Json {
  const apiVersions = group === apiGroup ? ['v1alpha1'] : ['v1'];
  return { apiGroups: [group], apiVersions, resources, operations, scope: 'Namespaced' };
}
