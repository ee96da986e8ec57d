/** Serves a mounted certificate, such as one from cert-manager, and switches to a new one once it is trusted. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../process/clock.ts';
import { CodedError, sentenceOf } from '../../process/errors.ts';
import { repeatTask } from '../../process/repeat.ts';
import { watchDirectory } from '../../process/watch-directory.ts';
import type { ServingCertificate } from '../admission/server.ts';
import { keyPairProblem } from './authority.ts';
import { publication } from './ca-publication.ts';
import type { CertificateManager, CommonCertificateOptions } from './self-managed.ts';
import { serving } from './serving.ts';

export interface CertificateFilesOptions extends CommonCertificateOptions {
  /** The directory with `tls.crt` and `tls.key`. Whoever issues them must also set each `caBundle`. */
  readonly directory: string;
  /** Polling interval, default 60,000. A file change or a call of `refresh` takes effect immediately. */
  readonly pollMs?: number;
}

/**
 * Watches the files and writes nothing to the cluster. The files and `caBundle` may change in either order: a new
 * certificate waits until it is trusted, as long as the previous one is valid.
 */
export function followCertificateFiles(options: CertificateFilesOptions): CertificateManager {
  const { directory, log, clock = systemClock, settleMs = 10_000, pollMs = 60_000 } = options;
  const published = publication({ ...options, clock });
  const served = serving({ ...options, clock, settleMs, publication: published });
  const failed = (error: unknown): void => {
    if (served.setProblem(sentenceOf(error))) log.error('certificate files cannot be served', { error });
  };
  const task = repeatTask({ clock, failed }, pollMs, async () => {
    const [next, refreshed] = await Promise.allSettled([read(directory), published.refresh('')]);
    if (next.status === 'rejected') throw next.reason;
    const isServed = served.offer(next.value);
    if (refreshed.status === 'rejected') throw refreshed.reason;
    if (isServed) served.setProblem(undefined);
    else if (served.setProblem('the new certificate is not trusted by every caBundle yet'))
      log.warn('certificate waits to be trusted');
    return isServed && published.problems?.length === 0 ? 'done' : 'soon';
  });
  const unwatch = watchDirectory(directory, task.wake, { pollMs });
  return {
    certificate: served.first,
    refresh: task.wake,
    stop: () => {
      unwatch();
      task.stop();
      served.end();
    },
  };
}

/** Throws if certificate and key do not match, which can happen briefly during an update. */
async function read(directory: string): Promise<ServingCertificate> {
  const [certificate, key] = await Promise.all(
    ['tls.crt', 'tls.key'].map((name) => readFile(join(directory, name), 'utf8')),
  );
  const pair = { certificate: certificate ?? '', key: key ?? '' };
  const problem = keyPairProblem(pair);
  if (problem !== undefined) throw new CodedError('CERTIFICATE_FILES_INVALID', `${directory}: ${problem}`);
  return pair;
}
