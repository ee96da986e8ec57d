/** How programs of each release use the exported types. Nothing runs this: `npm run check` fails if it no longer compiles. */

import type { Chart } from 'cdk8s';
import * as kplus from 'cdk8s-plus-28';
import { PlusService, PlusWorkload } from '../../constructs/cdk8s-plus.ts';
import {
  Agent,
  type AgentProps,
  type AgentWorkloadProps,
  type EnvValue,
  type KeyReference,
  Tool,
} from '../../constructs/index.ts';
import type { AgentsLayer } from '../../stacks/settings.ts';

export function readsVariablesAsText({ env = {} }: AgentProps, { agents }: AgentsLayer): readonly string[] {
  const whole: Readonly<Record<string, string>> = env;
  const copy: Record<string, string> = { ...env, MORE: '1' };
  const ofStack: string | undefined = agents.agents?.['weather']?.env?.['MODEL'];
  const entries = Object.entries(env).map(([name, value]) => `${name}=${value.toUpperCase()}`);
  return [...entries, ...Object.values(whole), ...Object.values(copy), env['MODEL']?.trim() ?? '', ofStack ?? ''];
}

export function writesKeysOfSecrets(chart: Chart, variables: Readonly<Record<string, EnvValue>>): void {
  const key: KeyReference = { secret: 'openai', key: 'api-key' };
  const props: AgentProps = { image: 'a:1', env: { MODEL: 'small', KEY: key, URL: { configMap: 'c', key: 'url' } } };
  const shared: Omit<AgentProps, 'image'> = { env: variables };
  new Agent(chart, 'a', props);
  new Tool(chart, 'b', { image: 'b:1', ...shared });
  new Tool(chart, 'c', { image: 'c:1', env: { ...props.env, OTHER: { secret: 's', key: 'k', optional: true } } });
  // @ts-expect-error -- a number was never a value
  new Agent(chart, 'd', { image: 'd:1', env: { PORT: 8080 } });
  // @ts-expect-error -- nor a reference without its key
  new Agent(chart, 'e', { image: 'e:1', env: { KEY: { secret: 's' } } });
}

export function readsKeysOfSecrets({ env = {} }: AgentProps): readonly string[] {
  return Object.values(env).map((value) => (typeof value === 'string' ? value : value.key));
}

export function extendsTheProps(chart: Chart, either: AgentProps | AgentWorkloadProps): void {
  interface TeamProps extends AgentProps {
    readonly team: string;
    readonly env?: Readonly<Record<string, string>>;
  }
  class TeamAgent extends Agent {
    constructor(id: string, { team, ...props }: TeamProps) {
      super(chart, id, { ...props, labels: { team } });
    }
  }
  new TeamAgent('a', { image: 'a:1', team: 'one' });
  new Agent(chart, 'b', either);
}

export function usesRelease28(chart: Chart, agent: Agent, unknown: unknown): readonly unknown[] {
  const workload: PlusWorkload = PlusWorkload.of(agent);
  const service: PlusService = PlusService.of(agent);
  const plain: [kplus.Deployment, kplus.Service] = [workload, service];
  const parts: [kplus.Container, kplus.IServiceAccount] = [workload.container, workload.serviceAccount];
  const ingress: kplus.Ingress = service.exposeViaIngress('/a');
  new kplus.HorizontalPodAutoscaler(chart, 'scale', { target: workload, maxReplicas: 5 });
  // @ts-expect-error -- the types are those of the release, not `any`
  workload.container.mount(1);
  return [plain, parts, ingress, unknown instanceof PlusWorkload ? unknown.container.name : undefined];
}
