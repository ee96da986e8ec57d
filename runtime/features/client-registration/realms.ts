/**
 * Keeps one `Realm` for each of the platform's registrars, and tracks the realm in which each AgentRuntime is
 * registered.
 */

import { realmKey } from '../../config/providers.ts';
import type { Registrar } from '../../config/registrars.ts';
import { isEqualJson } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import type { ObjectKey } from '../../engine/types.ts';
import type { Connection } from './realm/context.ts';
import type { Realm } from './realm/realm.ts';
import type { Registration, Report, Served } from './registration.ts';

export interface Realms {
  /** Opens, reconnects and closes realms to match these registrars. */
  configure(registrars: readonly Registrar[]): void;
  /** Adds or updates an AgentRuntime's registration, and moves it if its realm or identity has changed. */
  register(served: Served): void;
  forget(key: ObjectKey): void;
  /** Returns undefined for an AgentRuntime that has not been passed to `register`. */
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
      // The workload's Secret has the same name in every realm, and pods that still use the old realm read it. So the
      // client in the new realm gets the same secret.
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
