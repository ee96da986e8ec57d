/** The flags and help text of every command. `--help`, the reference and shell completion are generated from them. */

import { image, init, synth } from '../../stacks/commands/help.ts';
import { install } from '../api/names.ts';
import type { Flag } from './arguments.ts';
import { call } from './call/help.ts';
import { clusterFlags } from './cluster/flags.ts';
import type { Command } from './command.ts';
import { dashboard } from './dashboard/help.ts';
import { enrol } from './enrol/help.ts';
import { prepareRealm } from './prepare-realm/help.ts';
import { quarantine, release } from './quarantine/help.ts';
import { config, proxyStatus } from './sidecars/help.ts';
import { why } from './why/help.ts';

/** The input files, and the properties of the cluster they represent. */
const inputFlags: readonly Flag[] = [
  {
    name: 'filename',
    short: 'f',
    value: 'FILE',
    multiple: true,
    help: 'a file, a folder (recursive), or - for standard input; repeatable',
  },
  { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of objects that have none (default: default)' },
  { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
  { name: 'config', value: 'FILE', help: "the operator's mounted config.yaml" },
  { name: 'gates', value: 'FILE', help: "the operator's mounted feature-gates.yaml" },
];

const inject: Command = {
  name: 'inject',
  summary: 'print Pods, workloads or AdmissionReviews as they are after injection; offline',
  usage: 'rossoctl inject -f FILE…|- [flags]',
  help: `Reads a stream of YAML or JSON documents and prints them as the operator would change them.
Pods and AdmissionReviews are injected. Workloads are labelled for their AgentRuntime and then injected, unless the input has
their enrolled pods or an AdmissionReview. Helm's test hooks are left out. An AgentRuntime or AgentCard gets a warning if its
target is not in the input or of an unsupported kind, such as an Argo Rollout.
AgentRuntimes, ReplicaSets, Deployments, ConfigMaps and Namespaces in the input stand for the cluster's state. Duplicates are refused.
Only the fields that injection reads are checked; the API server checks the rest when the objects are applied.
Of a key that YAML sets twice the last counts, as for kubectl, with a warning.
JSON is strict: duplicate members and numbers beyond a double are refused. A .json file must contain JSON only.
The command uses no network and writes no file. Its output is a preview: apply the input instead. It lacks what the API server
adds, such as the pull secrets of a ServiceAccount. Denied objects are left out.

Standard output: the resulting object, or a v1 List of several. For an AdmissionReview, its response.
Standard error: one line for each pod and workload, printed or not, with the reason. Other objects are counted if there are many.
Exit code: 0 allowed, injected or not, 1 at least one is denied, 2 wrong usage or unreadable input. With --exit-code also
3: at least one has no sidecars, such as a workload that no AgentRuntime targets.`,
  argument: 'FILE',
  flags: [
    ...inputFlags,
    { name: 'format', value: 'yaml|json', help: 'output; default json when all input is JSON, else yaml' },
    { name: 'explain', help: 'print each step of the decision and each value with the layer it came from' },
    { name: 'exit-code', help: 'exit with 3 if an object is left without sidecars and none is denied' },
    { name: 'no-csi-driver', help: 'the cluster has no SPIFFE CSI driver' },
    { name: 'server-version', value: 'VERSION', help: 'Kubernetes version; before 1.29 there are no native sidecars' },
  ],
  load: () => import('./inject/run.ts'),
};

const explain: Command = {
  name: 'explain',
  summary: 'print the effective configuration and where each value comes from, for a cluster or for files',
  usage: 'rossoctl explain (NAME… | -n NAMESPACE | -f FILE…|-) [flags]',
  help: `Prints every setting of each AgentRuntime with the layer that set it. Without an AgentRuntime, prints those of the namespace.
It reads AgentRuntimes and the ConfigMaps for the platform, the feature gates and namespace defaults.
The hash identifies the layers. The operator writes it on a pod template when a change to them affects its pods.

  rossoctl explain weather -n team1      from the cluster; warns when running pods have older values
  rossoctl explain -f dist/manifests     offline, from these files only

Exit code: 0 explained, 1 a layer cannot be used (standard error says which and why), 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [...inputFlags, ...clusterFlags],
  load: () => import('./explain/run.ts'),
};

const status: Command = {
  name: 'status',
  summary: 'show the agents of a cluster, their pods, their problems and how to fix them',
  usage: 'rossoctl status [NAME…] [-n NAMESPACE] [flags]',
  help: `Reads AgentRuntimes, their workloads and pods and shows them on one screen: errors first, then waiting agents, then warnings.
CURRENT, OTHER and BARE count pods with the current settings, with other settings, and without sidecars.
CLIENT-ID, where the operator registers OAuth clients, is the audience that a caller's token or a route needs.
PODS-READY is ready pods / desired pods. PHASE and READY describe the enrolment, STATE the agent:
  error    calls keep failing, the card's URL leads nowhere, pods have older settings or no sidecars, callers need no token although
           the workload asks for protection, or a person must act
  waiting  pods are starting, or their sidecars have not reported yet
  warning  it answers but lacks something, such as a SPIFFE identity that a setting asks for
  ok       it lacks nothing; a line that begins with - notes something that may be intended, such as an agent without a Service

A second table has the calls of the last five minutes, to each agent and from it to each target: success rate, rate and latency.
The operator supplies them, which takes the rights of rossoctl dashboard. Without those a line says what cannot be seen.

For scripts, -o json prints {"agents": […], "unread": […], "operatorAway": false}, and "unseen": […] if troubles may be missing.
Each agent has namespace, name, type, target {kind, name}, phase, ready, state, clientId (if it has one), pods {ready, wanted, current,
other, bare}, hint, troubles [{severity, type, reason, message, since, target, remedy}] and calls {inbound, targets, unmeasuredPods}.
"heldBack": [{namespace, name, severity, message}] lists workloads that wait for their AgentRuntime, if there are any.

Exit code: 0 shown, 2 wrong usage or the cluster cannot be read. With --exit-code or --wait also 1: an agent is in error or waiting,
a workload waits for its AgentRuntime, there is no agent, or no operator is running. With --strict a warning counts as well.`,
  argument: 'NAME',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only this namespace (default: all)' },
    { name: 'all-namespaces', short: 'A', help: 'all namespaces, as without -n' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'watch', short: 'w', help: 'show it again after each change' },
    { name: 'wait', value: 'DURATION', help: 'wait at most this long, such as 5m, until every agent works' },
    { name: 'exit-code', help: 'exit with 1 if an agent is in error or waiting' },
    { name: 'strict', help: 'like --exit-code, but warnings count too; also applies to --wait' },
    ...clusterFlags,
  ],
  load: () => import('./status/run.ts'),
};

const doctor: Command = {
  name: 'doctor',
  summary: 'check that a cluster is ready for the platform, or that the installed platform works',
  usage: 'rossoctl doctor [--before-install] [-n NAMESPACE] [--probe NAMESPACE] [--wait DURATION] [flags]',
  help: `Checks with your own permissions, and asks the operator for what only it can see. Only --probe changes anything. Every check is in
docs/reference/checks.md. Each line begins with its result:
  ok       seen to work; one line for each group of checks
  warning  something is missing, but agents work without it
  failed   broken; the line says what to do
  unknown  could not be checked; the line says why, such as a permission that you lack

For scripts, --json prints {"checks": [{id, group, result, message}], "operatorAway": BOOLEAN}.

Exit code: 0 no check failed, 1 one did, 2 wrong usage or nothing of the platform could be checked.`,
  flags: [
    { name: 'before-install', help: 'check what an install needs: the version of Kubernetes, your permissions, SPIRE' },
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only the agents of this namespace (default: all)' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    {
      name: 'probe',
      value: 'NAMESPACE',
      help: 'try whether NetworkPolicies are enforced, with two pods there that are removed again',
    },
    {
      name: 'probe-image',
      value: 'IMAGE',
      help: "image of these pods, with node and a user other than root (default: the sidecars')",
    },
    {
      name: 'wait',
      value: 'DURATION',
      help: 'check again until nothing fails or is still starting, at most so long: 90, 90s or 5m',
    },
    { name: 'verbose', help: 'a line for each check, also for those that are ok' },
    { name: 'json', help: 'machine-readable output' },
    ...clusterFlags,
  ],
  load: () => import('./doctor/run.ts'),
};

const verify: Command = {
  name: 'verify',
  summary: 'verify the signature of an agent card, step by step; offline',
  usage: 'rossoctl verify CARD|- --bundle FILE --trust-domain NAME [flags]',
  help: `Reads a card as an agent serves it and verifies its signatures as the operator does: the certificate chain in the protected header
against the trust bundle, the SPIFFE ID, the key, and the signature over the canonical card. Prints each step with what it found
and why it failed. Nothing is fetched. See docs/reference/conditions.md for every reason.

Exit code: 0 verified and bound, 1 not, 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [
    {
      name: 'bundle',
      value: 'FILE',
      help: 'trust bundle: PEM, a SPIFFE bundle document, or a ConfigMap (YAML or JSON)',
    },
    {
      name: 'bundle-key',
      value: 'KEY',
      help: 'key of that ConfigMap (default: bundle.crt, bundle.spiffe, or the only one)',
    },
    { name: 'trust-domain', value: 'NAME', help: 'trust domain whose identities may sign' },
    {
      name: 'now',
      value: 'TIME',
      help: 'verify as of this time, for example 2026-12-15T12:00:00Z (default: the clock)',
    },
    {
      name: 'scope',
      value: 'trustDomain|workload',
      help: 'how much of the identity must match: trustDomain (default) or workload',
    },
    { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the workload, with --scope workload' },
    { name: 'service-account', value: 'NAME', help: 'ServiceAccount of the workload, with --scope workload' },
    { name: 'profiles', value: 'all|jcs', help: 'accepted payload forms: all (default) or jcs' },
    { name: 'json', help: 'print the verdict as JSON' },
  ],
  load: () => import('./verify/run.ts'),
};

const sign: Command = {
  name: 'sign',
  summary: 'sign an agent card with an X.509-SVID; offline',
  usage: 'rossoctl sign CARD|- --key FILE --chain FILE [flags]',
  help: `Writes the card with a signature over its canonical JSON (RFC 8785): every member is covered, and nothing may change afterwards.
The chain goes into the signature, so anyone with the trust bundle can verify it. Refuses a card that JSON parsers could read
differently, and a key or chain that no verifier would accept; warns when the signature will not last, or the A2A SDKs or the Go operator
cannot verify it. A card with empty or default values gets a second signature without them, which is the form that the SDKs verify.

Exit code: 0 signed, 1 refused, 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [
    { name: 'key', value: 'FILE', help: 'private key of the SVID, PEM' },
    { name: 'chain', value: 'FILE', help: 'certificates of the SVID, PEM: the leaf first, then each issuer' },
    { name: 'output', short: 'o', value: 'FILE', help: 'where the signed card goes (default: standard output)' },
    { name: 'add', help: 'keep existing signatures (default: the new one replaces them)' },
  ],
  load: () => import('./sign/run.ts'),
};

const uninstall: Command = {
  name: 'uninstall',
  summary: 'remove the platform from a cluster, even if its operator is gone',
  usage: 'rossoctl uninstall [--yes] [flags]',
  help: `Without --yes it only lists what it would delete. With --yes it deletes, in this order: webhook registrations and admission policies,
the operator, every AgentRuntime and AgentCard, its NetworkPolicies and Istio labels. Workloads stay: the command removes their labels
in the operator's place, and they roll once to drop their sidecars. Afterwards remove the CRDs, RBAC and the namespace with the tool
that installed them: kubectl delete -R -f DIR, or pulumi destroy.

OAuth clients and their Secrets stay. With --oauth-clients the AgentRuntimes are deleted first, and the running operator removes its
clients, except those with oauthClients.deletion: retain. If that fails, the command stops there and the operator stays installed.

If the cluster has several installs, only the chosen one is removed, from the namespaces that it watches. Shared objects stay.
While an agent is in quarantine nothing is deleted, because its pods would come back without sidecars.

Exit code: 0 nothing is left or --yes was not given, 1 something is left, 2 wrong usage or the cluster cannot be read.`,
  flags: [
    { name: 'yes', help: 'delete, instead of listing' },
    { name: 'namespace', short: 'n', value: 'NAME', help: `namespace of the operator (default ${install.namespace})` },
    { name: 'instance', value: 'NAME', help: 'the install to remove, if there are several' },
    {
      name: 'namespaces',
      value: 'A,B,…',
      help: 'the watched namespaces, if the operator and its webhooks are already gone',
    },
    { name: 'oauth-clients', help: 'also remove the OAuth clients that the operator has registered' },
    { name: 'within', value: 'SECONDS', help: 'how long to wait for deletions (default 300)' },
    ...clusterFlags,
  ],
  load: () => import('./uninstall/run.ts'),
};

const completion: Command = {
  name: 'completion',
  summary: 'print the completion script for bash, zsh or fish',
  usage: 'rossoctl completion bash|zsh|fish',
  help: `Prints a script that completes commands, flags and their values. rossoctl must be on the PATH: it does not work through npx.

In this shell:
  source <(rossoctl completion bash)
  source <(rossoctl completion zsh)
  rossoctl completion fish | source
In every shell: put that line into ~/.bashrc, or into ~/.zshrc below compinit; for fish
  rossoctl completion fish > ~/.config/fish/completions/rossoctl.fish

Exit code: 0 printed, 2 wrong usage.`,
  argument: 'bash|zsh|fish',
  flags: [],
  load: () => import('./completion/run.ts'),
};

/** In the order of the overview. */
export const commands: readonly Command[] = [
  init,
  image,
  synth,
  call,
  inject,
  explain,
  status,
  dashboard,
  proxyStatus,
  config,
  doctor,
  why,
  enrol,
  quarantine,
  release,
  prepareRealm,
  verify,
  sign,
  uninstall,
  completion,
];
