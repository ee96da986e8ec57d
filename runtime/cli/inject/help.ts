/** The flags and help text of `rossoctl inject`. */

import type { Command } from '../command.ts';
import { inputFlags } from '../input/flags.ts';

export const inject: Command = {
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
  load: () => import('./run.ts'),
};
