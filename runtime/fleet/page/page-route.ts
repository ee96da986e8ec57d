/**
 * Converts between the page's screens and their URLs. The URLs are fragments, so the page works under any base path.
 */

export type PageRoute =
  | { readonly screen: 'fleet' | 'refusals'; readonly namespace: string }
  | { readonly screen: 'agent'; readonly namespace: string; readonly name: string }
  | { readonly screen: 'request'; readonly id: string }
  | { readonly screen: 'manual'; readonly page: string; readonly section: string };

/** An unknown fragment leads to the fleet screen. An empty `namespace` means all namespaces. */
export function pageRouteOf(fragment: string): PageRoute {
  const [first, second = '', third] = fragment.split('/').slice(1).map(decoded);
  if (first === 'agents' && third) return { screen: 'agent', namespace: second, name: third };
  if (first === 'requests' && second) return { screen: 'request', id: second };
  if (first === 'manual' && second) return { screen: 'manual', page: second, section: third ?? '' };
  if (first === 'refusals') return { screen: 'refusals', namespace: second };
  return { screen: 'fleet', namespace: first === 'agents' ? second : '' };
}

export function linkTo(route: PageRoute): string {
  const parts = partsOf(route).filter((part) => part !== '');
  return `#/${parts.map(encodeURIComponent).join('/')}`;
}

function partsOf(route: PageRoute): readonly string[] {
  if (route.screen === 'request') return ['requests', route.id];
  if (route.screen === 'manual') return ['manual', route.page, route.section];
  if (route.screen === 'agent') return ['agents', route.namespace, route.name];
  return [route.screen === 'fleet' ? 'agents' : 'refusals', route.namespace];
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
