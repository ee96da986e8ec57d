/** The table of the fleet example: how wrong rows are reported, and how the work grows with the rows. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Node } from 'constructs';
import { fleetApp } from '../../examples/fleet/fleet.ts';
import { manifestsOf } from '../../stacks/tree.ts';

const header = 'namespace,name,image,model,skills,replicas,port,memory';
const row = (name: string) => `sales,${name},registry.example/a:1,,lead,,,`;

const wrong: readonly (readonly [title: string, lines: readonly string[], says: readonly RegExp[]])[] = [
  [
    'an unknown column',
    [`${header},color`],
    [/^t\.csv: line 1: unknown column "color"; the columns are namespace, name/],
  ],
  ['a missing column', ['namespace,name'], [/^t\.csv: line 1: no column image, no column model/]],
  ['a column twice', [`${header},port`], [/^t\.csv: line 1: column port is there twice/]],
  ['a header alone', [header, '', ',,,,,,,'], [/^t\.csv: has a header but no row/]],
  ['a spreadsheet’s error', [header, row('a'), '#REF!,b,a:1,,,,,'], [/^t\.csv:3: namespace: "#REF!" stands for/]],
  ['memory without its unit', [header, 'sales,a,a:1,,,,,512'], [/^t\.csv:2: memory: .* write Mi or Gi/]],
  ['a label twice', [`${header},nodeSelector`, `${row('a')},gpu=l4 gpu=t4`], [/nodeSelector: gpu is set twice/]],
  ['a short row', [header, '', 'sales,a'], [/^t\.csv: line 3: 2 cells for 8 columns: write a comma/]],
  [
    'a quote that is not closed',
    [header, 'sales,a,registry.example/a:1,,"lead, close,,,'],
    [/^t\.csv: line 2: a quote \("\) is not closed/],
  ],
  ['a comma without quotes', [header, 'sales,a,a:1,,lead,2,,,'], [/^t\.csv: line 2: 9 cells for 8 columns: remove a/]],
  ['a row above the header', [row('a'), header, row('b')], [/^t\.csv: line 1: unknown column "sales"/]],
  ['a value in a nameless column', [`${header},`, `${row('a')},x`], [/line 2: "x" is in a column without a name/]],
  ['a placeholder', [header, 'sales,a,a:1,N/A,,,,'], [/^t\.csv:2: model: "N\/A" stands for a missing value/]],
  ['another encoding', [header, 'sales,a,a:1,gro\ufffd,,,,'], [/^t\.csv:2: model: .* save as UTF-8$/]],
  ['thousands or decimals', [header, 'sales,a,a:1,,,,9.000,'], [/^t\.csv:2: port: "9.000" is not a number/]],
  [
    'a row after a cell of two lines',
    [header, 'sales,a,a:1,,"lead\nclose",,,', 'sales,b,a:1,,,two,,'],
    [/^t\.csv:4: replicas/],
  ],
  ['the same agent twice', [header, row('a'), row('b'), row('a')], [/^t\.csv:4: sales\/a is on line 2 already/]],
  [
    'several rows, all of them reported',
    [header, row('A'), row('b'), 'kube-system,c,registry.example/a:1,,,,,', 'sales,d,registry.example/a:1,,,two,,'],
    [
      /^t\.csv:2: \[agents\/sales\.A\] name: "A" is not allowed/,
      /^t\.csv:4: .*namespace: kube-system is Kubernetes' own/,
      /^t\.csv:5: replicas: "two" is not a number; write one, or nothing for 1$/,
    ],
  ],
];
for (const [title, lines, says] of wrong) {
  test(`refused: ${title}`, () => {
    assert.throws(
      () => fleetApp(lines.join('\n'), 't.csv'),
      ({ message }: Error) => {
        const reported = message.split('\n');
        assert.equal(reported.length, says.length, message);
        for (const [at, pattern] of says.entries()) assert.match(reported[at] ?? '', pattern);
        return true;
      },
    );
  });
}

const plain = `${header}\nsales,a,registry.example/a:1,large,lead close,3,9000,1Gi\n`;
const saved: Readonly<Record<string, string>> = {
  'semicolons, after the hint for Excel': `sep=;\n${plain.replaceAll(',', ';')}`,
  tabs: plain.replaceAll(',', '\t'),
  'every cell in quotes': plain.replaceAll(/[^,\n]+/g, '"$&"'),
  'skills with commas': plain.replace('lead close', '"lead, close"'),
  'skills with a no-break space': plain.replace(' ', '\u00a0'),
  'a title, a comment and empty rows': `Our agents,,,\n\n${plain}# a, "b\n,,,,,,,\n`,
  'a header in capitals': plain.replace(header, header.toUpperCase()),
  'empty columns around it': plain.replaceAll(/.+/g, ',$&,'),
  'CR alone': plain.replaceAll('\n', '\r'),
  'whole numbers with decimals': plain.replace('3,9000', '3.0,9000.0'),
};
for (const [what, text] of Object.entries(saved)) {
  test(`the same agent from a table with ${what}`, () => {
    assert.deepEqual(manifestsOf(fleetApp(text, 't.csv')), manifestsOf(fleetApp(plain, 't.csv')));
  });
}

test('four times the rows visit at most four times as many constructs', (t) => {
  const text = (count: number) => [header, ...Array.from({ length: count }, (_, i) => row(`agent-${i}`))].join('\n');
  const { mock } = t.mock.getter(Node.prototype, 'children');
  const visits = (count: number) => {
    mock.resetCalls();
    manifestsOf(fleetApp(text(count), 't.csv'));
    return mock.calls.flatMap(({ result }) => result).length;
  };
  const [few, many] = [visits(5), visits(20)];
  assert.ok(few > 0 && many <= 4 * few, `${few} visits for 5 rows, ${many} for 20`);
});

test('optional columns give pull secrets, keys of Secrets and nodes', () => {
  const table = (cells: string) => `${header},pullSecrets,secretEnv,nodeSelector,tolerations\n${row('a')},${cells}`;
  const made = JSON.stringify(manifestsOf(fleetApp(table('regcred,KEY=openai/api-key,a.io/gpu=l4,gpu'), 't.csv')));
  for (const field of [
    '"imagePullSecrets":[{"name":"regcred"}]',
    '"secretKeyRef":{"key":"api-key","name":"openai"}',
    '"nodeSelector":{"a.io/gpu":"l4"}',
    '"tolerations":[{"key":"gpu","operator":"Exists"}]',
  ])
    assert.ok(made.includes(field), field);
  assert.throws(() => fleetApp(table(',KEY=openai,,'), 't.csv'), /t\.csv:2: secretEnv: .*VARIABLE=SECRET\/KEY/);
  assert.throws(() => fleetApp(table(',,l4,'), 't.csv'), /t\.csv:2: nodeSelector: .*KEY=VALUE/);
});
