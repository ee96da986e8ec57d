/** `rossoctl config diff`: which settings differ, where the wanted value comes from, and what is no page of a sidecar. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { diffLines, parseSettingsPage, settingsDiff } from '../../../../runtime/cli/config/diff.ts';
import { wantedSettingsIn } from '../../../../runtime/config/injection/wanted-settings.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import { pod as podOf } from '../../diagnosis/objects.ts';
import { noLayers, runtime } from '../../features/agent-runtime/fixtures.ts';
import { layers } from '../../features/agent-runtime/settled.ts';
import { broken } from '../../features/agent-runtime/situations.ts';
import { assertUsageError, cli } from '../run-cli.ts';

const pod = podOf('weather', 0, { 'rossoctl.io/settings': '{}' });
const first = wantedSettingsIn(noLayers, runtime(), { pod, level: 1 });
assert.ok('body' in first);

/** The lines apart from the first and from the settings that are equal. */
function changes(now: Layers, of = runtime(), inForce: Record<string, string> = {}, quarantine: string | null = null) {
  const settings = { ...('body' in first ? first.body : {}), ...inForce };
  const diff = settingsDiff({
    pod,
    level: 1,
    runtime: of,
    layers: now,
    running: { version: 'v', settings, quarantine },
  });
  return 'why' in diff ? [diff.why] : diffLines(diff).filter((line, at) => at > 0 && !line.startsWith('  '));
}

test('a pod with the wanted settings differs in nothing, and a quarantine is mentioned', () => {
  assert.deepEqual(changes(noLayers), ['The pod has the wanted settings.']);
  assert.match(changes(noLayers, runtime(), {}, 'leaks data')[0] ?? '', /in quarantine.*: leaks data$/);
});

test('each difference has the layer of the wanted value, and says if it needs a new pod', () => {
  const own = runtime({ spec: { identity: { allowedAudiences: ['weather'] } } });
  assert.deepEqual(
    changes(layers({ images: { envoyProxy: 'proxy:2' } }), own).map((line) => line.replace(/^(- images\S+).*/, '$1')),
    [
      '- identity.allowedAudiences [ALLOWED_AUDIENCES] = (not set)',
      '+ identity.allowedAudiences [ALLOWED_AUDIENCES] = ["weather"]  (agent-runtime: AgentRuntime team1/weather)',
      '- images.envoyProxy',
      '+ images.envoyProxy = proxy:2  (platform: platform; only a new pod takes it)',
      '2 settings differ.',
    ],
  );
});

test('credentials in a URL are compared but not shown, and what a pod says cannot steer the terminal', () => {
  const wanted = layers({ trace: { endpoint: 'https://me:new@otel' } });
  const running = {
    OTEL_EXPORTER_OTLP_ENDPOINT: 'https://me:old@otel\u001b[2J',
    TRACE_PLATFORM_ENDPOINT: 'https://me:new@otel',
  };
  assert.deepEqual(changes(wanted, runtime(), running), [
    '- trace.endpoint [OTEL_EXPORTER_OTLP_ENDPOINT] = https://***@otel',
    '+ trace.endpoint [OTEL_EXPORTER_OTLP_ENDPOINT] = https://***@otel  (platform: platform)',
    '1 setting differs.',
  ]);
});

test('while a layer is invalid nothing is wanted', () => {
  assert.deepEqual(changes(broken('invalid')), [broken('invalid').problems[0]?.message]);
});

test('only the page of a sidecar is taken for one', () => {
  for (const text of ['<html>', 'null', '{"version":"v"}', '{"version":"v","settings":{"A":1}}']) {
    assert.equal(parseSettingsPage(text), undefined, text);
  }
  assert.deepEqual(parseSettingsPage('{"version":"v","settings":{"A":"1"},"quarantine":{"reason":"why"}}'), {
    version: 'v',
    settings: { A: '1' },
    quarantine: 'why',
  });
});

test('wrong usage is refused before any cluster is read', async () => {
  assertUsageError(await cli(['config']), /the command is: rossoctl config diff POD/);
  assertUsageError(await cli(['config', 'diff']), /name one pod/);
  assertUsageError(await cli(['config', 'diff', 'deploy/weather']), /is not a valid pod name/);
});
