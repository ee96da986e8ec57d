/** The public names of this checkout, from its entry points, its schemas and the generated reference. */

import { globSync } from 'node:fs';
import { type Chart, Testing } from 'cdk8s';
import { CustomResourceDefinitions } from '../../constructs/index.ts';
import * as names from '../../runtime/api/names.ts';
import { AgentsSettings, ClusterSettings, PlatformSettings } from '../../stacks/settings-schema.ts';
import { type Entry, leaves, read, root } from './facts.ts';

const all = (text: string | undefined, pattern: RegExp): string[] =>
  [...(text ?? '').matchAll(pattern)].map((match) => match.slice(1).join(' '));
const quoted = (cell?: string): string[] => all(cell, /`([^`]+)`/g);

/** A default that is a value; one described in words, or the image of a release, may change. */
const defaultOf = (cell = ''): string[] =>
  all(cell, /^(`[^`]*`|'[^']*'|true|false|[\d.]+)(?:$|[:,])/g)
    .filter((value) => !/:\d+\.\d+\.\d+/.test(value))
    .map((value) => `default ${value.replaceAll(/[`']/g, '')}`);

function sections(page: string) {
  const texts = read(`docs/reference/${page}.md`).split(/^#+ /m);
  return texts.map((text) => ({ title: text.slice(0, text.indexOf('\n')), text }));
}

/** The rows of a page's tables, with the cells by column; one for each name in the first cell. */
function rows(page: string) {
  return sections(page).flatMap(({ title, text }) =>
    all(text, /((?:^\|.*\n)+)/gm).flatMap((table) => {
      const [head = [], , ...body] = table.split('\n').map((line) => line.split(/ *(?<!\\)\| */).slice(1));
      return body.flatMap((row) => {
        const cells = Object.fromEntries(head.map((column, index) => [column, row[index]]));
        return quoted(row[0]).map((name) => ({ title, name, cells }));
      });
    }),
  );
}

function exported(): Entry[] {
  const { exports } = JSON.parse(read('package.json')) as { exports: Record<string, string> };
  return Object.entries(exports).map(([entry, file]) => [
    `export rossoctl${entry.slice(1)}`,
    ...all(read(file), /^export (?:async |abstract )?(?:class|function|const|interface|type) (\w+)/gm),
    ...all(read(file), /^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => all(list, /(\w+)\s*(?:,|$)/g)),
  ]);
}

function members(): Entry[] {
  return rows('constructs').map(({ title, name, cells }) => {
    const type = quoted(cells['type'])[0] ?? /^\w+: (.*)/.exec(name)?.[1];
    return [
      `member ${title}.${/(\w+)(?:[(:?<]|$)/.exec(name)?.[1]}`,
      ...(type
        ?.replaceAll('readonly ', '')
        .replaceAll('"', "'")
        .split(/ \\\| \(?| & \w+\)/)
        .filter(Boolean) ?? []),
      ...((cells['default'] ?? 'required') === 'required' ? [] : ['optional']),
      ...defaultOf(cells['default']),
    ];
  });
}

interface Schema {
  readonly type?: string;
  readonly enum?: readonly (string | boolean)[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

function fields(name: string, schema: Schema, isOptional = false): Entry[] {
  const limits = Object.entries(schema).filter(([key]) => /^(min|max|default$)/.test(key));
  const facts = [...(schema.enum?.map(String) ?? [schema.type ?? 'any']), ...limits.map((limit) => limit.join(' '))];
  // A namespace's defaults have the schema of `config`.
  const inner = Object.entries(name.endsWith('[].defaults') ? {} : (schema.properties ?? {}));
  return [
    [name, ...facts, ...(isOptional ? ['optional'] : [])],
    ...inner.flatMap(([key, value]) => fields(`${name}.${key}`, value, !schema.required?.includes(key))),
    ...(schema.items === undefined ? [] : fields(`${name}[]`, schema.items)),
    ...(schema.anyOf ?? []).flatMap((each) => fields(name, each).slice(1)),
  ];
}

function settings(): Entry[] {
  const schemas = { platform: PlatformSettings, agents: AgentsSettings, cluster: ClusterSettings };
  const defaults = rows('settings').map(({ title, name, cells }): Entry => {
    const key = title.startsWith('rossoctl:') ? `setting ${title.slice('rossoctl:'.length)}.${name}` : `config ${name}`;
    return [key, ...defaultOf(cells['default']), ...all(cells['set by'], /(\w+)/g).map((who) => `set by ${who}`)];
  });
  const keys = Object.entries(schemas)
    .flatMap(([section, schema]) => fields(`setting ${section}`, schema as Schema))
    .map(
      ([name, ...facts]): Entry => [name.replace(/^setting platform\.(config|featureGates)\./, 'config '), ...facts],
    );
  return [...keys, ...defaults];
}

interface Definition {
  readonly names: { readonly kind: string };
  readonly versions: readonly {
    readonly name: string;
    readonly schema: { readonly openAPIV3Schema: Schema };
    readonly additionalPrinterColumns: readonly { readonly name: string }[];
  }[];
}

function resources(): Entry[] {
  const { node } = new CustomResourceDefinitions(Testing.chart(), 'crds');
  return (Testing.synth(node.scope as Chart) as { spec: Definition }[]).flatMap(({ spec }) =>
    spec.versions.flatMap(({ name, schema, additionalPrinterColumns }): Entry[] => {
      const columns = additionalPrinterColumns.map((column) => column.name);
      return [
        [`resource ${name} ${spec.names.kind}`, ...Object.values(spec.names).flat(), ...leaves(columns, 'column')],
        ...fields(`field ${name} ${spec.names.kind}`, schema.openAPIV3Schema),
      ];
    }),
  );
}

function commandLines(): Entry[] {
  const commands = sections('cli').filter(({ title }) => /^([a-z-]+|npm run (synth|image|package))$/.test(title));
  return [
    ...commands.map(({ title, text }): Entry => {
      const codes = all(/^Exit code.*(\n.+)*/m.exec(text)?.[0], /\b(\d)\b/g).map((code) => `exit ${code}`);
      const flags = all(text, /(?<=^usage: .*|^ {2,6}(?:-\w, )?)(--[\w-]+)/gm);
      return [`command ${title}`, ...flags, ...all(text, /^ +(-\w, --[\w-]+)/gm), ...codes];
    }),
    ...rows('cli').map(({ name, cells }): Entry => {
      return [`flag operator ${name.split(' ')[0]}`, ...quoted(cells['environment']), ...defaultOf(cells['default'])];
    }),
  ];
}

function reasonsAndMetrics(): Entry[] {
  return [
    ...rows('conditions').map(
      ({ title, name, cells }): Entry => [`reason ${title}`, name, ...quoted(cells['as a word'])],
    ),
    ...rows('metrics').map(
      ({ name, cells }): Entry => [`metric ${name}`, cells['type'] ?? '', ...quoted(cells['labels'])],
    ),
  ];
}

/** Values alone: what the constants are called is not public. */
function clusterNames(): Entry[] {
  const texts = (value: unknown): string[] =>
    typeof value === 'string' ? [value] : Object.values(value as object).flatMap(texts);
  const derived = ['weather', 'w'.repeat(253)].flatMap((workload) => [
    names.credentialsSecretName('team1', workload),
    names.generatedCardName('Deployment', workload),
    names.networkPolicyName(workload),
  ]);
  return texts([names, derived, names.spiffeId('example.org', 'team1', 'weather')])
    .filter((text) => !text.startsWith('^'))
    .map((text) => [`name ${text}`]);
}

function refusals(): Entry[] {
  const sources = globSync('runtime/sidecar/**/refusals.ts', { cwd: root }).sort().map(read);
  return all(sources.join(''), /status: (\d+),\s+error: '(\w+)'/g).map((answer) => [`refusal ${answer}`]);
}

export function surface(): Entry[] {
  const parts = [exported, members, settings, resources, commandLines, reasonsAndMetrics, clusterNames, refusals];
  return parts.flatMap((part) => part());
}
