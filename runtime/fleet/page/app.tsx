/**
 * The root component of the fleet page. It renders the header with navigation, search and switches, and the screen that
 * the URL selects.
 */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { NamespacesAnswer } from '../../api/fleet.ts';
import { pastedId } from '../../api/request-id.ts';
import { AgentScreen } from './agent-screen.tsx';
import { usePolled } from './fetch.ts';
import { FleetScreen } from './fleet-screen.tsx';
import { announceHeading, focusContent } from './focus.ts';
import { Icon } from './icon.tsx';
import { Paused } from './live.tsx';
import { ManualScreen } from './manual-screen.tsx';
import { linkTo, type Place, placeOf } from './place.ts';
import { RefusalsScreen } from './refusals-screen.tsx';
import { RequestScreen } from './request-screen.tsx';
import { ThemeSwitch } from './theme.tsx';

type ListPlace = Extract<Place, { readonly screen: 'fleet' | 'refusals' }>;

const isList = (place: Place): place is ListPlace => place.screen === 'fleet' || place.screen === 'refusals';

export function App() {
  const [place, setPlace] = useState(() => placeOf(location.hash));
  const [isPaused, setPaused] = useState(false);
  // The filter and the namespace live here so that they survive a visit to another screen.
  const [filter, setFilter] = useState('');
  const namespace = useRef('');
  if (isList(place)) namespace.current = place.namespace;
  useLayoutEffect(() => {
    addEventListener('hashchange', () => {
      setPlace(placeOf(location.hash));
      // Leave the focus on the namespace selector, because each arrow key there changes the URL.
      if (!(document.activeElement instanceof HTMLSelectElement)) focusContent();
      scrollTo(0, 0);
    });
  }, []);
  const tab = (screen: ListPlace['screen'], text: string) => (
    <a href={linkTo({ screen, namespace: namespace.current })} aria-current={place.screen === screen && 'page'}>
      {text}
    </a>
  );
  return (
    <Paused.Provider value={isPaused}>
      <header>
        <button type="button" class="skip" onClick={skipToContent}>
          Skip to content
        </button>
        <span class="brand">
          <img src="icon.svg" alt="" width="22" height="22" />
          rossoctl
        </span>
        <nav aria-label="Screens">
          {tab('fleet', 'Fleet')}
          {tab('refusals', 'Refusals')}
        </nav>
        <NamespaceChoice place={place} isPaused={isPaused} />
        <RequestSearch />
        <span class="tools">
          <button type="button" title="Pause updates" aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
            <Icon name="pause" />
          </button>
          <ThemeSwitch />
        </span>
      </header>
      <main>
        {place.screen === 'fleet' && <FleetScreen namespace={place.namespace} filter={filter} onFilter={setFilter} />}
        {place.screen === 'refusals' && <RefusalsScreen namespace={place.namespace} />}
        {place.screen === 'agent' && <AgentScreen agent={place} />}
        {place.screen === 'request' && <RequestScreen id={place.id} />}
        {place.screen === 'manual' && <ManualScreen page={place.page} section={place.section} />}
      </main>
    </Paused.Provider>
  );
}

function skipToContent(): void {
  focusContent();
  announceHeading();
}

function NamespaceChoice({ place, isPaused }: { readonly place: Place; readonly isPaused: boolean }) {
  const { answer } = usePolled<NamespacesAnswer>('namespaces', isPaused);
  if (answer === undefined || !isList(place)) return null;
  const { isAll, namespaces } = answer;
  if (!isAll && namespaces.length === 1 && [namespaces[0], ''].includes(place.namespace))
    return <span class="scope">Namespace {namespaces[0]}</span>;
  return (
    <select
      class="scope"
      aria-label="Namespace"
      value={place.namespace}
      onChange={({ currentTarget }) => location.replace(linkTo({ ...place, namespace: currentTarget.value }))}
    >
      {[...new Set(['', ...namespaces, place.namespace])].map((name) => (
        <option value={name}>{name || (isAll ? 'All namespaces' : 'Your namespaces')}</option>
      ))}
    </select>
  );
}

function RequestSearch() {
  const input = useRef<HTMLInputElement>(null);
  function open(event: Event): void {
    event.preventDefault();
    const pasted = pastedId(input.current?.value ?? '');
    if ('id' in pasted) return location.assign(linkTo({ screen: 'request', id: pasted.id }));
    input.current?.setCustomValidity(pasted.problem);
    input.current?.reportValidity();
  }
  return (
    <form role="search" onSubmit={open}>
      <input
        ref={input}
        aria-label="Request or trace id"
        placeholder="Request or trace id"
        spellcheck={false}
        onInput={({ currentTarget }) => currentTarget.setCustomValidity('')}
      />
      <button type="submit" title="Find the request">
        <Icon name="search" />
      </button>
    </form>
  );
}
