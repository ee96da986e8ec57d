/**
 * Checks, before an npm script starts, that the machine has the tools that it needs, and says how to install the
 * missing ones.
 */

import { LaunchError } from './child.js';
import { needsOf } from './needs.js';

/** @typedef {{ tool: import('./tools.js').Tool, purpose: string, problem: string }} Missing */

/** Throws `LaunchError` if the script cannot run here. @param {string} file @param {readonly string[]} args */
export async function checkMachine(file, args) {
  const { tools, refusal, note } = needsOf(file, args);
  if (note !== undefined) process.stderr.write(`${note}\n`);
  const distinct = tools.filter(([tool], at) => tools.findIndex(([other]) => other === tool) === at);
  const found = await Promise.all(
    distinct.map(async ([tool, purpose]) => {
      const problem = await tool.problem();
      return problem === undefined ? [] : [{ tool, purpose, problem }];
    }),
  );
  const missing = found.flat();
  if (refusal === undefined && missing.length === 0) return;
  const script = process.env['npm_lifecycle_event'];
  const paragraphs = [
    `${script === undefined ? file : `npm run ${script}`} cannot start on this machine.`,
    ...(refusal === undefined ? [] : [refusal]),
    ...(missing.length === 0 ? [] : [listOf(missing), remedyFor(missing)]),
  ];
  throw new LaunchError(paragraphs.join('\n\n'));
}

/** @param {readonly Missing[]} missing */
function listOf(missing) {
  const width = Math.max(...missing.map(({ tool }) => tool.name.length));
  const rows = missing.map(({ tool, purpose, problem }) => `  ${tool.name.padEnd(width)}   ${purpose} (${problem})`);
  return ['These tools are missing or too old:', ...rows].join('\n');
}

/** @param {readonly Missing[]} missing */
function remedyFor(missing) {
  const sudo = process.getuid?.() === 0 ? '' : 'sudo ';
  const packages = missing.flatMap(({ tool }) => tool.debianPackage ?? []);
  const commands = [
    ...(packages.length === 0 ? [] : [`${sudo}apt-get update && ${sudo}apt-get install -y ${packages.join(' ')}`]),
    ...missing.flatMap(({ tool }) => tool.advice?.split('\n') ?? []),
  ];
  const heading = 'On Debian 12, Ubuntu 24.04 or a later release, these commands install them:';
  return [heading, ...commands.map((command) => `  ${command}`)].join('\n');
}
