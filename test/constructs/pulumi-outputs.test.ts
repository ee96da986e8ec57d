/** A construct that is given a Pulumi Output says so, and points to the components. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { output, secret } from '@pulumi/pulumi';
import { App, Chart } from 'cdk8s';
import {
  Agent,
  AgentCard,
  AgentNamespace,
  AgentPlatform,
  AgentRuntime,
  NamespaceDefaults,
  Tool,
} from '../../constructs/index.ts';

const text = () => output('text') as never;
const image = 'example.test/agent:1';
const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'w' };
const rows: readonly (readonly [path: string, make: (chart: Chart) => unknown])[] = [
  ['image', (chart) => new Agent(chart, 'c', { image: text() })],
  ['name', (chart) => new Agent(chart, 'c', { image, name: text() })],
  ['args[1]', (chart) => new Agent(chart, 'c', { image, args: ['-v', text()] })],
  ['env.KEY', (chart) => new Tool(chart, 'c', { image, env: { KEY: secret('key') as never } })],
  ['env.KEY.secret', (chart) => new Tool(chart, 'c', { image, env: { KEY: { secret: text(), key: 'k' } } })],
  ['config.identity.url', (chart) => new AgentPlatform(chart, 'c', { image, config: { identity: { url: text() } } })],
  ['name', (chart) => new AgentNamespace(chart, 'c', { name: text() })],
  ['config.identity.url', (chart) => new NamespaceDefaults(chart, 'c', { config: { identity: { url: text() } } })],
  ['skills[0]', (chart) => new AgentRuntime(chart, 'c', { target, type: 'agent', skills: [text()] })],
  ['target.name', (chart) => new AgentCard(chart, 'c', { target: { ...target, name: text() } })],
];
for (const [path, make] of rows) {
  test(`an Output as ${path}: ${/new (\w+)/.exec(String(make))?.[1]}`, () => {
    const message = `[chart/c] ${path}: is a Pulumi Output, but a cdk8s app holds only plain values; use the components Platform, Agent and Tool of rossoctl/pulumi, which accept Outputs`;
    assert.throws(() => make(new Chart(new App(), 'chart', { namespace: 'team1' })), { message });
  });
}
