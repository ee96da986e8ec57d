/** Tests the input that proxy-init generates for `iptables-restore`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { captureSettings } from '../../../../runtime/sidecar/capture/capture-settings.ts';
import { removalText, restoreText } from '../../../../runtime/sidecar/capture/restore.ts';
import { captureRules, line } from '../../../../runtime/sidecar/capture/rules.ts';
import { savedTables } from '../../../../runtime/sidecar/capture/saved.ts';
import { environment } from './environment.ts';

const rules = captureRules(captureSettings(environment), 'ipv4');
const empty = savedTables('');

test('a pod without rules gets chains, rules and jumps, with a COMMIT for each table', () => {
  const lines = restoreText(rules, empty).split('\n');
  assert.deepEqual(
    lines.filter((each) => /^[*:C]|^-[ID]/.test(each)),
    [
      '*nat',
      ':ROSSOCTL_INBOUND - [0:0]',
      ':ROSSOCTL_OUTBOUND - [0:0]',
      '-I PREROUTING 1 -p tcp -j ROSSOCTL_INBOUND',
      '-I OUTPUT 1 -p tcp -j ROSSOCTL_OUTBOUND',
      'COMMIT',
      '*mangle',
      ':ROSSOCTL_DELIVERY - [0:0]',
      ':ROSSOCTL_MESH_TEST_END - [0:0]',
      '-I OUTPUT 1 -p tcp -j ROSSOCTL_DELIVERY',
      '-I INPUT 1 -p tcp -j ROSSOCTL_MESH_TEST_END',
      'COMMIT',
      '*filter',
      ':ROSSOCTL_ARRIVAL - [0:0]',
      ':ROSSOCTL_DEPARTURE - [0:0]',
      '-I INPUT 1 -j ROSSOCTL_ARRIVAL',
      '-I OUTPUT 1 -p tcp -j ROSSOCTL_DEPARTURE',
      'COMMIT',
      '*raw',
      ':ROSSOCTL_MESH_TEST - [0:0]',
      '-I PREROUTING 1 -p tcp -j ROSSOCTL_MESH_TEST',
      'COMMIT',
    ],
  );
  assert.deepEqual(lines.filter((each) => each.startsWith('-A ')).sort(), rules.map(line).sort());
});

test('all existing jumps to our chains are replaced, whatever they match', () => {
  const saved = savedTables(
    '*nat\n-A OUTPUT -j OTHERS\n-A OUTPUT -p tcp -j ROSSOCTL_OUTBOUND\n-A OUTPUT -j ROSSOCTL_OUTBOUND\nCOMMIT\n',
  );
  assert.deepEqual(
    restoreText(rules, saved)
      .split('\n')
      .filter((each) => each.startsWith('-D')),
    ['-D OUTPUT -p tcp -j ROSSOCTL_OUTBOUND', '-D OUTPUT -j ROSSOCTL_OUTBOUND'],
  );
});

test('removal deletes only our rules, and does nothing if there are none', () => {
  const saved = savedTables(
    '*nat\n:OTHERS - [0:0]\n:ROSSOCTL_OUTBOUND - [0:0]\n-A OUTPUT -p tcp -j ROSSOCTL_OUTBOUND\n-A OUTPUT -j OTHERS\nCOMMIT\n*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n',
  );
  assert.equal(
    removalText(saved),
    '*nat\n-D OUTPUT -p tcp -j ROSSOCTL_OUTBOUND\n-F ROSSOCTL_OUTBOUND\n-X ROSSOCTL_OUTBOUND\nCOMMIT\n',
  );
  assert.equal(removalText(empty), '');
});
