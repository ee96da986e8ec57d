/** The flags and help texts of the commands that create a project, build its images and write its manifests. */

import type { Flag } from '../../runtime/cli/arguments.ts';
import type { Command } from '../../runtime/cli/command.ts';

const environment: Flag = {
  name: 'env',
  value: 'NAME',
  help: 'the environment, from Pulumi.NAME.yaml (default: dev, or the only one)',
};

const destinationFlags: readonly Flag[] = [
  { name: 'registry', value: 'HOST/PATH', help: 'the registry that you can push to and the cluster can pull from' },
  {
    name: 'load',
    value: 'kind|k3d|minikube',
    help: "use no registry, and load the images with the cluster's own tool",
  },
  { name: 'cluster', value: 'NAME', help: "with --load: the name of the cluster or profile (default: the tool's own)" },
];

export const init: Command = {
  name: 'init',
  summary: 'create a project with a platform and one agent, in the environments dev and production',
  usage: 'rossoctl init --registry HOST/PATH | --load kind|k3d|minikube [flags]',
  help: `Writes a Pulumi project into the current folder, and adds the Pulumi packages to its package.json. If Pulumi is installed and
logged in, it also selects the stack dev, and creates it if needed. Nothing is changed in a cluster or a registry.

If the current context of your kubeconfig belongs to kind, k3d or minikube, neither --registry nor --load is needed.
No existing file is overwritten, so the command can be repeated after an interruption.

Then deploy the project with Pulumi, or without it:
  pulumi up
  rossoctl image --push && rossoctl synth && kubectl apply --server-side -R -f dist

Exit codes:
  0  The project was created.
  1  An existing file is in the way, or the packages could not be installed.
  2  The usage is wrong.`,
  flags: [
    ...destinationFlags,
    { name: 'name', value: 'NAME', help: "the name of the Pulumi project (default: the folder's name)" },
    { name: 'files-only', help: 'write the files, but install no package and select no stack' },
  ],
  load: () => import('./init.ts'),
};

export const image: Command = {
  name: 'image',
  summary: 'build the images of the platform and of your Node agents, and push or load them',
  usage: 'rossoctl image [--push] [--env NAME | --registry HOST/PATH | --load kind|k3d|minikube] [flags]',
  help: `In a project, it builds what an environment needs: the operator, the sidecar, and each agent or tool that has the setting build.
They go where the environment's setting images says. Their digests are recorded in a lock file for rossoctl synth; commit that file.
pulumi up does all of this by itself. No container engine is needed.

With --registry or --load it needs no project, and builds the operator and the sidecar, or else the programs given by --program.
It pushes with the login of docker or podman. For a registry with a private CA, name the CA's file in NODE_EXTRA_CA_CERTS.

Standard output: one image a line, as a pod would name it.

Exit codes:
  0  The images were built and, with --push, delivered.
  1  The settings are invalid, or an image could not be built or delivered.
  2  The usage is wrong.`,
  flags: [
    { name: 'push', help: 'send the images; without it they are only built, and their names are printed' },
    environment,
    ...destinationFlags,
    {
      name: 'program',
      value: 'PATH',
      multiple: true,
      help: 'with --registry or --load: a Node program, as a file or a folder, to build instead of the platform; repeatable',
    },
  ],
  load: () => import('./image.ts'),
};

export const synth: Command = {
  name: 'synth',
  summary: 'write the manifests of an environment, for kubectl, Argo CD or Flux',
  usage: 'rossoctl synth [--env NAME] [--out DIR | --stdout] [flags]',
  help: `Reads the project in the current folder or above it, and needs no cluster. If the environment builds images, run rossoctl image --push
first. The output is the same on every machine. Files of an earlier run are removed, and a folder with other content is refused.

Apply it with: kubectl apply --server-side -R -f dist

With --gitops, the folder holds the manifests in manifests/, and each tool's own files in a folder with the tool's name.

Exit codes:
  0  The manifests were written.
  1  The settings are invalid, or the folder cannot be used.
  2  The usage is wrong.`,
  flags: [
    environment,
    { name: 'out', value: 'DIR', help: 'the folder to write, which then belongs to this environment (default: dist)' },
    { name: 'stdout', help: 'print one YAML stream in the order to apply, and write nothing' },
    {
      name: 'identities',
      help: 'with --stdout: print only kinds and names, to make a field manager give up its fields',
    },
    { name: 'image', value: 'REF', help: 'the image of the operator, instead of the one in the settings' },
    { name: 'gitops', value: 'argocd|flux', multiple: true, help: 'also write the objects of this tool; repeatable' },
    { name: 'repo', value: 'URL', help: 'with --gitops: the repository that the folder is committed to' },
    { name: 'path', value: 'PATH', help: 'with --gitops: where the folder is in the repository, . for its root' },
    { name: 'revision', value: 'REF', help: 'with --gitops: a branch, refs/tags/NAME or a commit (default: main)' },
    { name: 'secret', value: 'NAME', help: "for Flux: the Secret in its namespace with the repository's credentials" },
    {
      name: 'gitops-namespace',
      value: 'NAME',
      help: "the namespace of the tool's own objects (default: argocd or flux-system)",
    },
  ],
  load: () => import('./synth.ts'),
};
