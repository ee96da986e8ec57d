// The first agent, changed to call a tool on behalf of its user. It forwards the Authorization header and the sidecar does the rest.
import { createServer } from 'node:http';
import card from './agent-card.json' with { type: 'json' };

/** Calls the tool with the token of the request that is being served. */
async function askTool(request) {
  const answer = await fetch(process.env.TOOL_URL, { headers: { authorization: request.headers.authorization } });
  return { status: answer.status, body: await answer.text() };
}

const server = createServer(async (request, response) => {
  response.setHeader('content-type', 'application/json');
  if (request.url === '/.well-known/agent-card.json') {
    response.end(JSON.stringify(card));
    return;
  }
  const { status, body } = await askTool(request).catch((error) => ({
    status: 502,
    body: JSON.stringify({ error: String(error.cause ?? error) }),
  }));
  response.writeHead(status).end(`${body}\n`);
});
server.listen(process.env.PORT ?? 8080);

// As PID 1 of a container, Node ignores this signal unless it has a handler.
process.on('SIGTERM', () => server.close(() => process.exit()));
