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
import { linkTo, type PageRoute, pageRouteOf } from './page-route.ts';
import { RefusalsScreen } from './refusals-screen.tsx';
import { RequestScreen } from './request-screen.tsx';
import { ThemeSwitch } from './theme.tsx';

type ListRoute = Extract<PageRoute, { readonly screen: 'fleet' | 'refusals' }>;

const isList = (route: PageRoute): route is ListRoute => route.screen === 'fleet' || route.screen === 'refusals';

export function App() {
  const [route, setRoute] = useState(() => pageRouteOf(location.hash));
  const [isPaused, setPaused] = useState(false);
  // The filter and the namespace live here so that they survive a visit to another screen.
  const [filter, setFilter] = useState('');
  const namespace = useRef('');
  if (isList(route)) namespace.current = route.namespace;
  useLayoutEffect(() => {
    addEventListener('hashchange', () => {
      setRoute(pageRouteOf(location.hash));
      // Leave the focus on the namespace selector, because each arrow key there changes the URL.
      if (!(document.activeElement instanceof HTMLSelectElement)) focusContent();
      scrollTo(0, 0);
    });
  }, []);
  const tab = (screen: ListRoute['screen'], text: string) => (
    <a href={linkTo({ screen, namespace: namespace.current })} aria-current={route.screen === screen && 'page'}>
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
        <NamespaceChoice route={route} isPaused={isPaused} />
        <RequestSearch />
        <span class="tools">
          <button type="button" title="Pause updates" aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
            <Icon name="pause" />
          </button>
          <ThemeSwitch />
        </span>
      </header>
      <main>
        {route.screen === 'fleet' && <FleetScreen namespace={route.namespace} filter={filter} onFilter={setFilter} />}
        {route.screen === 'refusals' && <RefusalsScreen namespace={route.namespace} />}
        {route.screen === 'agent' && <AgentScreen agent={route} />}
        {route.screen === 'request' && <RequestScreen id={route.id} />}
        {route.screen === 'manual' && <ManualScreen page={route.page} section={route.section} />}
      </main>
    </Paused.Provider>
  );
}

function skipToContent(): void {
  focusContent();
  announceHeading();
}

function NamespaceChoice({ route, isPaused }: { readonly route: PageRoute; readonly isPaused: boolean }) {
  const { answer } = usePolled<NamespacesAnswer>('namespaces', isPaused);
  if (answer === undefined || !isList(route)) return null;
  const { isAll, namespaces } = answer;
  if (!isAll && namespaces.length === 1 && [namespaces[0], ''].includes(route.namespace))
    return <span class="scope">Namespace {namespaces[0]}</span>;
  return (
    <select
      class="scope"
      aria-label="Namespace"
      value={route.namespace}
      onChange={({ currentTarget }) => location.replace(linkTo({ ...route, namespace: currentTarget.value }))}
    >
      {[...new Set(['', ...namespaces, route.namespace])].map((name) => (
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
