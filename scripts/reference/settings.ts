/**
 * Generates docs/reference/settings.md, which lists the settings of an environment, the platform configuration and the
 * feature gates.
 */

import type { Checker, Type } from 'typescript/unstable/sync';
import { schedulingSchemas } from '../../constructs/props/scheduling.ts';
import { configMaps, files, labels } from '../../runtime/api/names.ts';
import { effectOf } from '../../runtime/config/live.ts';
import { FeatureGates, gateDefaults } from '../../runtime/config/schema/feature-gates.ts';
import { compiledDefaults, PlatformConfig, platformOnly } from '../../runtime/config/schema/platform.ts';
import { member as valueAt } from '../../runtime/encoding/json.ts';
import { settingsKeys } from '../../stacks/settings.ts';
import { AgentsSettings, ClusterSettings, PlatformSettings } from '../../stacks/settings-schema.ts';
import type { Declaration, Member } from './declarations.ts';
import { code, pageText, sentence, table } from './markdown.ts';
import type { Sources } from './program.ts';
import { allowed, type FieldRow, fieldRows, type SchemaNode, valueText } from './schema-rows.ts';

/** `declarations` are the exports of the constructs. Throws, naming the setting, if a setting has no description. */
export function settingsPage(sources: Sources, declarations: readonly Declaration[]): string {
  const unknown = settingsKeys.filter((key) => environmentSections[key] === undefined);
  if (unknown.length > 0) throw new Error(`scripts/reference/settings.ts does not know ${unknown.join(', ')}`);
  return pageText({
    title: 'Settings',
    intro:
      'See [configuration](../configuration.md) for how the layers combine, and [your project](../project.md#environments) for how to use environments.',
    parts: [
      '## Environments',
      'These settings go below `config` in `Pulumi.<environment>.yaml`. Unknown keys are refused. So are encrypted values, which would be written into manifests as plain text.',
      ...settingsKeys.flatMap((key) => environmentParts(key, declarations)),
      ...configurationParts(schemaTexts(sources, 'runtime/config/schema/platform.ts', 'PlatformConfig')),
      ...gateParts(schemaTexts(sources, 'runtime/config/schema/feature-gates.ts', 'FeatureGates')),
      ...namespaceParts(),
    ],
  });
}

interface EnvironmentSection {
  readonly schema: SchemaNode;
  readonly about: string;
  /** The props interface that documents the settings and their defaults. */
  readonly props?: string;
}

const environmentSections: Readonly<Record<string, EnvironmentSection | undefined>> = {
  'rossoctl:platform': {
    schema: PlatformSettings as SchemaNode,
    about: 'The platform of a cluster.',
    props: 'AgentPlatformProps',
  },
  'rossoctl:agents': {
    schema: AgentsSettings as SchemaNode,
    about:
      "A team's agents, on the platform of this or another environment. Each takes the [AgentProps](constructs.md#agentprops), except name and namespace.",
  },
  'rossoctl:cluster': {
    schema: ClusterSettings as SchemaNode,
    about: 'How Pulumi connects to the cluster and treats existing objects. No manifest depends on it.',
  },
};

/** Links for settings that are documented elsewhere, by the last part of their path. */
const elsewhere: Readonly<Record<string, string>> = {
  config: 'See [platform configuration](#platform-configuration).',
  defaults: 'Defaults of the namespace: see [what a namespace may set](#what-a-namespace-may-set).',
  featureGates: 'See [feature gates](#feature-gates).',
  scrapers: 'Sets `networkPolicy.scrapers` of the [platform configuration](#platform-configuration).',
};

function environmentParts(key: string, declarations: readonly Declaration[]): readonly string[] {
  const section = environmentSections[key];
  if (section === undefined) return [];
  const rows = fieldRows(section.schema)
    .filter(({ path }) => {
      const above = path.replaceAll('[]', '').split('.').slice(0, -1);
      return !above.some((part) => part in elsewhere || part in schedulingSchemas);
    })
    .map((row) => environmentRow(row, memberAt(declarations, section.props, row.path)));
  return [`### ${key}`, section.about, table(['key', 'value', 'default', 'what it is'], rows)];
}

/** Uses the prop's doc comment if there is one, else the schema's description, which ends with the default. */
function environmentRow({ path, node, isRequired }: FieldRow, member: Member | undefined): readonly string[] {
  const link = elsewhere[path.split('.').at(-1) ?? ''];
  const split = /^(.*?)[;.] default:? ([^;]*?)\.?$/is.exec(node.description ?? '');
  const text = link ?? member?.text ?? split?.[1] ?? node.description ?? '';
  if (text === '') throw new Error(`setting ${path} has no text`);
  const otherwise = isRequired ? 'required' : (member?.byDefault ?? split?.[2] ?? 'none');
  return [code(path), allowed(node), otherwise, sentence(text)];
}

/** Finds the member at a dotted path, following props whose type is another interface. */
function memberAt(declarations: readonly Declaration[], name: string | undefined, path: string): Member | undefined {
  const [first = '', ...rest] = path.split('.');
  const member = declarations.find((each) => each.name === name)?.members.find((each) => each.name === first);
  if (member === undefined || rest.length === 0) return member;
  return memberAt(declarations, member.type.replace(/ \| (false|boolean)$/, ''), rest.join('.'));
}

const isPlatformOnly = (path: string) => platformOnly.some((own) => path === own || path.startsWith(`${own}.`));

function configurationParts(texts: ReadonlyMap<string, string>): readonly string[] {
  const rows = leaves(PlatformConfig as SchemaNode).map(({ path, node }) => {
    const text = texts.get(path) ?? '';
    if (text === '') throw new Error(`setting ${path} has no docstring in runtime/config`);
    return [
      code(path),
      allowed(node),
      valueText(valueAt(compiledDefaults, ...path.split('.'))),
      isPlatformOnly(path) ? 'platform' : 'platform, namespace',
      takesEffect(path),
      text,
    ];
  });
  const { platform } = configMaps;
  return [
    '## Platform configuration',
    [
      `Key ${code(platform.key)} of ConfigMap ${code(platform.name)} in the operator's namespace, as YAML; or the file ${code(files.config)}. Set only what differs from the`,
      'default. NetworkPolicy peers are described in [network policies](../network-policies.md#allow-other-peers).',
    ].join('\n'),
    table(['setting', 'value', 'default', 'set by', 'takes effect', 'what it is'], rows),
    [
      'A `live` setting takes effect in running sidecars, without a restart. So does a `live¹` setting, unless [the OAuth client of the pod rules it out](../configuration.md#what-restarts-pods).',
      'A `new pod` setting restarts workloads, and an `at once` setting does not affect pods. A field of an AgentRuntime takes effect like the setting that it overrides, but restarts nothing.',
    ].join('\n'),
  ];
}

function takesEffect(path: string): string {
  const effect = effectOf(path);
  if (effect === undefined) throw new Error(`setting ${path} has no row in runtime/config/live.ts`);
  if (effect.when === 'live') return effect.isOfClient ? 'live¹' : 'live';
  return effect.when === 'no pod' ? 'at once' : effect.when;
}

/** The fields that are not objects. A list counts as one field. */
function leaves(schema: SchemaNode): readonly FieldRow[] {
  return fieldRows(schema).filter(({ path, node }) => node.properties === undefined && !path.includes('[]'));
}

function gateParts(texts: ReadonlyMap<string, string>): readonly string[] {
  const rows = leaves(FeatureGates as SchemaNode).map(({ path }) => {
    const text = texts.get(path) ?? '';
    if (text === '') throw new Error(`feature gate ${path} has no docstring in runtime/config`);
    return [
      code(path),
      valueText(valueAt(gateDefaults, ...path.split('.'))),
      takesEffect(`featureGates.${path}`),
      text,
    ];
  });
  const { gates } = configMaps;
  return [
    '## Feature gates',
    `Key ${code(gates.key)} of ConfigMap ${code(gates.name)} in the operator's namespace, or the file ${code(files.gates)}. No namespace and no AgentRuntime can override them.`,
    table(['gate', 'default', 'takes effect', 'what it is'], rows),
  ];
}

function namespaceParts(): readonly string[] {
  const { key } = configMaps.namespaceDefaults;
  return [
    '## What a namespace may set',
    [
      `The platform settings marked "platform, namespace", in key ${code(key)} of the one ConfigMap in the namespace that is labelled`,
      `${code(`${labels.defaults}: "true"`)}, whatever its name. Anything else is refused there with its path, and so are feature gates.`,
    ].join('\n'),
  ];
}

/** The doc comments of the schema `name` that `file` exports, by dotted path and including sections. */
function schemaTexts({ checker, exportsOf }: Sources, file: string, name: string): ReadonlyMap<string, string> {
  const symbol = exportsOf(file).get(name);
  const type = symbol === undefined ? undefined : checker.getTypeOfSymbol(symbol);
  if (type === undefined) throw new Error(`${file} exports no ${name}`);
  return new Map(textsBelow(checker, type, ''));
}

function textsBelow(checker: Checker, schema: Type, prefix: string): readonly (readonly [string, string])[] {
  const properties = memberType(checker, schema, 'properties');
  if (properties === undefined) return [];
  return checker.getPropertiesOfType(properties).flatMap((property): readonly (readonly [string, string])[] => {
    const path = prefix === '' ? property.name : `${prefix}.${property.name}`;
    const type = checker.getTypeOfSymbol(property);
    const text = checker.getDocumentationCommentOfSymbol(property);
    return [[path, text] as const, ...(type === undefined ? [] : textsBelow(checker, type, path))];
  });
}

function memberType(checker: Checker, type: Type, name: string): Type | undefined {
  const member = checker.getPropertyOfType(type, name);
  return member === undefined ? undefined : checker.getTypeOfSymbol(member);
}
