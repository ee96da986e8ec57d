/**
 * The program of the `client-registration` container. It registers the agent as a client in Keycloak, writes the
 * credentials to files, and repeats this every five minutes.
 */

import { createIdpClient } from '../oauth/fetch.ts';
import { maxAdminBytes } from '../oauth/keycloak-admin.ts';
import { exchangeProblem, registerClient } from '../oauth/register-client.ts';
import { delayMs } from '../process/back-off.ts';
import { type Clock, pause, systemClock } from '../process/clock.ts';
import { sentenceOf } from '../process/errors.ts';
import type { Log } from '../process/types.ts';
import { openCredentials, writeCredentials } from './outbound/files.ts';
import { openFinder } from './outbound/find.ts';
import type { Running } from './running.ts';
import type { RegistrationSettings } from './settings.ts';

const backOff = { baseMs: 1_000, capMs: 60_000, jitter: 0 };
/**
 * The interval between registrations, and so the longest time until a secret that was changed in Keycloak reaches the
 * files.
 */
const repeatMs = 300_000;

/** Runs until stopped. Retries while Keycloak or the admin credentials are unavailable, and logs each reason once. */
export async function startRegistrar(
  settings: RegistrationSettings,
  { log, clock = systemClock }: { readonly log: Log; readonly clock?: Clock },
): Promise<Running> {
  // The resolver reads /etc/hosts only once, before the agent starts. Otherwise the agent could edit the file and
  // receive the admin secret.
  const idp = createIdpClient({
    connections: 1,
    maxBytes: maxAdminBytes,
    resolve: await openFinder(),
    authorities: settings.idpAuthorities,
  });
  const admin = await openCredentials({ directory: settings.adminCredentialsDir, log });
  const stopping = new AbortController();
  let isServerChecked = false;
  const running = keepRegistered();

  async function keepRegistered(): Promise<void> {
    let failures = 0;
    let logged: string | undefined;
    while (!stopping.signal.aborted) {
      const problem = await register().catch((error: unknown) => sentenceOf(error));
      if (problem !== undefined && problem !== logged) log.error('the agent is not registered', { reason: problem });
      logged = problem;
      const ms = problem === undefined ? repeatMs : delayMs(backOff, failures++, () => 0);
      if (problem === undefined) failures = 0;
      await pause(clock, ms, stopping.signal);
    }
  }

  /** Returns the reason for a failure, or undefined. */
  async function register(): Promise<string | undefined> {
    const { clientId, tokenUrl, credentialsDir } = settings;
    const credentials = admin.current;
    if (credentials.kind === 'missing' || credentials.secret === undefined) return missingAdmin(settings);
    const registration = { idp, clientId, tokenUrl, admin: { id: credentials.id, secret: credentials.secret } };
    const secret = await registerClient(registration);
    if ('problem' in secret) return secret.problem;
    const isChanged = await writeCredentials(credentialsDir, { id: clientId, secret: secret.value });
    if (isChanged) log.info('the agent is registered', { client: clientId });
    // This is only a warning, because inbound calls and the client credentials grant work without token exchange.
    const reason = isServerChecked ? undefined : await exchangeProblem(registration);
    isServerChecked = true;
    if (reason !== undefined) log.warn('tokens cannot be exchanged', { reason });
    return undefined;
  }

  return {
    failed: new Promise(() => undefined),
    stop: async () => {
      stopping.abort();
      admin.stop();
      await idp.close();
      await running;
    },
  };
}

function missingAdmin({ adminCredentialsDir }: RegistrationSettings): string {
  return `there are no admin credentials in ${adminCredentialsDir}: make the Secret that identity.adminCredentialsSecret names in this namespace, with keys client-id.txt and client-secret.txt`;
}
