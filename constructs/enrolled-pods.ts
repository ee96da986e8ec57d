/** Predicts from an app's constructs whether the pods of an enrolled workload get the proxy, and in which mode. */

import type { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import type { AgentRuntimeSpec } from '../runtime/api/agent-runtime.ts';
import { closedGate, optsOut as labelsOptOut } from '../runtime/config/injection/missing-proxy.ts';
import { type AppSettings, appSettings } from './app-settings.ts';
import { type PlainObject, recordAt } from './pods-in-object.ts';
import { templatePathOf } from './scheduling-gate.ts';

/** What is needed of the construct `AgentRuntime`. */
export interface RuntimeConstruct extends IConstruct {
  readonly namespace: string | undefined;
  readonly apiObject: ApiObject;
}

export interface EnrolledPods extends AppSettings {
  readonly spec: AgentRuntimeSpec;
  /** The pod template. It is empty if the workload is not part of the app. */
  readonly template: PlainObject;
  /** Whether a label of the pod template turns the proxy off. */
  readonly optsOut: boolean;
}

/** Reads the objects and not the props, so that JSON patches count. */
export function enrolledPods(runtime: RuntimeConstruct, workload: ApiObject | undefined): EnrolledPods {
  const { spec } = runtime.apiObject.toJson() as { readonly spec: AgentRuntimeSpec };
  const own = { authBridge: { mode: spec.authBridgeMode }, spiffe: spec.identity?.spiffe };
  const template = recordAt(workload?.toJson(), templatePathOf(workload));
  const optsOut = labelsOptOut(recordAt(template, ['metadata', 'labels']));
  return { ...appSettings(runtime, runtime.namespace, own), spec, template, optsOut };
}

/** Without a platform in the app, the default gates are assumed. */
export function getsProxy({ spec, gates, optsOut }: EnrolledPods): boolean {
  if (gates === undefined) return !optsOut && spec.type === 'agent';
  return !optsOut && closedGate(spec.type, gates) === undefined;
}

/**
 * The port to which a Service must lead for callers to need a token; undefined if the application's own port is right. It is a
 * number, because Services resolve the port names of native sidecars only from Kubernetes 1.33 on.
 */
export function proxyPortOf(pods: EnrolledPods): number | undefined {
  const { spec, mode, inboundPort, optsOut } = pods;
  // An agent that names the mode itself is never led past the proxy, even while a gate is off.
  const insists = spec.type === 'agent' && spec.authBridgeMode !== undefined && !optsOut;
  return mode === 'proxy-sidecar' && (insists || getsProxy(pods)) ? inboundPort : undefined;
}
