/** The operator's ServiceAccount, Deployment, Services and PodDisruptionBudget. */

import type { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { install, operatorPodLabels } from '../../runtime/api/names.ts';
import { release } from '../../runtime/api/release.ts';
import { replicasService } from '../../runtime/api/replicas-service.ts';
import { streamPort } from '../../runtime/api/sidecar-stream.ts';
import { type OperatorPodProps, operatorPodSpec } from './operator-pod.ts';
import { instanceLabels, platformObject } from './platform-objects.ts';

export interface OperatorDeploymentProps extends OperatorPodProps {
  readonly namespace: string;
  readonly deploymentName: string;
  readonly replicas: number;
}

const component = 'operator';

/** Two replicas by default: webhooks are served by every one of them, controllers run on the holder of the Lease. */
export class OperatorDeployment extends Construct {
  readonly deployment: ApiObject;

  constructor(scope: Construct, id: string, props: OperatorDeploymentProps) {
    super(scope, id);
    const { namespace } = props;
    const { stream } = props.ports;
    platformObject(this, 'account', {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      name: props.serviceAccountName,
      namespace,
      component,
    });
    this.deployment = platformObject(this, 'deployment', {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      name: props.deploymentName,
      namespace,
      component,
      labels: { 'app.kubernetes.io/version': release },
      content: { spec: deploymentSpec(props, instanceLabels(this)) },
    });
    platformObject(this, 'service', {
      apiVersion: 'v1',
      kind: 'Service',
      name: install.webhookService,
      namespace,
      component,
      content: {
        spec: {
          selector: operatorPodLabels,
          ports: [
            { name: 'webhook', port: 443, targetPort: 'webhook', protocol: 'TCP' },
            { name: 'metrics', port: 8080, targetPort: 'metrics', protocol: 'TCP' },
            { name: 'tls-stream', port: streamPort, targetPort: stream, protocol: 'TCP' },
          ],
        },
      },
    });
    // Only the holder of the Lease listens for sidecars, and kube-proxy may always choose another replica. A holder that is not ready
    // or is terminating still serves its streams, so it stays in DNS.
    platformObject(this, 'replicas', {
      apiVersion: 'v1',
      kind: 'Service',
      name: `${install.webhookService}${replicasService.suffix}`,
      namespace,
      component,
      content: {
        spec: {
          clusterIP: 'None',
          publishNotReadyAddresses: true,
          selector: operatorPodLabels,
          ports: [{ name: replicasService.portName, port: stream, targetPort: stream, protocol: 'TCP' }],
        },
      },
    });
    // Evict one pod at a time, but never let an unready pod block a node drain.
    platformObject(this, 'budget', {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      name: props.deploymentName,
      namespace,
      component,
      content: {
        spec: {
          maxUnavailable: 1,
          unhealthyPodEvictionPolicy: 'AlwaysAllow',
          selector: { matchLabels: operatorPodLabels },
        },
      },
    });
  }
}

function deploymentSpec(
  props: OperatorDeploymentProps,
  labels: Readonly<Record<string, string>>,
): Readonly<Record<string, unknown>> {
  // On the host's network a new pod may find no node with free ports until an old one has gone.
  const rollingUpdate = props.hostNetwork ? { maxUnavailable: 1, maxSurge: 0 } : { maxUnavailable: 0, maxSurge: 1 };
  return {
    replicas: props.replicas,
    revisionHistoryLimit: 3,
    selector: { matchLabels: operatorPodLabels },
    strategy: { type: 'RollingUpdate', rollingUpdate },
    template: {
      metadata: {
        labels: { 'app.kubernetes.io/part-of': 'rossoctl', ...operatorPodLabels, ...labels },
        annotations: { 'kubectl.kubernetes.io/default-container': 'operator' },
      },
      spec: operatorPodSpec(props),
    },
  };
}
