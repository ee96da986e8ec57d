// A tool that answers with the user and the audience of the token that it receives.
import { createServer } from 'node:http';

/** The sidecar has already verified the token. Without a sidecar, anybody could forge these claims. */
function claimsOf(authorization = '') {
  try {
    return JSON.parse(Buffer.from(authorization.split('.')[1], 'base64url').toString());
  } catch {
    // Open paths, such as /healthz, reach the tool without a valid token.
    return {};
  }
}

const server = createServer((request, response) => {
  const claims = claimsOf(request.headers.authorization);
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ user: claims?.preferred_username, audience: claims?.aud }));
});
server.listen(process.env.PORT ?? 8080);

// As PID 1 of a container, Node ignores this signal unless it has a handler.
process.on('SIGTERM', () => server.close(() => process.exit()));
