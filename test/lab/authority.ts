// The lab's certificate authority. It is the upstream authority of the lab's SPIRE, and it can also issue SVIDs
// directly.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Authority, authorityOf, createAuthority } from '../support/svid.ts';
import { LabError } from './lab-error.ts';
import { labDir } from './locations.ts';

/** The trust domain of every lab. */
export const trustDomain = 'lab.local';

/** Returns the lab's authority, creating it on first use. It is deleted with the lab. */
export async function labAuthority(lab: string): Promise<Authority> {
  const dir = join(labDir(lab), 'authority');
  const [certificate, key] = [join(dir, 'ca.crt'), join(dir, 'ca.key')];
  if (existsSync(key)) return authorityOf(readFileSync(certificate, 'utf8'), readFileSync(key, 'utf8'));
  const authority = await createAuthority(`lab ${lab}`);
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  writeFileSync(certificate, authority.pem);
  writeFileSync(key, authority.keyPem, { mode: 0o600 });
  return authority;
}

const daySeconds = 86_400;

/**
 * Issues a one-day SVID for `agent` (`namespace/account`), and writes `svid.pem`, `svid_key.pem` and `bundle.crt` into
 * `folder`. Returns the SPIFFE ID.
 */
export async function writeSvid(lab: string, agent: string, folder: string): Promise<string> {
  const [namespace, account, ...more] = agent.split('/');
  if (!namespace || !account || more.length > 0) {
    throw new LabError(`"${agent}" is no agent: write its namespace and its ServiceAccount, such as team1/weather`);
  }
  if (!existsSync(folder)) throw new LabError(`There is no folder ${folder}.`);
  const authority = await labAuthority(lab);
  const id = `spiffe://${trustDomain}/ns/${namespace}/sa/${account}`;
  const svid = await authority.issue(id, { notAfter: new Date(Date.now() + daySeconds * 1000) });
  writeFileSync(join(folder, 'svid.pem'), svid.chain);
  writeFileSync(join(folder, 'svid_key.pem'), svid.key, { mode: 0o600 });
  writeFileSync(join(folder, 'bundle.crt'), authority.pem);
  return id;
}
