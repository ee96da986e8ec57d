/** The SPIRE operands through the life of one cluster, with the operator's own roles. Each test begins where the last one ended. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, labels } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import {
  definitionName,
  operandGroup,
  operandKinds,
  type Role,
  roles,
} from '../../runtime/features/spire-operand/kinds.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { isWrite, textOf } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilGone } from '../support/enrolments.ts';
import { eventKind } from '../support/events.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { platformConfig, putConfigMap, workload } from '../support/workload-objects.ts';
import { assertGranted, grantsIn, grantText, isNeededFor } from './grants.ts';
import { enrol, revoke } from './objects.ts';
import { earlyParentCrd, permissiveCrd, releasedCrd, specs } from './spire-crds.ts';

const bed = await useOperatorBed('spire-operands');
const { client } = bed;
let operator: OperatorProcess;
before(async () => {
  operator = await bed.startWorking('first');
});

const name = 'cluster';
const ref = (role: Role) => ({ kind: operandKinds[role], name });
const get = (role: Role) => client.get(operandKinds[role], { name });
const all = () => Promise.all(roles.map(get));
const change = (role: Role, body: Readonly<Record<string, unknown>>) => client.mergePatch(ref(role), body);
const requests = () => bed.audit.requests().filter(({ objectRef }) => objectRef?.apiGroup === operandGroup);
const untilSpec = (role: Role, spec: object) => eventually(async () => assert.deepEqual((await get(role)).spec, spec));
const untilState = (role: Role, state: string, of = operator) =>
  eventually(
    async () => (await of.metric(`rossoctl_spire_operands{kind="${operandKinds[role].kind}",state="${state}"}`)) === 1,
  );

async function notes(reason: string): Promise<readonly string[]> {
  const { items } = await client.list(eventKind, { namespace: 'default', fields: 'reportingController=spire-operand' });
  return items.filter((event) => event.reason === reason).map(({ note }) => note);
}
const untilEvent = (reason: string, note: RegExp) =>
  eventually(async () => assert.match((await notes(reason)).join('\n'), note));

function create(role: Role, spec: object) {
  const { apiVersion, kind } = operandKinds[role];
  return client.create(operandKinds[role], { apiVersion, kind, metadata: { name }, spec: { ...spec } });
}

describe('without usable CRDs', () => {
  test('nothing is asked for, reported or degraded', async () => {
    await eventually(async () => (await operator.metric('controller_running{controller="spire-operand"}')) === 1);
    assert.deepEqual(requests().map(textOf), []);
    const said = operator.lines.filter((line) => /spire|zerotrust/i.test(JSON.stringify(line))).map(({ msg }) => msg);
    assert.deepEqual(said.toSorted(), ['controller started', 'manager started']);
    assert.equal(await operator.problem('controllers'), '');
  });

  test('a release before 1.0 is reported and left alone', async () => {
    await applyAll(client, [earlyParentCrd]);
    await untilEvent('OperandUnsupported', /1\.0 or later/);
    assert.deepEqual(requests().map(textOf), []);
  });
});

describe('with permissive CRDs that come later', () => {
  test('nothing is created from an invalid configuration', async () => {
    await putConfigMap(client, platformConfig('spiffe:\n  trustDomian: prod.example.com\n'));
    await applyAll(client, roles.map(permissiveCrd));
    await untilEvent('OperandConfigInvalid', /trustDomian/);
    await untilState('parent', 'missing');
    assert.deepEqual(requests().filter(isWrite).map(textOf), []);
  });

  test('the five are created with their label and fields, the parent first, in one write each', async () => {
    await putConfigMap(client, platformConfig('spiffe:\n  trustDomain: prod.example.com\n'));
    for (const role of roles) await untilSpec(role, specs[role]);
    for (const { metadata } of await all()) {
      assert.equal(metadata.labels?.[labels.managedBy], 'rossoctl-operator');
      assert.deepEqual(
        metadata.managedFields?.map(({ manager }) => manager),
        ['rossoctl-spire-operand'],
      );
    }
    await eventually(async () => assert.equal((await notes('Created')).length, 5));
    await untilState('provider', 'managed');
    const written = () =>
      requests()
        .filter((one) => isWrite(one) && one.responseStatus?.code !== 409)
        .map(({ objectRef }) => objectRef?.resource);
    await eventually(() =>
      assert.deepEqual(
        written(),
        roles.map((role) => operandKinds[role].plural),
      ),
    );
  });

  test('changed fields are put back, and the fields of others stay', async () => {
    await change('parent', { spec: { bundleConfigMap: 'other' } });
    await change('agent', { spec: { logLevel: 'debug', nodeAttestor: { k8sPSATEnabled: 'false', more: 1 } } });
    await untilSpec('parent', specs.parent);
    await untilSpec('agent', { ...specs.agent, logLevel: 'debug', nodeAttestor: { k8sPSATEnabled: 'true', more: 1 } });
    await untilEvent('Updated', /SpireAgent cluster had spec\.nodeAttestor set/);
    assert.ok(
      (await get('parent')).metadata.managedFields?.every(({ manager }) => manager === 'rossoctl-spire-operand'),
    );
  });

  test('a deleted child comes again', async () => {
    for (const role of roles.slice(1)) {
      await client.remove(ref(role));
      await untilSpec(role, specs[role]);
    }
  });

  test('when the CRDs go, so do their watches', async () => {
    for (const role of roles) {
      const definition = { kind: kinds.customResourceDefinition, name: definitionName(role) };
      await client.remove(definition);
      await untilGone(client, definition);
    }
    for (const watch of ['spireservers', 'definition-of-spireservers']) {
      await eventually(async () => assert.equal(await operator.metric(`watch_synced{watch="${watch}"}`), undefined));
    }
    assert.equal(await operator.metric('rossoctl_spire_operands{kind="SpireServer",state="managed"}'), undefined);
    assert.equal(await operator.problem('controllers'), '');
  });
});

describe('under the rules of the released CRDs', () => {
  const server = { ...specs.server, logLevel: 'info', persistence: { ...specs.server.persistence, storageClass: '' } };

  test('the five are created, and a field that is taken over decides for its counterpart', async () => {
    await applyAll(client, roles.map(releasedCrd));
    for (const role of roles) await untilSpec(role, role === 'server' ? server : specs[role]);
    await assert.rejects(change('parent', { spec: { trustDomain: 'other' } }), /is set once/);
    await assert.rejects(change('server', { spec: { persistence: { size: '6Gi' } } }), /is set once/);

    await change('server', { metadata: { annotations: { [annotations.leftAlone]: 'jwtIssuer' } } });
    await change('server', { spec: { jwtIssuer: 'https://oidc.example.com' } });
    await untilSpec('provider', { ...specs.provider, jwtIssuer: 'https://oidc.example.com' });
    await untilState('server', 'partial');
  });

  test('a deleted parent stays deleted, and its children too', async () => {
    for (const role of roles) await client.remove(ref(role));
    for (const role of roles) await untilState(role, 'missing');
    await untilEvent('OperandNotCreated', /was deleted/);
  });

  test('somebody’s SPIRE is adopted with its values, and hands over all but the immutable ones', async () => {
    const parent = { trustDomain: 'theirs.example', clusterName: 'theirs', bundleConfigMap: 'their-bundle' };
    const { spec: theirs } = await create('server', {
      caSubject: { commonName: 'Theirs' },
      persistence: { size: '20Gi' },
      datastore: { databaseType: 'postgres', connectionString: 'password=hunter2' },
      jwtIssuer: 'https://oidc.theirs.example',
    });
    await create('parent', parent);
    await untilSpec('provider', { ...specs.provider, jwtIssuer: 'https://oidc.theirs.example' });
    const { metadata, spec } = await get('server');
    assert.deepEqual(spec, theirs);
    assert.equal(metadata.annotations?.[annotations.leftAlone], 'caSubject,datastore,jwtIssuer');
    await untilEvent(
      'OperandDiffers',
      /^SpireServer cluster keeps its own spec\.caSubject, spec\.datastore, spec\.jwtIssuer\./,
    );
    await untilEvent('TrustDomainDiffers', /Set spiffe\.trustDomain: theirs\.example/);

    await change('server', { metadata: { annotations: { [annotations.leftAlone]: 'datastore' } } });
    await untilSpec('server', {
      ...theirs,
      caSubject: { ...specs.server.caSubject, commonName: 'theirs.example' },
      jwtIssuer: 'https://oidc-discovery-provider.theirs.example',
    });
    assert.deepEqual((await get('parent')).spec, parent);
    assert.deepEqual(
      requests().filter((one) => isWrite(one) && one.responseStatus?.code === 422),
      [],
    );
    assert.equal(operator.lines.filter(({ reason }) => reason === 'TrustDomainDiffers').length, 1);
  });
});

describe('installs', () => {
  test('a second install leaves the first one’s SPIRE alone, and says so', async () => {
    const [instance, namespace] = ['blue', 'blue-system'];
    const blue = await bed.install({
      platform: {
        instance,
        namespace,
        mode: 'namespaced',
        namespaces: [{ name: 'team1' }],
        crds: 'shared',
        spireOperands: 'auto',
        config: { spiffe: { socketPath: 'unix:///run/blue/agent.sock' } },
      },
      without: [
        'MutatingWebhookConfiguration',
        'ValidatingWebhookConfiguration',
        'ValidatingAdmissionPolicy',
        'ValidatingAdmissionPolicyBinding',
      ],
    });
    const flags = {
      instance,
      namespace,
      namespaces: 'team1',
      'leader-elect': 'false',
      'manage-spire-operands': 'auto',
    };
    const second = await blue.start('blue', { flags });
    await untilEvent('OperandTaken', /managed by the operator in namespace rossoctl-system .* blue-system leaves/);
    await untilState('driver', 'unmanaged', second);
    await second.kill();
    assert.deepEqual(
      blue.audit.requests().filter((one) => isWrite(one) && one.objectRef?.apiGroup === operandGroup),
      [],
    );
  });

  test('roles without the rights stop nothing else; with them, a new start creates the parent again', async () => {
    await operator.kill();
    assertGranted(requests(), grantsIn(bed.objects));
    await client.remove(ref('parent'));
    const grantAgain = await revoke(bed, kinds.customResourceDefinition, definitionName('parent'));
    const proxy = await bed.httpProxy();
    // Without streamed lists, the right to list is used too.
    proxy.rule(({ url }) => (url.includes('sendInitialEvents=true') ? { status: 422 } : undefined));
    operator = await bed.startWorking('older-role', { port: proxy.port });
    assert.match(await operator.problem('controllers'), /^spire-operand: .*403 .*"customresourcedefinitions"/);
    await enrol(client, workload('Deployment', 'default', 'weather'));

    await grantAgain();
    await untilSpec('parent', specs.parent);
    await eventually(async () => member((await get('provider')).spec, 'jwtIssuer') === specs.provider.jwtIssuer);
    assert.equal(await operator.problem('controllers'), '');
  });

  test('every right over the operands is used', async () => {
    await change('driver', { spec: { pluginName: 'other' } });
    const grants = grantsIn(bed.objects).filter(({ resource }) => resource.startsWith(operandGroup));
    await eventually(() => {
      const idle = grants.filter((grant) => !requests().some((request) => isNeededFor(grant, request, grants)));
      assert.deepEqual(idle.map(grantText), []);
    });
  });

  test('rossoctl uninstall leaves all five', async () => {
    const before = await all();
    const { code, err } = await cli(['uninstall', '--kubeconfig', bed.plane.kubeconfigPath, '--yes']);
    assert.equal(code, 0, err);
    assert.deepEqual(await all(), before);
  });
});
