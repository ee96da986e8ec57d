/** Generates the Argo CD files: an Application with sync waves, and health checks for our kinds. */

import { yamlText } from '../../runtime/encoding/yaml-text.ts';
import {
  type Group,
  groupsOf,
  isBesideOperator,
  keycloakSelector,
  type Manifest,
  notOperatorSelector,
  type TreeFile,
} from '../tree.ts';
import { luaChecks } from './health.ts';
import { operatorFieldsOn } from './operator-fields.ts';
import { type GitOps, keptKinds, nameOf, treePath } from './target.ts';

/**
 * Returns `application.yaml`, plus `argocd-cm.yaml` with the health checks if the tree has the CRDs. Sync waves are
 * patches in the Application, so that every output has the same manifests. `RespectIgnoreDifferences` is deliberately
 * off: Argo CD would copy the operator's fields from the live object, co-own them, and write back stale values.
 */
export function argoCdFiles(manifests: readonly Manifest[], gitOps: GitOps): readonly TreeFile[] {
  const { namespace = 'argocd' } = gitOps;
  const ignored = operatorFieldsOn(manifests).map(({ group, kind, paths }) => ({
    group,
    kind,
    jqPathExpressions: paths.map(jqPath),
  }));
  const application = {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: {
      name: nameOf(gitOps),
      namespace,
      annotations: { 'argocd.argoproj.io/compare-options': 'ServerSideDiff=true' },
    },
    spec: {
      project: 'default',
      source: {
        repoURL: gitOps.repo,
        targetRevision: gitOps.revision,
        path: treePath(gitOps),
        kustomize: { patches: wavePatches(manifests) },
      },
      destination: { server: 'https://kubernetes.default.svc' },
      ...(ignored.length === 0 ? {} : { ignoreDifferences: ignored }),
      syncPolicy: {
        automated: { prune: true, selfHeal: true },
        syncOptions: ['ServerSideApply=true', 'CreateNamespace=false'],
        // Retry for half an hour, because agents may be committed together with the platform they need.
        retry: { limit: 10, backoff: { duration: '10s', factor: 2, maxDuration: '5m' } },
      },
    },
  };
  const definesKinds = manifests.some(({ kind }) => kind === 'CustomResourceDefinition');
  return [
    { path: 'argocd/application.yaml', text: yamlText(application) },
    ...(definesKinds ? [{ path: 'argocd/argocd-cm.yaml', text: yamlText(healthSettings(namespace)) }] : []),
  ];
}

/** Keys for Argo CD's own ConfigMap. Server-side apply merges them with the existing ones. */
function healthSettings(namespace: string) {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    // Argo CD finds its ConfigMap by this label.
    metadata: { name: 'argocd-cm', namespace, labels: { 'app.kubernetes.io/part-of': 'argocd' } },
    data: luaChecks(),
  };
}

/** Formats a path for jq, quoting keys that are not plain words. */
function jqPath(path: readonly string[]): string {
  return path.map((step) => `.${/^\w+$/.test(step) ? step : JSON.stringify(step)}`).join('');
}

/** A later patch wins. Keycloak's objects share their kinds with other groups, so they are patched last, by their label. */
function wavePatches(manifests: readonly Manifest[]) {
  const others = groupsOf(manifests.filter((manifest) => !isBesideOperator(manifest)));
  return [
    // The user's group has some of the same kinds as the platform's groups, so its patch must exclude the operator's
    // objects.
    ...others.map((group) => patch(group, group.isOther ? notOperatorSelector : undefined)),
    ...groupsOf(manifests.filter(isBesideOperator)).map((group) => patch(group, keycloakSelector)),
  ];
}

/** Assigns the objects of a group to their sync wave. Objects that must outlive the Application are neither pruned nor deleted. */
function patch({ order, kinds }: Group, labelSelector: string | undefined) {
  const annotations = {
    'argocd.argoproj.io/sync-wave': String(order),
    ...(kinds.some((kind) => keptKinds.includes(kind))
      ? { 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' }
      : {}),
  };
  // The target selects the objects, but kustomize still requires a kind and name in the patch.
  const body = { apiVersion: 'v1', kind: 'Any', metadata: { name: 'any', annotations } };
  const target = { kind: kinds.join('|'), ...(labelSelector === undefined ? {} : { labelSelector }) };
  return { target, patch: yamlText(body) };
}
