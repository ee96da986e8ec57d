/** Registrations, clients and a registrar for the tests of this folder. */

import { type Registrar, registrarsIn } from '../../../../runtime/config/registrars.ts';
import type { RegistrarText } from '../../../../runtime/config/schema/oauth-clients.ts';
import { compiledDefaults } from '../../../../runtime/config/schema/platform.ts';
import type { Log } from '../../../../runtime/engine/types.ts';
import type { OwnClient } from '../../../../runtime/features/client-registration/provider.ts';
import type { Registration } from '../../../../runtime/features/client-registration/registration.ts';

export function registrarOf(text: RegistrarText): Registrar {
  const oauthClients = { ...compiledDefaults.oauthClients, registrars: [text] };
  return registrarsIn({ ...compiledDefaults, oauthClients })[0] as Registrar;
}

export const registrar: Registrar = registrarOf({ url: 'https://idp.example', realm: 'agents' });

/** The registration of the Deployment `NAMESPACE/NAME`, whose client has that ID and a secret. */
export function registrationOf(path: string, more: Partial<Registration> = {}): Registration {
  const [namespace = '', name = ''] = path.split('/');
  return {
    key: { namespace, name },
    workload: { apiVersion: 'apps/v1', kind: 'Deployment', name, uid: `uid-${name}` },
    type: 'agent',
    identity: path,
    method: 'client-secret',
    logsIn: true,
    spiffeId: `spiffe://example/ns/${namespace}/sa/${name}`,
    audiences: [],
    callers: ['./*'],
    hasLongTasks: false,
    allowsToolLogin: false,
    isRetained: false,
    secretDays: 0,
    rotationRequest: '',
    checkRequest: '',
    wasRegistered: false,
    revision: '1',
    ...more,
  };
}

export function clientOf(path: string, more: Partial<OwnClient> = {}): OwnClient {
  const workload = path.replace('/', '/Deployment/');
  return { identity: path, clientId: path, workload, isRetained: false, audiences: [], ...more };
}

/** A log that appends the level of each line to `levels`. */
export function logOfLevels(levels: string[]): Log {
  const at = (level: string) => () => void levels.push(level);
  return { info: at('info'), warn: at('warn') } as unknown as Log;
}
