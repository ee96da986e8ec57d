/** The organization's conventions for agents, as one Pulumi component that all teams share. */

import { all, ComponentResource, type ComponentResourceOptions, type Output } from '@pulumi/pulumi';
import { ApiObject, App, Chart } from 'cdk8s';
import { Agent, type AgentProps, ExternalPlatform, RequireDigest } from 'rossoctl';
import { KubernetesApp, type KubernetesAppArgs } from 'rossoctl/stacks/kubernetes-app';
import { externalPlatformProps, type PlatformFacts } from 'rossoctl/stacks/platform-facts';

/** The arguments of `AgentTeam`. */
export interface AgentTeamArgs extends Omit<KubernetesAppArgs, 'app'> {
  /** The output of the platform's stack. */
  readonly platform: PlatformFacts;
  /** The team's namespace, which the platform creates. */
  readonly namespace: string;
  /** The agents by name. The organization's defaults are user 1000, two replicas and strict mutual TLS. */
  readonly agents: Readonly<Record<string, Omit<AgentProps, 'name' | 'namespace'>>>;
}

/**
 * A team's agents under the organization's rules: labelled with the team, protected by a PodDisruptionBudget, and pinned by digest
 * if the platform requires it. Throws, before anything is created, on a namespace that the platform does not watch and on what the
 * constructs refuse.
 */
export class AgentTeam extends ComponentResource {
  /** The in-cluster URL of each agent. It resolves once the agents are ready. */
  readonly endpoints: Output<Readonly<Record<string, string>>>;

  constructor(team: string, args: AgentTeamArgs, opts: ComponentResourceOptions = {}) {
    super('example:agents:AgentTeam', team, {}, opts);
    const { platform, namespace, agents, ...treatment } = args;
    refuseUnwatched(platform, namespace);
    const app = new App();
    new ExternalPlatform(app, 'platform', externalPlatformProps(platform));
    if (platform.requireImageDigest) app.with(new RequireDigest());
    const chart = new Chart(app, team, { namespace, disableResourceNameHashes: true });
    // The operator of an earlier release does not remove the scheduling gate.
    const schedulingGate = platform.removesGate === true;
    const endpoints = Object.entries(agents).map(([name, props]) => [
      name,
      standardAgent(chart, name, { team, props: { schedulingGate, ...props } }).url,
    ]);
    const { urns } = new KubernetesApp(team, { app, ...treatment }, { parent: this });
    this.endpoints = all([...urns]).apply(() => Object.fromEntries(endpoints) as Readonly<Record<string, string>>);
    this.registerOutputs({ endpoints: this.endpoints });
  }
}

function refuseUnwatched({ environment, watched }: PlatformFacts, namespace: string): void {
  if (watched === undefined || watched.includes(namespace)) return;
  throw new Error(
    `namespace ${namespace} is not watched by the platform ${environment}, which watches ${watched.join(', ')}: have it added there, or choose one of those`,
  );
}

interface Member {
  readonly team: string;
  readonly props: Omit<AgentProps, 'name' | 'namespace'>;
}

function standardAgent(chart: Chart, name: string, { team, props }: Member): Agent {
  const agent = new Agent(chart, name, {
    user: 1000,
    replicas: 2,
    enableServiceLinks: false,
    ...props,
    name,
    labels: { ...props.labels, 'example.com/team': team },
    runtime: { mtlsMode: 'strict', ...props.runtime },
  });
  const disruption = new ApiObject(chart, `${name}-disruption`, {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name },
    spec: { maxUnavailable: 1, selector: { matchLabels: { 'app.kubernetes.io/name': name } } },
  });
  disruption.addDependency(agent.workload);
  return agent;
}
