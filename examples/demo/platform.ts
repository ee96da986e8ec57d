/** The platform as the demo installs it, and as it leaves it. */

import path from 'node:path';
import { buildApp } from '../../stacks/app.ts';
import { readSettings } from '../../stacks/environments.ts';
import { manifestsOf, treeOf } from '../../stacks/tree.ts';
import { writeTree } from '../../stacks/write-tree.ts';
import type { SpiffePlace } from '../../test/lab/spire/lab-spire.ts';
import { type Cluster, DemoFailure, timeoutFlag } from './cluster.ts';

const root = path.resolve(import.meta.dirname, '../..');

export interface PlatformOptions {
  /** Of the operator. */
  readonly image: string;
  /** SPIRE's location. `none`: pods get no identity. Undefined: use the environment's setting. */
  readonly spiffe: SpiffePlace | 'none' | undefined;
  /** Without one, the operator registers no clients. */
  readonly hasKeycloak: boolean;
  /** Whether an agent with an unsigned card has its network closed, rather than only being reported. */
  readonly areEnforced: boolean;
}

/** The environment `demo`, with this run's options applied. */
function writeManifests(out: string, { image, spiffe, hasKeycloak, areEnforced }: PlatformOptions): void {
  const settings = readSettings('demo', { image });
  if (!('platform' in settings)) throw new DemoFailure('stacks/Pulumi.demo.yaml is no environment of a platform');
  const { platform } = settings;
  const place = typeof spiffe === 'object' ? spiffe : {};
  const gate = spiffe === 'none' ? { spiffeHelper: false } : {};
  const clients = hasKeycloak ? {} : { oauthClients: { registrars: [] } };
  const adjusted: typeof platform = {
    ...platform,
    config: { ...platform.config, ...clients, spiffe: { ...platform.config?.spiffe, ...place } },
    featureGates: { ...platform.featureGates, ...gate },
    verification: { ...platform.verification, audit: !areEnforced },
  };
  writeTree(out, treeOf(manifestsOf(buildApp({ ...settings, platform: adjusted }))), 'demo');
}

const operator = ['deployment/rossoctl-operator', '-n', 'rossoctl-system'] as const;

/** Applies the synthesized manifests and waits for the operator; resolves to kubectl's output. */
export async function applyPlatform(cluster: Cluster, options: PlatformOptions): Promise<string> {
  const out = path.join(root, 'dist/manifests/demo');
  writeManifests(out, options);
  const said = await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-R', '-f', out]);
  await cluster.kubectl(['rollout', 'status', ...operator, timeoutFlag]);
  return said;
}

/** Restarts the operator of an earlier demo, which still runs the previous image of this tag. */
export async function restartOperator(cluster: Cluster): Promise<void> {
  const found = await cluster.kubectl(['get', ...operator, '--ignore-not-found', '-o', 'name']);
  if (found !== '') await cluster.kubectl(['rollout', 'restart', ...operator]);
}
