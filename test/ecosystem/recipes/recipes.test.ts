/** The recipes of docs/reference/recipes.md with the real frameworks, behind the real sidecar, with tokens of a real Keycloak. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, afterEach, test } from 'node:test';
import { saveNote } from '../../../examples/recipes/mcp-client.ts';
import { projectDir } from '../../lab/locations.ts';
import { crowd, type Platform, receipt, recipesDir, startRecipeBed } from './bed.ts';
import { agentClient, toolClient } from './realm.ts';

const bed = await startRecipeBed();
after(() => bed.stop());

const usersOnly = { noToken: 'deny' };
const agentToo = { noToken: 'client-credentials' };
const eachTheirOwn = crowd.map(({ user, question }) => receipt(question, user));
const allAs = (user: string, audience?: string) => crowd.map(({ question }) => receipt(question, user, audience));
const usersIn = (answers: readonly string[]) => [...new Set(answers.map((each) => /: user (\S+),/.exec(each)?.[1]))];

afterEach(() => {
  // A JWT begins with eyJ.
  const leaks = bed.model.received
    .splice(0)
    .filter((it) => it.authorization !== 'Bearer model-key' || /eyJ/.test(it.all));
  assert.deepEqual(leaks, [], 'the model gets its API key and no token');
});

interface Recipe {
  readonly title: string;
  readonly platform: Platform;
  readonly name: string;
  readonly model?: string;
  /** Parts of the error that the SDK raises when the sidecar refuses its call. */
  readonly prints: readonly string[];
}

const guide = readFileSync(path.join(projectDir, 'docs/reference/recipes.md'), 'utf8');
const mcpError = 'MCPError: this agent has no route';
const taskGroup = 'unhandled errors in a TaskGroup';

const recipes: readonly Recipe[] = [
  { title: 'a2a-sdk', platform: 'mcp2', name: 'a2a_client', prints: ['Failed to fetch agent card'] },
  { title: 'the MCP Python client', platform: 'mcp2', name: 'mcp_client', prints: [taskGroup, mcpError] },
  {
    title: 'the OpenAI Agents SDK',
    platform: 'mcp2',
    name: 'openai_agent',
    model: 'mock',
    prints: [taskGroup, mcpError],
  },
  {
    title: 'LangGraph',
    platform: 'mcp1',
    name: 'langgraph_agent',
    model: 'openai:mock',
    prints: [taskGroup, "Client error '403 Forbidden'"],
  },
  { title: 'Pydantic AI', platform: 'mcp2', name: 'pydantic_agent', model: 'openai-chat:mock', prints: [mcpError] },
  { title: '@a2a-js/sdk', platform: 'node', name: 'a2a-client', prints: ['Failed to fetch Agent Card'] },
  { title: '@modelcontextprotocol/sdk', platform: 'node', name: 'mcp-client', prints: ['Error POSTing to endpoint'] },
];

for (const { title, platform, name, model = '', prints } of recipes) {
  test(`${title}: overlapping calls each carry their own user, and a refusal reads as the guide says`, async () => {
    await bed.route(usersOnly);
    const agent = await bed.agent(platform, name, { MODEL: model });
    assert.deepEqual(await agent.askTogether(), eachTheirOwn);

    await bed.route();
    const refusal = await agent.ask('alice', 'refused');
    for (const text of prints) {
      assert.ok(refusal.includes(text), refusal);
      assert.ok(guide.includes(text), `the guide does not mention: ${text}`);
    }
  });
}

for (const [platform, name] of [
  ['mcp2', 'function_in_openai'],
  ['mcp1', 'function_in_langgraph'],
] as const) {
  test(`the recipe for any framework keeps users apart, and never calls as the agent: ${name}`, async () => {
    await bed.route(agentToo);
    const agent = await bed.agent(platform, name);
    assert.deepEqual(await agent.askTogether(), eachTheirOwn);
    assert.match(await agent.ask('alice', 'lost'), /^failed: .*no user/);
  });
}

test('the user follows asyncio.to_thread, and a call from a plain thread pool fails', async () => {
  await bed.route(agentToo);
  const agent = await bed.agent('mcp2', 'function_in_thread');
  assert.deepEqual(await agent.askTogether(), eachTheirOwn);
  assert.match(await agent.ask('alice', 'pool'), /^failed: .*no user/);
});

test('a tool that is made for its request keeps its user in a plain thread pool', async () => {
  await bed.route(usersOnly);
  const agent = await bed.agent('mcp2', 'own_threads');
  assert.deepEqual(await agent.askTogether(), eachTheirOwn);
});

test('a tool reads its user and calls onward for that user', async () => {
  await bed.route(usersOnly);
  await using tool = await bed.start([bed.python.mcp2, path.join(recipesDir, 'mcp_tool.py')]);
  const url = `http://${bed.podIp}:8000/mcp`;
  const answers = await bed.together((user, question) => saveNote(url, question, `Bearer ${bed.tokens[user]}`));
  assert.deepEqual(answers, eachTheirOwn, tool.output());
});

test('a connection at start is refused unless the route lets the agent call as itself', async () => {
  await bed.route(usersOnly);
  await assert.rejects(bed.agent('mcp2', 'shared_connection'), /MCPError: the agent sent no token/);
  await assert.rejects(bed.agent('mcp1', 'langgraph_at_start'), /401 Unauthorized/);
});

for (const [platform, name, failure] of [
  ['mcp1', 'langgraph_at_start', /^failed: .*no user/],
  ['mcp2', 'shared_connection', /^failed: .*no user/],
  // This SDK hands the failure to the model, and the mock model repeats it.
  ['mcp2', 'shared_connection_in_openai', /^An error occurred while running the tool/],
] as const) {
  test(`opened at start, calls carry their own user, and one without a user fails alone: ${name}`, async () => {
    await bed.route(agentToo);
    const agent = await bed.agent(platform, name);
    assert.deepEqual(await agent.askTogether(), eachTheirOwn);
    assert.match(await agent.ask('alice', 'lost'), failure);
    assert.equal(await agent.ask('bob', 'next'), receipt('next', 'bob'));
  });
}

test('a shared connection does not let users share a session, and works with an older tool that has none', async () => {
  await bed.route(agentToo);
  const withSession = await bed.agent('mcp2', 'shared_session', { OLDER_TOOL_URL: `${bed.calledUrl}/sessions/mcp` });
  assert.match(await withSession.ask('alice', 'note'), /^failed: .*the tool keeps a session/);
  const without = await bed.agent('mcp2', 'shared_session', { OLDER_TOOL_URL: `${bed.calledUrl}/stateless/mcp` });
  assert.deepEqual(await without.askTogether(), eachTheirOwn);
});

for (const [platform, name] of [
  ['mcp2', 'global_variable'],
  ['node', 'global-variable'],
  ['mcp2', 'shared_headers'],
  ['mcp1', 'hook_at_first_use'],
] as const) {
  test(`a mistake is caught in which one user's token serves both: ${name}`, async () => {
    await bed.route(agentToo);
    const agent = await bed.agent(platform, name);
    const answers = await agent.askTogether();
    assert.deepEqual(answers, allAs(usersIn(answers)[0] === 'alice' ? 'alice' : 'bob'));
  });
}

test('with mcp 1, a hook on a connection from the start sees no user, so every call is made as the agent', async () => {
  await bed.route(agentToo);
  const agent = await bed.agent('mcp1', 'hook_at_start');
  // Keycloak adds the audience `account` to a client's own token.
  const asAgent = allAs(`service-account-${agentClient}`, `['${toolClient}', 'account']`);
  assert.deepEqual(await agent.askTogether(), asAgent);
});
