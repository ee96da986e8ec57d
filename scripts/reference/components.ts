/**
 * Generates docs/reference/components.md, about the Pulumi components. Most of their arguments are the props of the
 * constructs, so the page lists only those that differ.
 */

import { classParts, interfaceParts, missingIn } from './constructs.ts';
import type { Declaration } from './declarations.ts';
import { pageText } from './markdown.ts';

/** Links to the props that an interface inherits, which its table omits. */
const inherited: Readonly<Record<string, string>> = {
  AgentArgs: 'It also has the [props of the construct](constructs.md#agentprops).',
  PlatformArgs: 'It also has the [props of the construct](constructs.md#agentplatformprops), except `watch`.',
};

/** Exported for programs that name these types. The tables of `AgentArgs` and `PlatformArgs` hold the members of the first two. */
const withoutTable: readonly string[] = ['PlatformProps', 'Treatment', 'PlatformFacts'];

/** Documents `pulumi/index.ts`. Throws if a doc comment or an `@default` is missing. */
export function componentsPage(exported: readonly Declaration[]): string {
  const declarations = exported
    .map((each) => ({ ...each, members: ownMembers(each) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const classes = declarations.filter(({ kind }) => kind === 'class');
  const interfaces = declarations.filter(({ kind, name }) => kind === 'interface' && !withoutTable.includes(name));
  const others = declarations.filter((each) => !classes.includes(each) && !interfaces.includes(each));
  const missing = [...classes, ...interfaces].flatMap(missingIn);
  if (missing.length > 0) throw new Error(`docstrings are missing:\n  ${missing.join('\n  ')}`);
  return pageText({
    title: 'Pulumi components',
    intro: [
      'This page lists what `rossoctl/pulumi` exports. Any argument, or any value inside one, may be a promise or an Output. The exceptions are `platform`,',
      '`providerVersion`, `adopt`, `await` and `timeout`.',
    ].join('\n'),
    parts: [
      '## Components',
      ...classes.flatMap(classParts),
      '## Arguments',
      ...interfaces.flatMap((each) => interfaceParts(each).concat(inherited[each.name] ?? [])),
      '## Other exports',
      others.map(({ name, text }) => `- \`${name}\`: ${text.replaceAll('\n', ' ')}`).join('\n'),
    ],
  });
}

/** The arguments come from several interfaces, so they have no order of their own. The required ones are listed first. */
function ownMembers({ kind, members }: Declaration): Declaration['members'] {
  const own = members.filter(({ isFromConstruct }) => !isFromConstruct);
  if (kind !== 'interface') return own;
  return own.sort((a, b) => Number(a.isOptional) - Number(b.isOptional) || (a.name < b.name ? -1 : 1));
}
