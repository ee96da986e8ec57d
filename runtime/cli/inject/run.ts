/** `rossoctl inject`: shows, without a cluster, how the controller and the webhook would change a set of manifests. */

import type { Pod } from '../../api/kubernetes.ts';
import { pastedValues } from '../../config/rules/pasted-values.ts';
import { keyText } from '../../encoding/object-key.ts';
import { judge } from '../../features/injection/judge.ts';
import { malformation } from '../../features/injection/shape.ts';
import { type Arguments, namespaceOf, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { inputDocuments } from '../input/files.ts';
import { clusterState, type NamespacedObject } from '../offline/cluster-state.ts';
import { type OfflineCluster, offlineCluster, offlineOptionsOf } from '../offline/offline-snapshot.ts';
import { summaryOf } from '../offline/other-objects.ts';
import { idleObjects, passedOver } from '../offline/references.ts';
import { type InjectionResult, injectionResultOf, subjectName } from '../offline/result.ts';
import { enrolledAndInjected } from './enrol.ts';
import { type Format, printed } from './print-objects.ts';
import { reviewed } from './review.ts';
import { type Subjects, subjectsOf } from './subjects.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const format = formatOf(given);
  const namespace = namespaceOf(given);
  const options = await offlineOptionsOf(given, terminal);
  const documents = await inputDocuments(given, terminal);
  const state = clusterState(documents, namespace);
  const cluster = offlineCluster(state, options);
  const subjects = subjectsOf(cluster);
  const others = passedOver(state);
  const explain = given.switches.has('explain');
  for (const line of [...linesOf(others, explain), ...subjects.leftOut]) terminal.err(line);
  for (const { metadata, spec } of state.agentRuntimes) {
    for (const line of pastedValues(spec, 'spec')) terminal.err(`AgentRuntime ${keyText(metadata)}: warning: ${line}`);
  }
  const outcomes = await outcomesOf(cluster, subjects, namespace);
  for (const outcome of outcomes) report(outcome, explain, terminal);
  for (const line of idleObjects(cluster, options.operatorNamespace)) terminal.err(line);
  if (outcomes.length === 0) {
    throw new CliError(
      'nothing to inject: the input holds no Pod, no AdmissionReview and no workload of a supported kind',
    );
  }
  const objects = outcomes.map(({ object }) => object).filter((object) => object !== undefined);
  const allJson = documents.every(({ isJson }) => isJson);
  terminal.out(printed(objects, { format: format ?? (allJson ? 'json' : 'yaml'), asList: outcomes.length > 1 }));
  if (outcomes.some(({ denied }) => denied)) return exitCodes.denied;
  const isIncomplete = outcomes.some(({ injected }) => !injected) || others.some(({ isTargeted }) => isTargeted);
  return isIncomplete && given.switches.has('exit-code') ? exitCodes.notInjected : exitCodes.ok;
}

/** If more objects than this are unrelated to pods, they are only counted, so that they do not bury the warnings. */
const maxNamed = 3;

function linesOf(others: ReturnType<typeof passedOver>, explain: boolean): readonly string[] {
  const { plain = [], notable = [] } = Object.groupBy(others, ({ other, isTargeted }) =>
    other.makesPods || isTargeted ? 'notable' : 'plain',
  );
  if (explain || plain.length <= maxNamed) return others.map(({ line }) => line);
  return [summaryOf(plain.map(({ other }) => other)), ...notable.map(({ line }) => line)];
}

function report({ line, warnings, explanation }: InjectionResult, explain: boolean, terminal: Terminal): void {
  terminal.err(line);
  for (const warning of warnings) terminal.err(`  warning: ${warning}`);
  if (explain) for (const each of explanation()) terminal.err(`  ${each}`);
}

/** Returns the results for AdmissionReviews, then pods, then workloads. Each group keeps the order of the input. */
async function outcomesOf(
  cluster: OfflineCluster,
  { pods, workloads }: Subjects,
  defaultNamespace: string,
): Promise<readonly InjectionResult[]> {
  const reviews: InjectionResult[] = [];
  for (const review of cluster.state.reviews) reviews.push(await reviewed(review, cluster, defaultNamespace));
  return [
    ...reviews,
    ...pods.map((pod) => injectedPod(pod, cluster)),
    ...workloads.map((workload) => enrolledAndInjected(workload, cluster)),
  ];
}

function injectedPod({ document, object, namespace }: NamespacedObject, cluster: OfflineCluster): InjectionResult {
  const subject = subjectName('Pod', namespace, object.metadata);
  const problem = malformation(object);
  if (problem !== undefined) throw new CliError(`${document.origin}: ${subject}: ${problem}`);
  const pod = object as Pod;
  const judgement = judge(cluster.snapshot({ operation: 'CREATE', namespace, object: pod }));
  const after = judgement.decision.kind === 'mutate' ? judgement.decision.object : pod;
  return injectionResultOf(subject, judgement, cluster.layers(namespace), after);
}

function formatOf(given: Arguments): Format | undefined {
  const format = valueOf(given, 'format');
  if (format === undefined || format === 'yaml' || format === 'json') return format;
  throw new CliError(`--format must be yaml or json, not ${JSON.stringify(format)}`);
}
