/**
 * The timing of the operator's leader election: defaults, limits and validation. The operator's flags and the
 * constructs both use it.
 */

export interface LeaseTimes {
  readonly leaseDurationSeconds: number;
  readonly renewDeadlineSeconds: number;
  readonly retryPeriodSeconds: number;
}

/** The defaults of Kubernetes' own controllers. */
export const defaultLeaseTimes: LeaseTimes = {
  leaseDurationSeconds: 15,
  renewDeadlineSeconds: 10,
  retryPeriodSeconds: 2,
};

/** The maximum retry period is well below two minutes, after which `rossoctl status` considers a Lease abandoned. */
export const maxLeaseTimes: LeaseTimes = {
  leaseDurationSeconds: 3600,
  renewDeadlineSeconds: 3600,
  retryPeriodSeconds: 60,
};

/** A retry period is lengthened at random by up to this factor. */
const jitter = 1.2;

/**
 * Returns the first time that is too short relative to another, or undefined if all are valid. `nameOf` returns the
 * name by which the user knows a field, such as a flag or a prop.
 */
export function leaseTimesViolation(
  times: LeaseTimes,
  nameOf: (field: keyof LeaseTimes) => string,
): { readonly path: string; readonly message: string } | undefined {
  const tooShort = (field: keyof LeaseTimes, than: string, otherwise: string) => ({
    path: nameOf(field),
    message: `${times[field]} must be more than ${than}, or ${otherwise}`,
  });
  const withValue = (field: keyof LeaseTimes): string => `${nameOf(field)} (${times[field]})`;
  if (times.leaseDurationSeconds <= times.renewDeadlineSeconds)
    return tooShort('leaseDurationSeconds', withValue('renewDeadlineSeconds'), 'two replicas could write at once');
  if (times.renewDeadlineSeconds <= jitter * times.retryPeriodSeconds) {
    const than = `${jitter} times ${withValue('retryPeriodSeconds')}`;
    return tooShort('renewDeadlineSeconds', than, 'the leader gives up before it renews');
  }
  return undefined;
}
