/** Copy-and-paste mistakes: both YAML readers name the invisible character and its line. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { yamlValues } from '../../../runtime/cli/input/yaml-stream.ts';
import { readYaml } from '../../../runtime/config/yaml-tree.ts';

const after = (key: string) => `a no-break space (U+00A0) after \`${key}:\`; replace it with an ordinary space`;
const refused: readonly (readonly [what: string, text: string, line: number, message: string])[] = [
  ['after the first key', 'kind:\u00a0Pod\na: 1\n', 1, after('kind')],
  ['after the last key', 'a: 1\nkind:\u00a0Pod\n', 2, after('kind')],
  ['after the only key of a section', 'spec:\n  type:\u00a0agent\n', 2, after('type')],
  ['in an item of a list', 'env:\n- name:\u00a0a\n- name: b\n', 2, after('name')],
  ['in a section in brackets', 'metadata: {name:\u00a0a}\n', 1, after('name')],
  [
    'before a key',
    'a: 1\n\u00a0\u00a0name: a\n',
    2,
    'a no-break space (U+00A0) before `name`; replace it with an ordinary space',
  ],
  ['before the colon', 'name\u00a0: a\n', 1, 'a no-break space (U+00A0) after `name`; remove it'],
  [
    'a zero-width space',
    '\u200bname: a\n',
    1,
    'a zero-width space (U+200B) before `name`; replace it with an ordinary space',
  ],
  [
    'a title',
    'Platform settings\n\na:\n  b: 1\n',
    1,
    '`Platform settings` is not `key: value`; begin a comment with #',
  ],
  ['a fence', '```yaml\na: 1\n', 1, 'remove the line with ```: it only marks where the text begins or ends'],
  [
    'a fence behind it',
    'a:\n  b: 1\n```\n',
    3,
    'remove the line with ```: it only marks where the text begins or ends',
  ],
];
for (const [what, text, line, message] of refused) {
  test(`refused with its cause: ${what}`, () => {
    const values = yamlValues(text);
    assert.ok('problem' in values);
    assert.deepEqual([values.line, values.problem], [line, message]);
    const tree = readYaml(text);
    assert.ok(!('lineOf' in tree));
    assert.deepEqual(
      tree.map((each) => [each.line, each.message]),
      [[line, message]],
    );
  });
}

test('a string may contain such whitespace', () => {
  const text = 'a: Note:\u00a0one\nb: |\n  c:\u00a0d\ne: "\u00a0f"\n\'g\u00a0\': 1\n';
  const expected = { a: 'Note:\u00a0one', b: 'c:\u00a0d\n', e: '\u00a0f', 'g\u00a0': 1 };
  const tree = readYaml(text);
  assert.deepEqual('lineOf' in tree && tree.value, expected);
  const values = yamlValues(text);
  assert.deepEqual('problem' in values ? values : values.map(({ value }) => value), [expected]);
});
