/** Predicts from an app's constructs whether the pods of an enrolled workload get the proxy, and in which mode. */

import type { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import type { AgentRuntimeSpec } from '../runtime/api/agent-runtime.ts';
import { closedGate, optsOut as labelsOptOut } from '../runtime/config/injection/missing-proxy.ts';
import { type AppSettings, appSettings } from './app-settings.ts';
import { type PlainObject, recordAt } from './pods-in-object.ts';
import { templatePathOf } from './scheduling-gate.ts';

/** The members of the `AgentRuntime` construct that this file uses. */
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

/**
 * Collects the settings of a workload's pods. It reads the synthesized objects instead of the props, so that JSON
 * patches are included.
 */
export function enrolledPods(runtime: RuntimeConstruct, workload: ApiObject | undefined): EnrolledPods {
  const { spec } = runtime.apiObject.toJson() as { readonly spec: AgentRuntimeSpec };
  const own = { authBridge: { mode: spec.authBridgeMode }, spiffe: spec.identity?.spiffe };
  const template = recordAt(workload?.toJson(), templatePathOf(workload));
  const optsOut = labelsOptOut(recordAt(template, ['metadata', 'labels']));
  return { ...appSettings(runtime, runtime.namespace, own), spec, template, optsOut };
}

/** Returns true if the pods get the proxy. If the app has no platform, the default feature gates are assumed. */
export function getsProxy({ spec, gates, optsOut }: EnrolledPods): boolean {
  if (gates === undefined) return !optsOut && spec.type === 'agent';
  return !optsOut && closedGate(spec.type, gates) === undefined;
}

/**
 * Returns the proxy's port if a Service must target it for tokens to be checked, or undefined if the Service can target
 * the application's port. The port is a number because Services resolve the named ports of native sidecars only since
 * Kubernetes 1.33.
 */
export function proxyPortOf(pods: EnrolledPods): number | undefined {
  const { spec, mode, inboundPort, optsOut } = pods;
  // If an agent sets the mode itself, its Service always targets the proxy, even while a feature gate turns injection
  // off.
  const setsModeItself = spec.type === 'agent' && spec.authBridgeMode !== undefined && !optsOut;
  return mode === 'proxy-sidecar' && (setsModeItself || getsProxy(pods)) ? inboundPort : undefined;
}
