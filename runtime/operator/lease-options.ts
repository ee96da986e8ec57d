/** The options for the times of leader election. */

import { defaultLeaseTimes, type LeaseTimes, longestLeaseTimes } from '../api/lease-times.ts';
import { option } from './option-values.ts';

function seconds(field: keyof LeaseTimes, flag: string, help: string) {
  const most = longestLeaseTimes[field];
  const parse = (value: string): number => {
    if (!/^[1-9]\d*$/.test(value) || Number(value) > most)
      throw new Error(`whole seconds from 1 to ${most} are expected`);
    return Number(value);
  };
  return option({ flag, help, parse, placeholder: 'N', default: defaultLeaseTimes[field] });
}

export const leaseOptions = {
  leaseDurationSeconds: seconds(
    'leaseDurationSeconds',
    'lease-duration-seconds',
    'how long other replicas wait for a leader that does not renew the Lease',
  ),
  renewDeadlineSeconds: seconds(
    'renewDeadlineSeconds',
    'lease-renew-deadline-seconds',
    'how long the leader goes on without a renewal before it stops its controllers',
  ),
  retryPeriodSeconds: seconds(
    'retryPeriodSeconds',
    'lease-retry-period-seconds',
    'time between attempts to renew or take the Lease',
  ),
} as const;
