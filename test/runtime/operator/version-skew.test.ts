/** Manifests and operator of different releases: reported once, with both versions and the remedy. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { release } from '../../../runtime/api/release.ts';
import { reportSkew, versionSkewOf } from '../../../runtime/operator/version-skew.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { memoryLog } from '../../support/engine-bed.ts';

const cases: readonly (readonly [manifests: string, age: string, sentence: RegExp | undefined])[] = [
  ['0.2.0', 'same', undefined],
  [
    '0.1.9',
    'older',
    /operator is release 0\.2\.0, but its manifests are from the older release 0\.1\.9: apply the manifests of 0\.2\.0, CRDs first/,
  ],
  [
    '0.3.0',
    'newer',
    /operator is release 0\.2\.0, but its manifests are from the newer release 0\.3\.0: set the image to that of 0\.3\.0/,
  ],
  ['', 'unknown', undefined],
];
for (const [manifests, age, sentence] of cases) {
  test(`manifests of ${manifests || 'no release'} beside an operator of 0.2.0 are ${age}`, () => {
    const skew = versionSkewOf(manifests, '0.2.0');
    assert.equal(skew.manifests, age);
    if (sentence === undefined) assert.equal(skew.sentence, undefined);
    else assert.match(skew.sentence ?? '', sentence);
  });
}

test('both releases are in a metric, and a difference is one warning', async () => {
  for (const [manifests, age, lines] of [
    [release, 'same', 0],
    ['99.0.0', 'newer', 1],
  ] as const) {
    const metrics = createMetrics({ process: false });
    const log = memoryLog();
    reportSkew(manifests, { metrics, log });
    const series = `rossoctl_build_info{version="${release}",manifests="${manifests}",manifests_age="${age}"} 1`;
    assert.ok((await metrics.text()).includes(series));
    assert.equal(log.lines.filter(({ level }) => level === 'warn').length, lines);
  }
});
