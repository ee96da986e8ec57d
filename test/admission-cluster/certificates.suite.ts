import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { certificatesIn } from '../../runtime/engine/certificates/authority.ts';
import { isTrusted } from '../runtime/engine/admission-fixtures.ts';
import { startLoad } from '../support/admission-load.ts';
import { eventually } from '../support/engine-bed.ts';
import {
  admissionClock,
  admit,
  bundle,
  client,
  configuration,
  configurationKind,
  install,
  keeper,
  labels,
  plane,
  secretKey,
  served,
  setBundle,
} from './cluster-fixtures.ts';

describe('certificates kept by the operator, on a real API server', () => {
  const liveSecret = () => client.get(kinds.secret, secretKey);

  test('made from nothing: Secret, caBundle of each webhook, admission by the API server; nothing else is touched', async () => {
    const { untilPolled } = await served();
    const secret = await liveSecret();
    assert.equal(secret.type, 'kubernetes.io/tls');
    assert.deepEqual(secret.metadata.labels, labels);
    assert.equal(secret.metadata.managedFields?.[0]?.manager, 'rossoctl-certificates');
    const found = await client.get(configurationKind, { name: 'hooks' });
    const managers = (found.metadata.managedFields ?? []).map(({ manager, operation }) => `${manager} ${operation}`);
    assert.deepEqual(managers.sort(), ['installer Apply', 'rossoctl-certificates Update']);
    assert.ok(
      (found.webhooks ?? []).every(
        ({ clientConfig }) => clientConfig.caBundle === found.webhooks?.[0]?.clientConfig.caBundle,
      ),
    );
    const { resourceVersion } = found.metadata;
    const secretVersion = secret.metadata.resourceVersion;
    await untilPolled();
    assert.equal((await client.get(configurationKind, { name: 'hooks' })).metadata.resourceVersion, resourceVersion);
    assert.equal((await liveSecret()).metadata.resourceVersion, secretVersion, 'and nothing is written again');
  });

  test('two keepers share one Secret and renew CA and leaf several times under load: no admission fails', async (t) => {
    // Certificates are backdated five minutes, so the API server accepts those made up to that far in its future.
    let nowMs = Date.now() + 50_000;
    const clock = { ...admissionClock, now: () => new Date(nowMs) };
    const options = { clock, lifetimes: { authorityMs: 180_000, leafMs: 60_000 } };
    const [{ certificate, metrics }, other] = await Promise.all([served(options), keeper(options).kept.certificate]);
    assert.equal(other.current.certificate, certificate.current.certificate);
    const load = startLoad(t, admit);
    const authorities = new Set<string>();
    const untrusted: string[] = [];
    // Each step makes the leaf due, and every third the CA. The old CA stays published until it expires.
    for (const published of [1, 1, 2, 2, 1, 2]) {
      const previous = certificate.current.certificate;
      nowMs += 41_000;
      await eventually(async () => {
        // Read the leaves before the bundle: a renewal in between publishes before it serves.
        const leaves = [certificate, other].map(({ current }) => current.certificate);
        const trusted = certificatesIn(await bundle()).map(String);
        untrusted.push(...leaves.filter((leaf) => !isTrusted(leaf, trusted.join(''), clock.now())));
        for (const authority of trusted) authorities.add(authority);
        assert.equal(trusted.length, published);
        return leaves.every((leaf) => leaf !== previous && isTrusted(leaf, trusted[0] ?? '', clock.now()));
      });
      await load.sent(20);
    }
    await load.assertNoneFailed();
    assert.deepEqual(untrusted, []);
    assert.equal(authorities.size, 3);
    assert.match(await metrics.text(), /^rossoctl_webhook_certificate_expiry_seconds [\d.]+$/m);
  });

  test('the Secret is deleted, or emptied, under load: everything is made anew and no admission fails', async (t) => {
    const { certificate } = await served({ clock: admissionClock });
    const load = startLoad(t, admit);
    for (const destroy of [
      () => client.remove({ kind: kinds.secret, ...secretKey }),
      async () => client.replace(kinds.secret, { ...(await liveSecret()), data: { 'tls.crt': '', 'tls.key': '' } }),
    ]) {
      const old = certificate.current.certificate;
      await destroy();
      await eventually(() => certificate.current.certificate !== old);
      await load.sent(25);
    }
    await load.assertNoneFailed();
  });

  test('a replica is not ready before its authority is published', async () => {
    await install(configuration(1));
    const readyAtPatch: boolean[] = [];
    const jsonPatch: typeof client.jsonPatch = (...args) => {
      readyAtPatch.push(health.readyz().ok);
      return client.jsonPatch(...args);
    };
    const { health } = keeper({ client: { ...client, jsonPatch } });
    await eventually(() => health.readyz().ok);
    assert.deepEqual(readyAtPatch, [false]);
  });

  test('a wiped, foreign or replaced caBundle is restored', async () => {
    const { kept, server } = await served({ pollMs: 3_600_000 });
    const good = await bundle();
    const { current } = await kept.certificate;
    for (const wiped of ['', current.certificate]) {
      await setBundle(wiped);
      kept.refresh();
      await eventually(async () => (await bundle()) === good);
      await eventually(admit);
    }
    const live = await client.get(configurationKind, { name: 'hooks' });
    const { metadata } = live;
    await client.replace(configurationKind, { ...configuration(server.port), metadata });
    kept.refresh();
    await eventually(async () => (await bundle()) === good);
  });

  test('an installer may drop one of its webhooks: no entry of ours holds it', async () => {
    const { server } = await served();
    const { webhooks = [], ...rest } = configuration(server.port);
    await install({ ...rest, webhooks: webhooks.slice(0, 1) });
    assert.equal((await client.get(configurationKind, { name: 'hooks' })).webhooks?.length, 1);
  });

  test('a Secret that is somebody else’s is left alone, and readiness says what to do', async () => {
    const foreign = { apiVersion: 'v1', kind: 'Secret', metadata: secretKey, data: { password: 'eA==' } };
    await client.create(kinds.secret, foreign);
    const { health, kept, lines, untilPolled } = keeper();
    await eventually(() =>
      /belongs to another component/.test(
        health.readyz().checks.find(({ name }) => name === 'certificate')?.reason ?? '',
      ),
    );
    await untilPolled();
    assert.deepEqual((await liveSecret()).data, foreign.data);
    assert.equal(lines.filter((line) => line.includes('CERTIFICATE_SECRET_FOREIGN')).length, 1, 'logged once');
    await client.remove({ kind: kinds.secret, ...secretKey });
    await install(configuration(1));
    await kept.certificate;
    await eventually(() => health.readyz().ok);
  });

  test('absent, wrongly named, misdirected: readiness output, metric and log say so; none of it fails readiness', async () => {
    const { health, metrics, lines, kept, untilPolled } = keeper({
      endpoint: { service: { namespace: 'default', name: 'hook' } },
    });
    const reason = (): string =>
      health.readyz().degraded.find(({ name }) => name === 'webhook-configuration')?.reason ?? '';
    await eventually(() => /MutatingWebhookConfiguration hooks does not exist/.test(reason()));
    assert.equal(health.readyz().ok, true);
    assert.match(
      await metrics.text(),
      /rossoctl_webhook_configuration_fault\{kind="MutatingWebhookConfiguration",name="hooks"\} 1/,
    );
    assert.match(lines.join(''), /webhook configuration is invalid/);
    await install(configuration(1, 'prefix-hooks'));
    await untilPolled();
    assert.match(reason(), /does not exist/);
    await client.remove({ kind: configurationKind, name: 'prefix-hooks' });
    await install(configuration(1));
    await eventually(() => /instead of Service default\/hook/.test(reason()));
    await client.remove({ kind: configurationKind, name: 'hooks' });
    const { webhooks = [], ...rest } = configuration(1);
    const right = webhooks.map((hook) => ({
      ...hook,
      clientConfig: { service: { namespace: 'default', name: 'hook', path: '/mutate' } },
    }));
    await install({ ...rest, webhooks: right });
    kept.refresh();
    await eventually(() => health.readyz().degraded.length === 0);
    assert.notEqual(await bundle(), '');
    await client.remove({ kind: configurationKind, name: 'hooks' });
    await eventually(() => health.readyz().degraded.length === 1);
    assert.equal(health.readyz().ok, true);
    assert.match(await metrics.text(), /configuration_fault\{[^}]+\} 1/);
  });

  test('the API server away for a while: the served certificate stays, and all goes on afterwards', async () => {
    const { health, certificate, untilPolled } = await served();
    const { current } = certificate;
    await plane.stopApiServer();
    await untilPolled();
    assert.equal(certificate.current, current);
    assert.equal(health.readyz().ok, true);
    await plane.startApiServer();
    await eventually(() => setBundle(''));
    await eventually(async () => (await bundle()) !== '');
  });
});
