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

/** Every replica serves the webhooks. Only the leader runs the controllers. */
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
    // This headless Service lets a sidecar try each replica. Only the leader accepts streams, and kube-proxy might keep
    // choosing another replica. Unready addresses are published because a leader that is unready or terminating still
    // serves its streams.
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
  // On the host network, stop an old pod first. Otherwise there may be no node with free ports for the new pod.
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
