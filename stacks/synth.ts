/** `npm run synth`: writes the manifests of one of this checkout's environments as a tree of YAML, or prints them. */

import path from 'node:path';
import { parseArgs } from 'node:util';
import { environments } from './environments.ts';
import { gitOpsTools, UsageError } from './gitops/flags.ts';
import { checkoutProject } from './project.ts';
import { synthesize } from './synthesis.ts';

const project = checkoutProject(path.resolve(import.meta.dirname, '..'));

const usage = () => `usage: npm run synth -- [--env ENV] [--out DIR | --stdout] [--image REF]

  --env ENV     environment, from stacks/Pulumi.ENV.yaml: ${environments(project).join(', ')} (default local)
  --out DIR     folder to write (default dist/manifests/ENV); stale files of an earlier run are removed.
                A folder with another environment's files is refused
  --stdout      print one YAML stream, in apply order, and write nothing
  --identities  with --stdout: only kinds and names; applying them makes a field manager give up its fields
                (docs/reference/pulumi.md says when)
  --image REF   image of the operator, instead of the one in the settings

Apply with: kubectl apply --server-side -R -f DIR     (or: kubectl apply --server-side -k DIR)

With --gitops, DIR holds the tree in manifests/ and each tool's own files in a folder with the tool's name:

  --gitops TOOL     ${gitOpsTools.join(' or ')}; may be given for both
  --repo URL        the repository that DIR is committed to
  --path PATH       where DIR is in the repository, . for its root
  --revision REF    branch, refs/tags/NAME or commit (default main)
  --secret NAME     Secret in Flux's namespace with the credentials of the repository (default none)
  --gitops-namespace NAME
                    namespace of the tool's own objects (default argocd for Argo CD, flux-system for Flux)
`;

/** Returns the exit code. The caller turns an error into code 2 for wrong usage, and code 1 otherwise. */
async function main(argv: readonly string[]): Promise<number> {
  const { values, tokens } = parseArgs({
    args: [...argv],
    tokens: true,
    options: {
      env: { type: 'string', default: 'local' },
      out: { type: 'string' },
      image: { type: 'string' },
      stdout: { type: 'boolean', default: false },
      identities: { type: 'boolean', default: false },
      gitops: { type: 'string', multiple: true },
      repo: { type: 'string' },
      path: { type: 'string' },
      revision: { type: 'string' },
      secret: { type: 'string' },
      'gitops-namespace': { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage());
    return 0;
  }
  refuseRepeated(tokens.flatMap((token) => (token.kind === 'option' ? token.name : [])));
  const defaultFolder = { path: path.join(project.dir, 'dist/manifests', values.env), isReserved: true };
  await synthesize(
    { project, flags: values, defaultFolder },
    { out: (text) => void process.stdout.write(text), err: (line) => void process.stderr.write(`${line}\n`) },
  );
  return 0;
}

/** Only --gitops may be repeated. */
function refuseRepeated(names: readonly string[]): void {
  const twice = names.find((name, index) => name !== 'gitops' && names.indexOf(name) !== index);
  if (twice !== undefined) throw new UsageError(`--${twice} is given twice: give it only once`);
}

/** `parseArgs` reports a bad flag as a TypeError with this kind of code. */
function isUsage(error: unknown): boolean {
  const { code } = error as { readonly code?: unknown };
  return error instanceof UsageError || (typeof code === 'string' && code.startsWith('ERR_PARSE_ARGS'));
}

if (import.meta.main) {
  try {
    process.exitCode = await main(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`synth: ${error instanceof Error ? error.message : String(error)}\n`);
    if (isUsage(error)) process.stderr.write(usage());
    process.exitCode = isUsage(error) ? 2 : 1;
  }
}
