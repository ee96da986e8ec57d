/** The page's icons. They are hidden from screen readers, because each appears beside text with the same meaning. */

const circle = 'M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5';
const shield = 'M8 1.75 2.75 3.75v4c0 3 2 5.25 5.25 6.5 3.25-1.25 5.25-3.5 5.25-6.5v-4z';

const paths = {
  ok: `${circle}M5.5 8.25l1.75 1.75 3.25-3.75`,
  error: `${circle}M6 6l4 4M10 6l-4 4`,
  waiting: `${circle}M8 4.75V8l2.25 1.5`,
  warning: 'M8 2 14.5 13.5h-13zM8 6.5v3M8 11.5v.01',
  note: `${circle}M8 7.5V11M8 5.25v.01`,
  verified: `${shield}M5.75 8l1.5 1.5 3-3.25`,
  unverified: `${shield}M8 5v3.25M8 10.5v.01`,
  unknown: shield,
  moon: 'M13.5 9.5A6 6 0 0 1 6.5 2.5a5.75 5.75 0 1 0 7 7z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5l3 3',
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class={`icon ${name}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
