/** `npm run lab -- ready` as a newcomer uses it: after its `eval`, a shell has everything that the README's commands expect. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'node:test';
import { keycloakImage } from '../../../constructs/keycloak/props.ts';
import { runToEnd } from '../../examples-cluster/run-to-end.ts';
import { down } from '../../lab/down.ts';
import { projectDir } from '../../lab/locations.ts';
import { canRunNode } from '../../lab/up.ts';

const lab = `ready-${process.pid}`;

const script = `
variables=$(npm run -s lab -- ready --pulumi --name ${lab})
eval "$variables"
rossoctl() { node "$CHECKOUT/bin/rossoctl.js" "$@"; }
cd "$PROJECT"
rossoctl init --registry "$LAB_REGISTRY" --files-only
rossoctl image --push
pulumi stack init dev --non-interactive
pulumi stack ls
kubectl get storageclass
kubectl run keycloak --image '${keycloakImage}' --image-pull-policy Never --restart Never --command -- java -version
kubectl wait --for=jsonpath='{.status.phase}'=Succeeded pod/keycloak --timeout 5m
`;

test('a project pushes its images, and the cluster has Keycloak’s image and storage', {
  skip: !canRunNode(),
}, async (t) => {
  const project = mkdtempSync(path.join(tmpdir(), 'ready-'));
  t.after(async () => {
    await down(lab);
    rmSync(project, { recursive: true, force: true });
  });
  const env = { ...process.env, CHECKOUT: projectDir, PROJECT: project };
  const out = await runToEnd('bash', ['-euo', 'pipefail', '-c', script], { cwd: projectDir, env });
  for (const name of ['rossoctl', 'rossoctl-sidecar', 'hello']) assert.match(out, new RegExp(`/team/${name}@sha256:`));
  assert.match(out, /^dev\*/m);
  assert.match(out, /^lab \(default\) /m);
  assert.match(out, /pod\/keycloak condition met/);
});
