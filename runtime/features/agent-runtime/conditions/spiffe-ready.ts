/**
 * Computes the `SpiffeReady` and `StrictMutualTLS` conditions. They say whether new pods get a SPIFFE identity and
 * whether the running pods have theirs.
 */

import type { AgentRuntimeStatus } from '../../../api/agent-runtime.ts';
import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { labels, spiffeId } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import { strictConflict } from '../../../config/injection/conflicts.ts';
import { settingOf } from '../../../config/injection/pod-settings.ts';
import { spiffeDemand } from '../../../config/injection/spiffe-demand.ts';
import type { Effective } from '../../../config/layers.ts';
import type { Workload } from '../../../workload/workload.ts';
import { type SidecarEvidence, sidecarCondition } from '../sidecar-health/messages.ts';

export interface SpiffeInput extends SidecarEvidence {
  readonly workload: Workload;
  readonly effective: Effective;
  /** Why injection is off, if it is. */
  readonly off: string | undefined;
  readonly hasCsiDriver: boolean;
  /** Why pods may not mount the driver, if it is installed. */
  readonly csiRefusal?: string | undefined;
}

export interface Spiffe {
  /** This controller's fields of `status.identity`. */
  readonly identity: NonNullable<AgentRuntimeStatus['identity']>;
  readonly condition: DesiredCondition;
  /** Present if strict mutual TLS needs the identity that pods do not get. */
  readonly strict: DesiredCondition | undefined;
}

const condition = runtimeCondition('SpiffeReady');

/** Reasons for which new pods get no identity. */
const off: readonly string[] = ['SpiffeDisabled', 'SpiffeUnavailable', 'SpiffeNotUsed'];

/** Uses the template's ServiceAccount, so the SPIFFE ID matches the one that the webhook derives from the pod. */
export function spiffeReady(input: SpiffeInput): Spiffe {
  const { workload, effective } = input;
  const state = identityState(input);
  const isOn = !off.includes(state.reason);
  const id = spiffeId(effective.config.spiffe.trustDomain, workload.namespace, workload.serviceAccount);
  return {
    identity: { spiffeEnabled: isOn, ...(isOn ? { spiffeId: id } : {}) },
    condition: state,
    strict: !isOn && isRefusedWithoutIdentity(input) ? identityRequired : undefined,
  };
}

function isRefusedWithoutIdentity({ workload, effective, off, hasCsiDriver: csiDriver }: SpiffeInput): boolean {
  const pod = { metadata: { labels: workload.templateLabels } };
  const components = componentsOf(pod, effective, csiDriver);
  return off === undefined && strictConflict({ pod, csiDriver, effective, components }) !== undefined;
}

const identityRequired: DesiredCondition = {
  type: 'StrictMutualTLS',
  status: 'False',
  reason: 'IdentityRequired',
  message:
    'Strict mutual TLS needs a SPIFFE identity, and pods get none (see SpiffeReady). New pods are refused, and running pods keep the mode they started with. Provide the identity, or set mtlsMode: permissive.',
};

function identityState(input: SpiffeInput): DesiredCondition {
  const { workload, effective, off: why, hasCsiDriver } = input;
  const disabled = disabledBy(workload, effective, why);
  if (disabled !== undefined) return condition('False', 'SpiffeDisabled', disabled);
  if (effective.config.spiffe.volume === 'csi' && !hasCsiDriver) return withoutDriver(input);
  return sidecarCondition(condition('True', 'SpiffeAvailable', 'Running pods have their SPIFFE identity.'), input);
}

/** SPIRE is optional. Its absence is a fault only if a setting asks for it, or if running pods were given an identity. */
function withoutDriver({ workload, effective, csiRefusal, pods }: SpiffeInput): DesiredCondition {
  const isStrict = effective.config.mtls.mode === 'strict';
  const consequence = isStrict ? 'With mtlsMode strict new pods are refused' : 'New pods start without an identity';
  if (csiRefusal !== undefined) return condition('False', 'SpiffeUnavailable', `${consequence}. ${csiRefusal}`);
  const demand = spiffeDemand(effective, workload.templateLabels);
  const hadIdentity = pods.some(
    ({ settings }) => settings !== undefined && settingOf(settings, 'SPIFFE identity') === 'true',
  );
  if (demand === undefined && !hadIdentity) {
    return condition(
      'False',
      'SpiffeNotUsed',
      'No setting needs a SPIFFE identity, and the cluster does not provide one.',
    );
  }
  const asked = demand === undefined || isStrict ? '' : `, although ${demand} asks for one`;
  const without = isStrict ? '' : ' To do without SPIRE, set the feature gate spiffeHelper: false.';
  const message = `The cluster has no CSI driver csi.spiffe.io. ${consequence}${asked}. Install SPIRE with its CSI driver. If SPIRE runs without one, set spiffe.volume: hostPath.${without}`;
  return condition('False', 'SpiffeUnavailable', message);
}

function disabledBy(workload: Workload, { gates }: Effective, off: string | undefined): string | undefined {
  if (off !== undefined) return off;
  if (!gates.spiffeHelper) return 'The feature gate spiffeHelper is false.';
  if (workload.templateLabels[labels.spiffeHelperInject] === 'false') {
    return `The pod template is labelled ${labels.spiffeHelperInject}: "false".`;
  }
  return undefined;
}
