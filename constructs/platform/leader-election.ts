/** Validates the prop `leaderElection` of `AgentPlatform` and converts it to the operator's flags. */

import { Type } from 'typebox';
import {
  defaultLeaseTimes,
  type LeaseTimes,
  leaseTimesViolation,
  maxLeaseTimes,
} from '../../runtime/api/lease-times.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { withoutUndefined } from '../../runtime/encoding/json.ts';

interface Props {
  readonly leaderElection?: Partial<LeaseTimes> | undefined;
}

const seconds = (field: keyof LeaseTimes) => Type.Optional(Type.Integer({ minimum: 1, maximum: maxLeaseTimes[field] }));

export const LeaderElection = Type.Object({
  leaseDurationSeconds: seconds('leaseDurationSeconds'),
  renewDeadlineSeconds: seconds('renewDeadlineSeconds'),
  retryPeriodSeconds: seconds('retryPeriodSeconds'),
});

export function leaderElectionViolations({ leaderElection = {} }: Props): readonly Violation[] {
  const times = { ...defaultLeaseTimes, ...withoutUndefined(leaderElection) };
  const violation = leaseTimesViolation(times, (field) => `leaderElection.${field}`);
  return violation === undefined ? [] : [violation];
}

export function leaderElectionFlags({ leaderElection = {} }: Props) {
  return {
    'lease-duration-seconds': leaderElection.leaseDurationSeconds,
    'lease-renew-deadline-seconds': leaderElection.renewDeadlineSeconds,
    'lease-retry-period-seconds': leaderElection.retryPeriodSeconds,
  };
}
