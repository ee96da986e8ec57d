/** Tests which clusters, secrets and listeners each kind of pod gets. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary, toJson } from '@bufbuild/protobuf';
import { types, typeUrl } from '../../../../runtime/sidecar/envoy/names.ts';
import { secrets } from '../../../../runtime/sidecar/envoy/secrets.ts';
import { listenersOf, snapshot, versionOf, type XdsSnapshot } from '../../../../runtime/sidecar/envoy/snapshot.ts';
import { messageOf, registry } from '../../../../runtime/sidecar/grpc/messages.ts';
import { identity, intents, plain } from './intents.ts';

const of = (all: XdsSnapshot, type: string) => all.get(typeUrl(type)) ?? [];
const names = (all: XdsSnapshot, type: string) => of(all, type).map(({ name }) => name);

test('each direction has a cluster and a listener, and the explicit proxy and mutual TLS add their own', () => {
  for (const intent of Object.values(intents)) {
    const all = snapshot(intent, identity);
    const { explicit } = intent;
    const isOutbound = explicit?.isOutbound ?? true;
    const tunnel = explicit !== undefined && isOutbound ? ['tunnel'] : [];
    const outwards = isOutbound ? ['outbound'] : [];
    const mtls = isOutbound && intent.mtls !== 'disabled' ? ['outbound_mtls'] : [];
    assert.deepEqual(names(all, types.cluster), ['inbound', ...outwards, ...mtls, ...tunnel]);
    assert.deepEqual(names(snapshot(intent, undefined), types.cluster), ['inbound', ...outwards, ...tunnel]);
    assert.deepEqual(names(all, types.listener), ['inbound', ...outwards, ...tunnel]);
  }
});

test('the SVID is served if mutual TLS is on, and no placeholder if there is none', () => {
  const intent = { ...plain, mtls: 'permissive' } as const;
  assert.deepEqual(names(snapshot(intent, identity), types.secret), ['identity', 'trust']);
  assert.deepEqual(names(snapshot(intent, undefined), types.secret), []);
  assert.deepEqual(names(snapshot(plain, identity), types.secret), []);
});

test('inbound TLS is accepted from the first SVID on, also after it expires, and the listener is otherwise unchanged', () => {
  for (const intent of Object.values(intents)) {
    const isOn = intent.mtls !== 'disabled';
    const [inbound] = listenersOf(intent, false);
    const [later] = listenersOf(intent, true);
    assert.equal(JSON.stringify(inbound).includes('DownstreamTlsContext'), false);
    assert.equal(JSON.stringify(later).includes('DownstreamTlsContext'), isOn);
    // Envoy keeps its open connections only if the rest of the listener is unchanged.
    assert.deepEqual({ ...inbound, filterChains: [] }, { ...later, filterChains: [] });
    assert.deepEqual(
      snapshot(intent, undefined, true).get(typeUrl(types.listener)),
      snapshot(intent, identity).get(typeUrl(types.listener)),
    );
  }
});

test('each trust domain has its own CAs, in a stable order', () => {
  const [, trust] = secrets(identity);
  assert.deepEqual(trust?.['validationContext'], {
    customValidatorConfig: {
      name: 'envoy.tls.cert_validator.spiffe',
      typedConfig: {
        '@type': 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.SPIFFECertValidatorConfig',
        trustDomains: [
          { name: 'example.org', trustBundle: { inlineString: 'HOME' } },
          { name: 'partner.test', trustBundle: { inlineString: 'PARTNER' } },
        ],
      },
    },
  });
});

test('a version identifies the content', () => {
  const version = (of_: XdsSnapshot) => versionOf(of(of_, types.listener));
  assert.equal(version(snapshot(plain, undefined)), version(snapshot({ ...plain }, identity)));
  assert.notEqual(
    version(snapshot(plain, undefined)),
    version(snapshot({ ...plain, limits: { idleSeconds: 7 } }, undefined)),
  );
});

test('no listener times out long streams, and none passes a request without a decision', () => {
  for (const { any } of of(snapshot(intents['mutual-tls'] ?? plain, identity), types.listener)) {
    const text = JSON.stringify(
      toJson(messageOf(types.listener), fromBinary(messageOf(types.listener), any.value), { registry }),
    );
    const managers = text.split('HttpConnectionManager').length - 1;
    assert.ok(managers > 0);
    for (const wanted of ['"statusOnError":{"code":"ServiceUnavailable"}', '"messageTimeout":"10s"']) {
      assert.equal(text.split(wanted).length - 1, managers, wanted);
    }
    assert.doesNotMatch(text, /"timeout":"(?!0s)/);
    assert.doesNotMatch(text, /failureModeAllow":true|BUFFERED|allowModeOverride":true/);
  }
});
