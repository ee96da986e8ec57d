/**
 * Creates a SelfSubjectReview. The response gives both the name of the operator's ServiceAccount and the API server's
 * time.
 */

import type { Fields, models } from '../../encoding/wire.ts';
import type { Client } from '../../engine/client/client.ts';
import type { Kind, KubeObject } from '../../engine/types.ts';
import type { Clock } from '../../process/clock.ts';
import { type ClockOffset, offsetOf } from '../../process/clock-offset.ts';

type SelfSubjectReview = KubeObject & Fields<models.V1SelfSubjectReview, 'status'>;

const reviews: Kind<SelfSubjectReview> = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
  namespaced: false,
};

export async function reviewSelf(
  client: Client,
  clock: Pick<Clock, 'now'>,
  signal: AbortSignal,
): Promise<{ readonly account: string; readonly time: ClockOffset | undefined }> {
  const { apiVersion, kind } = reviews;
  const asked = clock.now();
  const { metadata, status } = await client.create(reviews, { apiVersion, kind, metadata: {} }, { signal });
  return {
    account: status?.userInfo?.username?.split(':').at(-1) ?? '',
    time: offsetOf(Date.parse(metadata.creationTimestamp ?? ''), asked, clock.now()),
  };
}
