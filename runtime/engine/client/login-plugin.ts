/** Runs the credential plugin of a kubeconfig (`exec`), which may prompt the user. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename } from 'node:path';
import { isatty } from 'node:tty';
import { member } from '../../encoding/json.ts';
import { kubeconfigDocument } from '../../encoding/kubeconfig-text.ts';
import { errorCode, sentenceOf } from '../../process/errors.ts';
import type { Context, Environment } from './kubeconfig-files.ts';
import type { Section } from './kubeconfig-section.ts';

export interface Login {
  readonly token: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** The expiry in milliseconds since 1970, or infinity if the plugin reports none. */
  readonly untilMs: number;
}

/**
 * The plugin inherits standard error, and also the terminal if it may be interactive. There is no timeout, because it
 * may wait for the user.
 */
export async function runLoginPlugin(exec: Section, context: Context, env: Environment): Promise<Login> {
  const name = exec.text('command');
  if (name === undefined) throw exec.error('command is missing: name the login plugin');
  const interactive = isInteractive(exec, name);
  const info = {
    kind: 'ExecCredential',
    apiVersion: exec.text('apiVersion') ?? 'client.authentication.k8s.io/v1beta1',
    spec: { cluster: exec.flag('provideClusterInfo') ? clusterInfo(context) : undefined, interactive },
  };
  const own = exec.sections('env').map((each) => [each.text('name') ?? '', each.text('value') ?? ''] as const);
  const command = basename(name) === name ? name : (exec.path('command') ?? name);
  const child = spawn(command, exec.texts('args'), {
    env: { ...env, ...Object.fromEntries(own), KUBERNETES_EXEC_INFO: JSON.stringify(info) },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const output: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => output.push(chunk));
  await once(child, 'close').catch((cause: unknown) => {
    const hint = (exec.text('installHint') ?? 'install it').replaceAll(/[^\P{Cc}\n\t]/gu, '').trim();
    const why = errorCode(cause) === 'ENOENT' ? `was not found: ${hint}` : `cannot be started: ${sentenceOf(cause)}`;
    throw exec.error(`the login plugin ${command} ${why}`, cause);
  });
  if (child.exitCode !== 0) {
    const end = child.signalCode ?? `exit code ${child.exitCode}`;
    throw exec.error(`the login plugin ${name} ended with ${end}: see its output above, and log in again`);
  }
  const login = loginOf(Buffer.concat(output));
  if (login !== undefined) return login;
  throw exec.error(
    `the login plugin ${name} printed no ExecCredential with a token, or with a certificate and its key: check its args`,
  );
}

function isInteractive(exec: Section, name: string): boolean {
  const mode = exec.text('interactiveMode') ?? 'IfAvailable';
  if (!['Never', 'IfAvailable', 'Always'].includes(mode))
    throw exec.error('interactiveMode must be Never, IfAvailable or Always');
  if (mode === 'Always' && !isatty(0))
    throw exec.error(`the login plugin ${name} needs a terminal (interactiveMode: Always): run the command in one`);
  return mode !== 'Never' && isatty(0);
}

function clusterInfo({ cluster }: Context) {
  const extension = cluster
    .sections('extensions')
    .find((each) => each.text('name') === 'client.authentication.k8s.io/exec');
  return {
    server: cluster.text('server'),
    'tls-server-name': cluster.text('tls-server-name'),
    'insecure-skip-tls-verify': cluster.flag('insecure-skip-tls-verify') || undefined,
    'certificate-authority-data': cluster.content('certificate-authority')?.toString('base64'),
    'proxy-url': cluster.text('proxy-url'),
    'disable-compression': cluster.flag('disable-compression') || undefined,
    config: extension?.fields['extension'] ?? null,
  };
}

/** Parses the plugin's output. Like kubectl, it accepts JSON or YAML. */
function loginOf(output: Buffer): Login | undefined {
  let status: unknown;
  try {
    status = member(kubeconfigDocument(output)?.toJS(), 'status');
  } catch {
    return undefined;
  }
  const [token, cert, key, end] = ['token', 'clientCertificateData', 'clientKeyData', 'expirationTimestamp']
    .map((name) => member(status, name))
    .map((value) => (typeof value === 'string' && value !== '' ? value : undefined));
  if ((token ?? cert) === undefined || (cert === undefined) !== (key === undefined)) return undefined;
  // Go's zero time, in the year 1, means that the credentials do not expire.
  const endMs = Date.parse(end ?? '');
  return { token, cert, key, untilMs: endMs > 0 ? endMs : Infinity };
}
