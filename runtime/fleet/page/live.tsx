/**
 * Wraps a screen that shows live data. It polls the API, shows the loading and error states, and says when the data was
 * last updated.
 */

import { type ComponentChildren, createContext, Fragment } from 'preact';
import { useContext, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { Stamp } from '../../api/fleet.ts';
import { type Failure, usePolled } from './fetch.ts';
import { announceHeading } from './focus.ts';
import { instant } from './format.ts';
import { linkTo } from './page-route.ts';
import { Notice, Now, When } from './parts.tsx';

export const Paused = createContext(false);

interface Props<T> {
  /** The API path, relative to `api/v1/`. */
  readonly path: string;
  readonly children: (answer: T) => ComponentChildren;
  /** Shown instead of the operator's message if the response is 404. */
  readonly missing?: ComponentChildren;
}

export function Live<T extends Stamp>(props: Props<T>) {
  // The key resets all state when the path changes.
  return <Screen key={props.path} {...props} />;
}

function Screen<T extends Stamp>({ path, children, missing }: Props<T>) {
  const isPaused = useContext(Paused);
  const { answer, atMs = 0, failure } = usePolled<T>(path, isPaused);
  const content = useMemo(() => <Fragment>{answer && children(answer)}</Fragment>, [answer, children]);
  const firstCount = useRef<string | undefined>(undefined);
  firstCount.current ??= answer?.countingSince;
  useLayoutEffect(announceHeading);
  if (answer === undefined) {
    if (failure === undefined) return <p class="loading">Loading…</p>;
    return failure.status === 404 && missing !== undefined ? <Fragment>{missing}</Fragment> : <Failed {...failure} />;
  }
  const updatedAt = instant(atMs).slice(0, 8);
  return (
    <Now.Provider value={answer.asOf}>
      <div role="status" class="notices">
        {failure && (
          <Notice level="error">
            <b>Showing data from {updatedAt}.</b> {failure.message}
          </Notice>
        )}
        {isPaused && <Notice level="note">Updates are paused.</Notice>}
        {answer.countingSince !== firstCount.current && (
          <Notice level="note">
            The operator restarted or changed its leader at <When time={answer.countingSince} />. Totals return within
            30 seconds, and rates after a minute.
          </Notice>
        )}
      </div>
      {content}
      <p class="stamp">
        Updated {updatedAt}. The operator has collected reports since <When time={answer.countingSince} />. Totals count
        from each pod's start. Success and latency cover the last five minutes.
      </p>
    </Now.Provider>
  );
}

const headings: Readonly<Record<number, string>> = {
  0: 'The dashboard does not answer',
  400: 'The request is invalid',
  401: 'You are not signed in',
  403: 'You may not see this',
  404: 'Not found',
};

function Failed({ status, message }: Failure) {
  return (
    <div class="blank">
      <h1>{headings[status] ?? 'The operator does not answer'}</h1>
      <p>{message}</p>
      <p>
        This page retries automatically. <a href={linkTo({ screen: 'fleet', namespace: '' })}>Go to the fleet</a>
      </p>
    </div>
  );
}
