/** The flags and help text of `rossoctl inject`. */

import type { Command } from '../command.ts';
import { inputFlags } from '../input/flags.ts';

export const inject: Command = {
  name: 'inject',
  summary: 'preview how the operator would change Pods, workloads or AdmissionReviews (offline)',
  usage: 'rossoctl inject -f FILE…|- [flags]',
  help: `Reads YAML or JSON manifests and prints them as the operator would change them. The command uses no network and writes
no files. Its output is only a preview, so apply your original manifests instead. The preview lacks anything that the
API server adds, such as the pull secrets of a ServiceAccount.

Examples:
  rossoctl inject -f manifests/
  rossoctl inject -f agent.yaml --explain

How the input is used:
  - Pods and AdmissionReviews are injected.
  - A workload is labelled for its AgentRuntime and then injected. It is left out if the input also contains its
    enrolled pods or an AdmissionReview. Helm's test hooks are left out too.
  - AgentRuntimes, ReplicaSets, Deployments, ConfigMaps and Namespaces stand in for the state of the cluster.
  - An AgentRuntime or AgentCard gets a warning if its target is not in the input or is of an unsupported kind, such as
    an Argo Rollout.

How the input is validated:
  - Only the fields that injection reads are checked. An object that appears twice is an error.
  - If YAML sets a key twice, the last value wins, as in kubectl, and a warning is printed.
  - JSON must not have duplicate members or numbers that are too large for a double. A .json file must contain only
    JSON.

Standard output has the resulting object, or a v1 List if there are several. For an AdmissionReview it has the response.
Denied objects are left out. Standard error has one line with the outcome and reason for each pod and workload. Other
objects are only counted if there are many.

Exit codes:
  0  Every object is allowed, with or without sidecars.
  1  At least one object is denied.
  2  The usage is wrong, or the input cannot be read.
  3  Only with --exit-code: an object gets no sidecars, such as a workload that no AgentRuntime targets.`,
  argument: 'FILE',
  flags: [
    ...inputFlags,
    { name: 'format', value: 'yaml|json', help: 'output format (default: json if all input is JSON, otherwise yaml)' },
    { name: 'explain', help: 'print each step of the decision and each value with the layer it came from' },
    { name: 'exit-code', help: 'exit with 3 if an object is left without sidecars and none is denied' },
    { name: 'no-csi-driver', help: 'assume that the cluster has no SPIFFE CSI driver' },
    {
      name: 'server-version',
      value: 'VERSION',
      help: 'Kubernetes version to assume; versions before 1.29 have no native sidecars',
    },
  ],
  load: () => import('./run.ts'),
};
