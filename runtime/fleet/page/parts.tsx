/** Small components that several screens share. */

import { type ComponentChildren, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { AgentKey, AgentRow, FleetTrouble } from '../../api/fleet.ts';
import { moment } from './format.ts';
import { Icon, type IconName } from './icon.tsx';
import { linkTo } from './page-route.ts';

/** The time of the response that is on screen. `When` omits the date for times on the same day. */
export const Now = createContext('');

export function When({ time }: { readonly time: string }) {
  return (
    <time dateTime={time} title={time}>
      {moment(time, useContext(Now))}
    </time>
  );
}

export function AgentLink({ agent: { namespace, name } }: { readonly agent: AgentKey }) {
  return (
    <a class="agent" href={linkTo({ screen: 'agent', namespace, name })}>
      <span>{namespace}/</span>
      {name}
    </a>
  );
}

/** Shows a state as an icon with text, so that colour is never the only signal. */
export function Mark({ icon, children }: { readonly icon: IconName; readonly children: ComponentChildren }) {
  return (
    <span class="mark">
      <Icon name={icon} />
      <span>{children}</span>
    </span>
  );
}

export const stateWords: Readonly<Record<AgentRow['state'] | FleetTrouble['severity'], string>> = {
  error: 'Error',
  waiting: 'Waiting',
  warning: 'Warning',
  note: 'Note',
  ok: 'OK',
};

export function Notice({ level, children }: { readonly level: IconName; readonly children: ComponentChildren }) {
  return (
    <p class={`notice ${level}`}>
      <Mark icon={level}>{children}</Mark>
    </p>
  );
}

export function Section({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  return (
    <section>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

/** Shows a dash in place of a missing number, with the reason as its tooltip. */
export function None({ why }: { readonly why: string }) {
  return (
    <span class="quiet" role="img" aria-label={why} title={why}>
      –
    </span>
  );
}

/** Renders a description list, leaving out entries without a value. */
export function Facts({ of }: { readonly of: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class="facts">
      {Object.entries(of).map(
        ([name, value]) =>
          value && (
            <div>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}
