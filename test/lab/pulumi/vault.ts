// A secrets provider for stacks without secrets. With a passphrase, deriving its key is more than half of the CLI's CPU time.
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { json } from 'node:stream/consumers';
import { portOf } from '../../../runtime/process/listen.ts';

/** For `pulumi stack init`. */
export const secretsProviderFlag = '--secrets-provider=hashivault://test';

/** Implements `encrypt` and `decrypt` of Vault's transit engine by returning the input unchanged. */
const transit: RequestListener = (request, response) => {
  json(request).then(
    (body) => {
      const { plaintext, ciphertext } = body as Readonly<Record<string, string>>;
      return response.end(JSON.stringify({ data: { plaintext: ciphertext, ciphertext: plaintext } }));
    },
    () => response.destroy(),
  );
};

/** Serves until this process ends; returns the variables that lead the CLI to it. */
export async function startVault(): Promise<Readonly<Record<string, string>>> {
  const server = createServer(transit).unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { VAULT_SERVER_URL: `http://127.0.0.1:${portOf(server)}`, VAULT_SERVER_TOKEN: 'a test' };
}
