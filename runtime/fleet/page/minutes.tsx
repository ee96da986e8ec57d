/** A bar chart of an agent's calls in each of the last 60 minutes. */

import type { Tally } from '../../api/fleet.ts';
import { count, counted } from './format.ts';

const slots = 60;

export function Minutes({ minutes }: { readonly minutes: readonly Tally[] }) {
  const peak = Math.max(0, ...minutes.map(({ calls }) => calls));
  const sum = (part: keyof Tally) => minutes.reduce((all, each) => all + each[part], 0);
  const summary = `${counted(sum('calls'), 'call')} in ${counted(minutes.length, 'minute')}, ${count(sum('refused'))} refused`;
  /** A minute with any calls gets a minimum height, so that its bar is visible. */
  const height = (calls: number) => (calls === 0 ? 0 : Math.max(3, (100 * calls) / peak));
  return (
    <figure class="minutes">
      <svg viewBox={`0 0 ${slots} 100`} preserveAspectRatio="none" role="img" aria-label={summary}>
        {minutes.map(({ calls, refused }, at) => (
          <g transform={`translate(${slots - minutes.length + at} 100) scale(1 -1)`}>
            <title>
              {counted(calls, 'call')}, {count(refused)} refused
            </title>
            <rect width="0.7" height={height(calls)} />
            <rect width="0.7" height={height(refused)} class="refused" />
          </g>
        ))}
      </svg>
      <figcaption>
        <span>An hour ago</span>
        <span>Up to {count(peak)} calls a minute, refused calls in red</span>
        <span>Now</span>
      </figcaption>
    </figure>
  );
}
