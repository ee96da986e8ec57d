/**
 * Finds valid settings that probably will not do what their author expects. They are only warnings, because each has a
 * rare valid use.
 */

import { optsOutOfProxy } from '../constructs/agent-workload.ts';
import { recordOf, valuesAt } from '../constructs/pods-in-object.ts';
import { below, sentence } from '../constructs/props/refusal.ts';
import { labels } from '../runtime/api/names.ts';
import { stringsOf } from '../runtime/config/overlay.ts';
import { realmKey } from '../runtime/config/providers.ts';
import { pastedValues } from '../runtime/config/rules/pasted-values.ts';
import { compiledDefaults } from '../runtime/config/schema/platform.ts';
import { suggestion } from '../runtime/config/suggest.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import type { Settings } from './settings.ts';
import { workloadsIn } from './settings-rules.ts';
import type { AgentsSettings, PlatformSettings } from './settings-schema.ts';

/** One sentence per warning, beginning with the setting's path. `platform` is the one that a team's agents run on. */
export function warningsOf(settings: Settings, platform?: PlatformFacts): readonly string[] {
  const [path, section, found] =
    'platform' in settings
      ? ['config.rossoctl:platform', settings.platform, platformWarnings(settings.platform)]
      : ['config.rossoctl:agents', settings.agents, teamWarnings(settings.agents, platform)];
  return [...pastedValues(section, path), ...below(path, [...rewrittenDates(section), ...found]).map(sentence)];
}

/**
 * Returns a note if the platform does not create the agents' namespace. It is not a warning, because someone else may
 * create it.
 */
export function namespaceNote({ namespace }: AgentsSettings, platform: PlatformFacts | undefined): string | undefined {
  if (platform?.namespaces === undefined || [...platform.namespaces, 'default'].includes(namespace)) return undefined;
  const close = suggestion(namespace, platform.namespaces);
  const label = platform.injects.namespaces === undefined ? '' : ` with the label ${labels.enabled}=true`;
  const hint = close === undefined ? 'create it, or add it to namespaces there' : `did you mean ${close}?`;
  return `namespace ${namespace} must exist${label}, and the platform ${platform.environment} does not create it: ${hint}`;
}

/** Pulumi reads an unquoted date as a time, and hands it to the program in Go's format. */
function rewrittenDates(section: unknown): readonly Violation[] {
  return stringsOf(section)
    .filter(([, text]) => /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? [-+]\d{4} \S+$/.test(text))
    .map(([path, text]) => ({ path, message: `Pulumi has rewritten this date as "${text}"; put it in quotes` }));
}

function platformWarnings(settings: PlatformSettings): readonly Violation[] {
  const { openShift } = platformFacts('', settings);
  const unbound = (settings.namespaces ?? [])
    .filter(({ name }) => openShift?.defaultModeIn?.includes(name) === false)
    .map(({ name }) => ({
      path: 'proxyInitScc.namespaces',
      message: `does not list ${name}, so OpenShift will refuse its agents' pods; add it, or set authBridge.mode: proxy-sidecar in its defaults`,
    }));
  return [...sidecarPullSecrets(settings), ...unservedRealm(settings), ...unbound];
}

function unservedRealm({ config = {} }: PlatformSettings): readonly Violation[] {
  const { provider, url, realm } = { ...compiledDefaults.identity, ...config.identity };
  const own = realmKey({ provider, url, realm });
  const served = (config.oauthClients?.registrars ?? []).map(realmKey);
  if (served.length === 0 || served.includes(own) || config.identity === undefined) return [];
  const message = `names ${own}, where the operator will register no clients: oauthClients.registrars serve only ${served.join(', ')}`;
  return [{ path: 'config.identity', message }];
}

/**
 * Warns if only the operator has pull secrets for a registry that also has the sidecar. Agents' pods cannot use those
 * secrets.
 */
function sidecarPullSecrets({ image, imagePullSecrets = [], config = {} }: PlatformSettings): readonly Violation[] {
  const { envoyProxy, pullSecrets } = config.images ?? {};
  const [registry] = envoyProxy?.split('/') ?? [];
  if (imagePullSecrets.length === 0 || pullSecrets !== undefined || !image?.startsWith(`${registry}/`)) return [];
  const message = `is not set, although the operator needs a secret for ${registry}; name one that each namespace of agents has, or write [] if their ServiceAccounts bring it`;
  return [{ path: 'config.images.pullSecrets', message }];
}

type Workload = ReturnType<typeof workloadsIn>[number];

function teamWarnings(team: AgentsSettings, platform: PlatformFacts | undefined): readonly Violation[] {
  return workloadsIn(team).flatMap((workload) => [
    ...plainCredentials(workload),
    ...tinyMemory(workload),
    ...(platform === undefined ? [] : refusedByOpenShift(workload, team.namespace, platform)),
  ]);
}

function tinyMemory({ path, props }: Workload): readonly Violation[] {
  return ['requests', 'limits']
    .flatMap((side) => valuesAt({ path, value: props }, `resources.${side}.memory`))
    .filter(({ value }) => /^(?!0$)[\d.]{1,6}m?$/.test(String(value)))
    .map(({ path: at, value }) => ({
      path: at,
      message: `Kubernetes reads ${String(value)} as less than a megabyte; write Mi or Gi after the number`,
    }));
}

/** OpenShift assigns each namespace a range of user IDs, starting at this one. */
const firstAllottedUser = 1_000_000_000;

function refusedByOpenShift({ path, type, props }: Workload, namespace: string, platform: PlatformFacts) {
  const { environment, openShift, injects } = platform;
  if (openShift === undefined) return [];
  const { user = firstAllottedUser, runtime } = props;
  const getsProxyInit = injects[type] && !optsOutOfProxy(props) && runtime?.authBridgeMode !== 'proxy-sidecar';
  const rows = [
    [
      user < firstAllottedUser,
      `${path}.user`,
      `the platform ${environment} is set up for OpenShift, which refuses a user outside the namespace's range; leave it out`,
    ],
    [
      getsProxyInit && openShift.defaultModeIn?.includes(namespace) === false,
      path,
      `OpenShift will refuse its pods, because proxyInitScc.namespaces of the platform ${environment} does not list ${namespace}; have it added, or set runtime.authBridgeMode: proxy-sidecar`,
    ],
  ] as const;
  return rows.filter(([holds]) => holds).map(([, at, message]) => ({ path: at, message }));
}

/** Warns about environment variables that look like credentials. The message never shows the value. */
function plainCredentials({ path, props }: Workload): readonly Violation[] {
  const inTemplate = ['containers', 'initContainers']
    .flatMap((list) => valuesAt({ path, value: props }, `podTemplate.spec.${list}.*.env.*`))
    .map(({ path: at, value }) => [at, recordOf(value)['name'], recordOf(value)['value'], 'valueFrom'] as const);
  const inEnv = Object.entries<unknown>(props.env ?? {}).map(
    ([name, value]) => [`${path}.env.${name}`, name, value, '{ secret: NAME, key: KEY }'] as const,
  );
  return [...inEnv, ...inTemplate]
    .filter(([, name, value]) => typeof value === 'string' && isCredential(String(name), value))
    .map(([at, , , form]) => ({
      path: at,
      message: `looks like a credential, which anyone who reads this file or the workload can see; put it in a Secret and name that with ${form}`,
    }));
}

/** Keys of OpenAI and Anthropic, GitHub, Hugging Face, Slack, AWS and Google; a private key; a URL with a password. */
const credentialFormats = [
  /^(sk-|gh[opsu]_|github_pat_|hf_|xox[abp]-|AKIA|AIza)(?=.*[A-Z])[-\w]{16,}$/,
  /-----BEGIN [A-Z ]*PRIVATE KEY-----/,
  /^[a-z][-+a-z0-9]*:\/\/[^/:@\s]*:(?!\$)[^/@\s]+@/,
];
const credentialName = /(^|_)(API_?KEY|PASSWORD|(SECRET|ACCESS)_KEY|CLIENT_SECRET|(ACCESS|API|AUTH|BOT)_TOKEN)$/i;
/**
 * Values that are not secret: placeholder keys for local model servers, switches, paths, and references that are
 * resolved later.
 */
const harmless =
  /^(|true|false|yes|no|on|off|[01]|empty|none|ollama|lm-studio|(sk-)?(dummy|fake|unused|not?[-_ ]).*|[$/].*|\w+:\/.*)$/i;

function isCredential(name: string, value: string): boolean {
  return credentialFormats.some((format) => format.test(value)) || (credentialName.test(name) && !harmless.test(value));
}
