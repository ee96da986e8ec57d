/**
 * Writes the project from which the demo installs the platform. Like a user's project, it has a `Pulumi.yaml` and a
 * stack file.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseDocument } from 'yaml';
import type { ImageSettings } from '../../images/settings.ts';
import { labDir, projectDir } from '../../test/lab/locations.ts';
import type { SpiffePlace } from '../../test/lab/spire/lab-spire.ts';

export const environment = 'demo';

/** The settings that a run of the demo overrides in `stacks/Pulumi.demo.yaml`. */
export interface StackOptions {
  /** Where `rossoctl image` pushes the images, or the name of an operator's image that the nodes already have. */
  readonly images: ImageSettings | string;
  /** The location of SPIRE. With `none`, pods get no identity. If undefined, the stack file's setting is kept. */
  readonly spiffe: SpiffePlace | 'none' | undefined;
  /** Without Keycloak, the operator registers no OAuth clients. */
  readonly hasKeycloak: boolean;
  /** Whether an agent with an unsigned card has its network closed, rather than only being reported. */
  readonly areEnforced: boolean;
}

/** Writes the project into the lab's folder, so that it is removed with the lab. Returns its folder. */
export function writeProject(lab: string, options: StackOptions): string {
  const folder = path.join(labDir(lab), 'project');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'Pulumi.yaml'), 'name: demo\nruntime: nodejs\n');
  writeFileSync(path.join(folder, `Pulumi.${environment}.yaml`), stackFile(options));
  return folder;
}

function stackFile({ images, spiffe, hasKeycloak, areEnforced }: StackOptions): string {
  const stack = parseDocument(readFileSync(path.join(projectDir, 'stacks/Pulumi.demo.yaml'), 'utf8'));
  const at = (setting: string) => ['config', 'rossoctl:platform', ...setting.split('.')];
  const set = (setting: string, value: unknown): void => stack.setIn(at(setting), value);
  if (typeof images === 'string') set('image', images);
  else {
    stack.deleteIn(at('image'));
    stack.deleteIn(at('config.images'));
    set('images', images);
  }
  if (spiffe === 'none') set('featureGates.spiffeHelper', false);
  else if (spiffe !== undefined) set('config.spiffe', spiffe);
  if (!hasKeycloak) set('config.oauthClients.registrars', []);
  // One replica is enough here, and a second would only slow down the start.
  set('replicas', 1);
  set('verification.audit', !areEnforced);
  return String(stack);
}
