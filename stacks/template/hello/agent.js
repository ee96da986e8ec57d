// A very small agent, which greets whoever calls it.
import { createServer } from 'node:http';

/**
 * The sidecar has verified the token before a call arrives here, so the agent only has to read it.
 * A few calls need no token, such as health checks.
 */
function callerOf(request) {
  try {
    const [, payload] = request.headers.authorization.split('.');
    const claims = JSON.parse(Buffer.from(payload, 'base64url'));
    return claims.preferred_username ?? claims.azp ?? claims.sub;
  } catch {
    return 'stranger';
  }
}

const server = createServer((request, response) => {
  response.setHeader('content-type', 'text/plain; charset=utf-8');
  if (request.url === '/') response.end(`Hello, ${callerOf(request)}!\n`);
  else response.writeHead(404).end('This agent answers only at /.\n');
});

server.listen(8080);
process.on('SIGTERM', () => server.close());
