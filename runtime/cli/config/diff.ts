/**
 * Compares the settings that a sidecar reports with those it should have, and formats the result for `rossoctl config
 * diff`.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { annotations } from '../../api/names.ts';
import { componentsOf } from '../../config/injection/components.ts';
import { parseSettingsAnnotation, podSettings, settingOf } from '../../config/injection/pod-settings.ts';
import { sidecarVariables } from '../../config/injection/sidecar-variables.ts';
import { type NothingToSend, newPodsOnly, wantedSettingsIn } from '../../config/injection/wanted-settings.ts';
import type { Layers } from '../../config/layers.ts';
import { mergeLayers } from '../../config/merge.ts';
import { sourceOf, variablePaths } from '../../config/origins.ts';
import { masked } from '../../config/problem.ts';
import { isObject, member } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';

/** The content of the sidecar's page `/settings`. */
export interface RunningSettings {
  readonly version: string;
  readonly settings: Readonly<Record<string, string>>;
  /** The reason for the agent's quarantine, or null if it is not in quarantine. */
  readonly quarantine: string | null;
}

/** Returns undefined if the text is not a sidecar's settings page. */
export function parseSettingsPage(text: string): RunningSettings | undefined {
  try {
    const page: unknown = JSON.parse(text);
    const [version, settings] = [member(page, 'version'), member(page, 'settings')];
    if (typeof version !== 'string' || !isObject(settings)) return undefined;
    if (!Object.values(settings).every((value) => typeof value === 'string')) return undefined;
    const reason = member(page, 'quarantine', 'reason');
    return {
      version: plainText(version, 64),
      settings: settings as RunningSettings['settings'],
      quarantine: typeof reason === 'string' ? plainText(reason, 300) : null,
    };
  } catch {
    return undefined;
  }
}

/** One setting. Credentials in URLs are masked, but `isDifferent` compares the unmasked values. */
export interface SettingDiff {
  readonly setting: string;
  /** The sidecar's environment variable for the setting, if it has one. */
  readonly variable?: string;
  readonly running: string;
  readonly wanted: string;
  readonly isDifferent: boolean;
  readonly origin: string;
  /** The wanted value takes effect only in a new pod. */
  readonly needsRestart: boolean;
}

export interface SettingsDiff {
  readonly pod: string;
  readonly version: string;
  readonly wanted: string;
  readonly quarantine: string | null;
  readonly settings: readonly SettingDiff[];
}

interface Compared {
  readonly pod: Pod;
  readonly level: number;
  readonly runtime: AgentRuntime;
  readonly layers: Layers;
  readonly running: RunningSettings;
}

export function settingsDiff({ pod, level, runtime, layers, running }: Compared): SettingsDiff | NothingToSend {
  const wanted = wantedSettingsIn(layers, runtime, { pod, level });
  if ('why' in wanted) return wanted;
  const effective = mergeLayers(layers, runtime);
  const row = (paths: readonly string[], had: string, now: string) => {
    const { path, source } = sourceOf(effective, paths);
    const origin = source.layer === 'default' ? source.where : `${source.layer}: ${source.where}`;
    return { setting: path, running: masked(had), wanted: masked(now), isDifferent: had !== now, origin };
  };
  const live = Object.entries(wanted.body).map(([variable, value]) => {
    const paths = variablePaths(variable, effective.config);
    const setting = sidecarVariables.find(({ name }) => name === variable)?.path ?? paths[0] ?? variable;
    return { ...row(paths, running.settings[variable] ?? '', value), setting, variable, needsRestart: false };
  });
  const had = parseSettingsAnnotation(pod.metadata.annotations?.[annotations.settings]) ?? {};
  // Only the operator knows whether a new pod would get a SPIFFE identity, so this is taken from the status that it
  // wrote.
  const hasCsiDriver = settingOf(runtime.status?.podSettings ?? had, 'SPIFFE identity') === 'true';
  const now = podSettings(effective, componentsOf(pod, effective, hasCsiDriver));
  const fixed = newPodsOnly(had, now, wanted).map((path) => {
    const variable = sidecarVariables.find((each) => each.path === path);
    const inForce = variable && running.settings[variable.name];
    const values =
      variable === undefined || inForce === undefined
        ? row([path], settingOf(had, path), settingOf(now, path))
        : row([path], inForce, variable.value(effective.config));
    return { ...values, isDifferent: true, needsRestart: true };
  });
  return {
    pod: keyText(pod.metadata),
    version: running.version,
    wanted: wanted.version,
    quarantine: running.quarantine,
    settings: [...live, ...fixed].sort((a, b) => (a.setting < b.setting ? -1 : 1)),
  };
}

export function diffLines({ pod, version, wanted, quarantine, settings }: SettingsDiff): readonly string[] {
  const { length } = settings.filter(({ isDifferent }) => isDifferent);
  return [
    `Pod ${pod}  version ${version}  wanted ${wanted}`,
    ...settings.flatMap(linesOf),
    ...(quarantine === null ? [] : [`The agent is in quarantine, so every call is refused: ${quarantine}`]),
    length === 0
      ? 'The pod has the wanted settings.'
      : `${length} ${length === 1 ? 'setting differs' : 'settings differ'}.`,
  ];
}

function linesOf({ setting, variable, running, wanted, isDifferent, origin, needsRestart }: SettingDiff) {
  const name = variable === undefined ? setting : `${setting} [${variable}]`;
  const line = (value: string) => `${name} = ${value === '' ? '(not set)' : plainText(value)}`;
  if (!isDifferent) return [`  ${line(wanted)}  (${origin})`];
  return [`- ${line(running)}`, `+ ${line(wanted)}  (${origin}${needsRestart ? '; only a new pod takes it' : ''})`];
}
