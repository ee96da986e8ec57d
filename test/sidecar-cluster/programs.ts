/** What runs in the pods of the test: an ordinary agent, a tool and a server of keys, as Node programs that know nothing of any sidecar. */

/** After a stall, Node's five seconds would close an idle connection on which a request has just arrived. */
const keepAlive = '{ keepAliveTimeout: 900000 }';

/** Answers what it got; `/call?u=URL` calls on with the `Authorization` it was given, as agents do. */
export const agent = `
const http = require('node:http');
http.createServer(${keepAlive}, (request, response) => {
  const { url, headers } = request;
  if (url === '/ready') return response.end('ready');
  if (url.startsWith('/.well-known/')) return response.end(JSON.stringify({ name: 'agent' }));
  if (url === '/events') {
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    let count = 0;
    const timer = setInterval(() => {
      response.write('data: ' + ++count + '\\n\\n');
      if (count === 3) { clearInterval(timer); response.end(); }
    }, 300);
    return;
  }
  if (!url.startsWith('/call?')) return response.end(JSON.stringify({ url, authorization: headers.authorization ?? '' }));
  const target = new URL(url, 'http://agent').searchParams.get('u');
  const passed = headers.authorization === undefined ? {} : { authorization: headers.authorization };
  fetch(target, { headers: passed }).then(
    async (answer) => response.end(JSON.stringify({ status: answer.status, body: await answer.text() })),
    (error) => response.end(JSON.stringify({ error: String(error.cause ?? error) })),
  );
}).listen(8080);
`;

/** Tells which credentials it was called with. */
export const tool = `
require('node:http').createServer(${keepAlive}, (request, response) => {
  response.end(JSON.stringify({ url: request.url, authorization: request.headers.authorization ?? '' }));
}).listen(8080);
`;

/** Serves the issuer's public keys, and gives whoever posts a token that says for whom it is and who asked. */
export function provider(jwks: object): string {
  const body = JSON.stringify(JSON.stringify(jwks));
  return `require('node:http').createServer(${keepAlive}, async (request, response) => {
    response.writeHead(200, { 'content-type': 'application/json' });
    if (request.method !== 'POST') return response.end(${body});
    const form = new URLSearchParams(Buffer.concat(await request.toArray()).toString());
    const basic = Buffer.from((request.headers.authorization ?? '').slice('Basic '.length), 'base64').toString();
    response.end(JSON.stringify({
      access_token: 'for-' + form.get('audience') + '-by-' + basic.split(':')[0],
      token_type: 'Bearer',
      issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
      expires_in: 300,
    }));
  }).listen(8080);`;
}

/** Asks a URL, perhaps with a token, by a connection of its own, and prints what came as one line of JSON. */
const ask = `
process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
async function ask(url, token) {
  try {
    const headers = { connection: 'close', ...(token && { authorization: 'Bearer ' + token }) };
    const answer = await fetch(url, { headers, signal: AbortSignal.timeout(60000) });
    const [challenge, retryAfter] = ['www-authenticate', 'retry-after'].map((name) => answer.headers.get(name));
    console.log(JSON.stringify({ status: answer.status, challenge, retryAfter, body: await answer.text() }));
  } catch (error) {
    console.log(JSON.stringify({ error: String(error.cause?.code ?? error.cause ?? error) }));
  }
}`;

/** URL and token are its arguments. */
export const askingOnce = `${ask}
ask(...process.argv.slice(1));
`;

/** Each line of its input is a URL and a token, as a JSON array. */
export const asking = `${ask}
(async () => {
  for await (const line of require('node:readline').createInterface(process.stdin)) await ask(...JSON.parse(line));
})();
`;

/** Listens only after so many seconds, and ends at once when it is asked to. */
export function slowAgent(seconds: number): string {
  return `process.on('SIGTERM', () => process.exit());
  setTimeout(() => require('node:http').createServer(${keepAlive}, (request, response) => {
    response.end(process.env.RELEASE);
  }).listen(8080), ${seconds * 1000});`;
}

/**
 * Calls each URL of the JSON object CALLS with its token five times a second, keeping its connections, and prints each result as a line of
 * JSON. While the machine stalls it, it cannot notice that an idle connection was closed. Only then does it repeat a call whose connection
 * was reset, and the line of that call names the error in `repeatedAfter`.
 */
export const steadyCaller = `
let [tickMs, stallEndMs] = [Date.now(), 0];
function tick() {
  if (Date.now() - tickMs > 1000) stallEndMs = Date.now();
  tickMs = Date.now();
}
for (const [url, token] of Object.entries(JSON.parse(process.env.CALLS))) {
  setInterval(() => {
    tick();
    const atMs = tickMs;
    let repeatedAfter;
    const print = (result) => console.log(JSON.stringify({ url, atMs, repeatedAfter, ...result }));
    const call = () => fetch(url, { headers: token ? { authorization: 'Bearer ' + token } : {} });
    call()
      .catch((error) => {
        tick();
        if (stallEndMs < atMs || !/UND_ERR_SOCKET|ECONNRESET|EPIPE/.test(error.cause?.code)) throw error;
        repeatedAfter = error.cause.code;
        return call();
      })
      .then(async (answer) => print({ status: answer.status, body: (await answer.text()).slice(0, 40) }))
      .catch((error) => print({ error: String(error.cause?.code ?? error) }));
  }, 200);
}
`;

/**
 * Exits on SIGTERM, which ends its stream, as Python's servers do. Otherwise the stream is completed eight seconds after the sidecar
 * has stopped being ready, so after the default sleep.
 */
export const streamingAgent = `
let stream;
process.on('SIGTERM', () => process.exit());
const watch = setInterval(async () => {
  if (stream === undefined || (await fetch('http://127.0.0.1:15125/readyz').catch(() => undefined))?.status !== 503) return;
  clearInterval(watch);
  setTimeout(() => stream.end('completed'), 8000);
}, 500);
require('node:http').createServer((request, response) => {
  if (!request.url.endsWith('/stream')) return response.end(stream === undefined ? 'idle' : 'streaming');
  stream = response;
  stream.write('working ');
}).listen(8080);
`;
