/** Validates the props of `AgentPlatform`, and fills in the settings that follow from `images` and `keycloak`. */

import type { Construct } from 'constructs';
import { install } from '../runtime/api/names.ts';
import type { Violation } from '../runtime/config/violation.ts';
import type { AgentPlatformImagesProps, AgentPlatformProps } from './agent-platform-props.ts';
import { AgentPlatformImagesSchema, AgentPlatformSchema, operatorPodViolations } from './agent-platform-schema.ts';
import { keycloakViolations } from './keycloak/rules.ts';
import { monitoringViolations } from './monitoring/monitoring.ts';
import { effectiveProps } from './platform/effective-props.ts';
import { installViolations } from './platform/installs.ts';
import { leaderElectionViolations } from './platform/leader-election.ts';
import { sccViolations } from './platform/proxy-init-scc.ts';
import { verificationViolations } from './platform/verification.ts';
import { ownNamespaceViolations, type WatchScope, watchViolations } from './platform/watched-namespaces.ts';
import { unsetImage } from './props/prop-schemas.ts';
import { below, propViolations, refusal, refuse } from './props/refusal.ts';
import { resourceViolations } from './props/resource-quantities.ts';
import { strictViolations } from './props/strict-mtls.ts';

export interface CheckedProps extends AgentPlatformProps {
  readonly namespace: string;
  readonly watch: WatchScope;
}

/** Throws on an unknown or invalid prop. */
export function checkedProps(platform: Construct, given: AgentPlatformProps | AgentPlatformImagesProps): CheckedProps {
  const schema = given?.images === undefined ? AgentPlatformSchema : AgentPlatformImagesSchema;
  refuse(platform, propViolations(schema, given));
  refuse(platform, keycloakViolations(given));
  const { image, namespace = install.namespace, watch = { kind: 'cluster' }, ...others } = effectiveProps(given);
  if (image === undefined)
    throw refusal(platform, [{ path: 'images', message: 'has no image for the operator; set registry or operator' }]);
  const props = { ...others, image, namespace, watch };
  refuse(platform, ruleViolations(props));
  return props;
}

function ruleViolations(props: CheckedProps): readonly Violation[] {
  const { namespace, watch } = props;
  return [
    ...unsetImage(props.image),
    ...ownNamespaceViolations(namespace),
    ...resourceViolations(props.resources),
    ...watchViolations(watch, namespace),
    ...installViolations(props, watch.kind, `set watch: { kind: 'namespaced', namespaces: […] }`),
    ...verificationViolations(props),
    ...operatorPodViolations(props),
    ...leaderElectionViolations(props),
    ...monitoringViolations(props),
    ...sccViolations(props.proxyInitScc, namespace),
    ...below('config', strictViolations(props.config, props.featureGates)),
  ];
}
