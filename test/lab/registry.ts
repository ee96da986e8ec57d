// The image registry of a lab: Debian's docker-registry beside the cluster, with TLS from a private authority that the node trusts.
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import tls from 'node:tls';
import { type Architecture, architectures as allArchitectures } from '../../images/settings.ts';
import { pushBaseImages } from './base-images.ts';
import { type Component, untilReady } from './component.ts';
import { exclusively } from './exclusive.ts';
import { labDir } from './locations.ts';
import { ensureRegistry } from './node/debian-program.ts';
import { trustedRegistriesDir } from './node/node-files.ts';
import { nodeLab } from './outside-service.ts';
import { besideLab, type Owner, theLab } from './owner.ts';
import { findFreePort } from './ports.ts';
import { isRunning } from './process-identity.ts';
import { type Report, timed } from './progress.ts';
import { certificateFiles, writeRegistryCertificate } from './registry-certificate.ts';

export interface LabRegistry {
  /** `HOST:PORT`, the same for this machine and for the node. */
  readonly address: string;
  /** What a user's command needs: the registry's authority, and the mirror that holds the base images. */
  readonly env: { readonly NODE_EXTRA_CA_CERTS: string; readonly ROSSOCTL_IMAGE_MIRROR: string };
}

const component = 'docker-registry';

/**
 * The lab's registry, started if it is not running, with the base images for `architectures`. It ends with the lab.
 * The calling process trusts it from then on. The digests of the bases depend on `architectures`.
 */
export function ensureLabRegistry(
  lab: string,
  report: Report,
  architectures: readonly Architecture[] = allArchitectures,
): Promise<LabRegistry> {
  const { hostAddress } = nodeLab(lab, 'the registry');
  const owner = theLab(lab, 'registry');
  const onWait = (): void => report('Waiting for another command that starts the registry of this lab …');
  return exclusively(`registry ${owner.dir}`, onWait, async () => {
    const { authority, ...served } = certificateFiles(owner.dir);
    const addressFile = join(owner.dir, 'address');
    if (!existsSync(addressFile)) {
      await writeRegistryCertificate(owner.dir, hostAddress);
      writeFileSync(addressFile, `${hostAddress}:${await findFreePort()}`);
    }
    const address = readFileSync(addressFile, 'utf8');
    if (!besideLab(lab).some((each) => each.component === component && isRunning(each))) {
      await startRegistry(owner, { http: { addr: address, tls: served } }, report);
    }
    cpSync(authority, join(trustedRegistriesDir(labDir(lab)), address, 'ca.crt'));
    tls.setDefaultCACertificates([...tls.getCACertificates(), readFileSync(authority, 'utf8')]);
    const mirror = `${address}/mirror`;
    await timed(report, 'registry with base images', () => pushBaseImages(mirror, architectures, report));
    return { address, env: { NODE_EXTRA_CA_CERTS: withExtraAuthorities(authority), ROSSOCTL_IMAGE_MIRROR: mirror } };
  });
}

/**
 * NODE_EXTRA_CA_CERTS can name only one file, so the new authority is combined with those already in it, which npm may
 * need.
 */
function withExtraAuthorities(authority: string): string {
  const file = `${authority}.and-extra.pem`;
  writeFileSync(file, [readFileSync(authority, 'utf8'), ...tls.getCACertificates('extra')].join('\n'));
  return file;
}

/** Sections of the registry's configuration file. */
export interface RegistryConfig {
  readonly http: { readonly addr: string; readonly tls?: { readonly certificate: string; readonly key: string } };
  readonly auth?: object;
}

/** Starts a registry that keeps its images in the owner's folder, and waits until it listens. */
export async function startRegistry(owner: Owner, config: RegistryConfig, report: Report): Promise<Component> {
  const { dir } = owner;
  const storage = { filesystem: { rootdirectory: join(dir, 'storage') } };
  const file = join(dir, 'config.yml');
  writeFileSync(file, JSON.stringify({ version: 0.1, log: { level: 'warn' }, storage, ...config }));
  const program = await ensureRegistry(report);
  const started = owner.start({ component, program, parameters: ['serve', file], logPath: join(dir, 'log'), cwd: dir });
  await untilReady(started, () => listens(new URL(`tcp://${config.http.addr}`)));
  return started;
}

function listens({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(Number(port), hostname, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
