/** How `server.ts` starts its Keycloak. A test that needs another kind fills this in before it imports the bed. */

import type { KeycloakOptions } from '../lab/keycloak/keycloak.ts';

export const serverOptions: { keycloak: KeycloakOptions } = { keycloak: {} };
