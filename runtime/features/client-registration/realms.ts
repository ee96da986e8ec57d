/** The realms of the platform's registrars, and which AgentRuntime is registered in which. */

import { realmKey } from '../../config/providers.ts';
import type { Registrar } from '../../config/registrars.ts';
import { isEqualJson } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import type { ObjectKey } from '../../engine/types.ts';
import type { Connection } from './realm/context.ts';
import type { Realm } from './realm/realm.ts';
import type { Registration, Report, Served } from './registration.ts';

export interface Realms {
  /** Opens, reconnects and closes realms, so that they are these. */
  configure(registrars: readonly Registrar[]): void;
  register(served: Served): void;
  forget(key: ObjectKey): void;
  /** For a registered AgentRuntime. */
  report(key: ObjectKey): Report | undefined;
  all(): readonly Realm[];
}

export interface RealmsOptions {
  readonly connect: (registrar: Registrar) => Connection;
  readonly open: (connection: Connection) => Realm;
}

export function createRealms({ connect, open }: RealmsOptions): Realms {
  const realms = new Map<string, Realm>();
  const placed = new Map<string, { readonly realm: Realm; readonly registration: Registration }>();
  let configured: readonly Registrar[] | undefined;

  function realmOf(registrar: Registrar): Realm {
    const realm = realms.get(realmKey(registrar)) ?? open(connect(registrar));
    realms.set(realmKey(registrar), realm);
    return realm;
  }

  return {
    configure: (registrars) => {
      if (registrars === configured) return;
      configured = registrars;
      const wanted = new Set(registrars.map(realmKey));
      for (const [url, realm] of realms) if (!wanted.has(url) && realms.delete(url)) realm.stop();
      for (const registrar of registrars) {
        const realm = realmOf(registrar);
        if (!isEqualJson(realm.registrar, registrar)) realm.reconnect(connect(registrar));
      }
    },
    register: ({ registrar, registration }) => {
      const realm = realmOf(registrar);
      const before = placed.get(keyText(registration.key));
      if (before?.realm === realm && isEqualJson(before.registration, registration)) return;
      const isMoved = before?.realm !== realm || before.registration.identity !== registration.identity;
      const secret = isMoved ? before?.realm.remove(before.registration) : undefined;
      placed.set(keyText(registration.key), { realm, registration });
      // The Secret has one name in every realm, and pods of the old realm still read it.
      realm.add(registration, before?.registration.identity === registration.identity ? secret : undefined);
    },
    forget: (key) => {
      const before = placed.get(keyText(key));
      placed.delete(keyText(key));
      before?.realm.remove(before.registration);
    },
    report: (key) => {
      const found = placed.get(keyText(key));
      return found?.realm.report(found.registration);
    },
    all: () => [...realms.values()],
  };
}
