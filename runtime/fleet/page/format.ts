/** Formats numbers and times for the fleet page. */

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const exact = new Intl.DateTimeFormat('en-GB', {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
});

export const count = (value: number): string => whole.format(value);

/** Returns "1 pod" or "2,000 pods". */
export const counted = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

/** Shows a rate between 0 and 1 as `<1`, so that it is never rounded to 0. */
export const rate = (value: number): string => (value > 0 && value < 1 ? '<1' : count(value));

/**
 * Formats `time` in the browser's time zone, with the date unless it is on the same day as `now`. Both are RFC 3339.
 */
export function moment(time: string, now: string): string {
  const [then, today] = [new Date(time), new Date(now)];
  if (Number.isNaN(then.getTime())) return time;
  return then.toDateString() === today.toDateString()
    ? clock.format(then)
    : `${day.format(then)}, ${clock.format(then)}`;
}

/** Formats a time of day with milliseconds, such as `10:00:00.120`. */
export function instant(time: string | number): string {
  const then = new Date(time);
  return Number.isNaN(then.getTime()) ? String(time) : exact.format(then);
}
