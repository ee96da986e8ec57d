/**
 * Converts between the page's screens and their URLs. The URLs are fragments, so the page works under any base path.
 */

export type Place =
  | { readonly screen: 'fleet' | 'refusals'; readonly namespace: string }
  | { readonly screen: 'agent'; readonly namespace: string; readonly name: string }
  | { readonly screen: 'request'; readonly id: string }
  | { readonly screen: 'manual'; readonly page: string; readonly section: string };

/** An unknown fragment leads to the fleet screen. An empty `namespace` means all namespaces. */
export function placeOf(fragment: string): Place {
  const [first, second = '', third] = fragment.split('/').slice(1).map(decoded);
  if (first === 'agents' && third) return { screen: 'agent', namespace: second, name: third };
  if (first === 'requests' && second) return { screen: 'request', id: second };
  if (first === 'manual' && second) return { screen: 'manual', page: second, section: third ?? '' };
  if (first === 'refusals') return { screen: 'refusals', namespace: second };
  return { screen: 'fleet', namespace: first === 'agents' ? second : '' };
}

export function linkTo(place: Place): string {
  const parts = partsOf(place).filter((part) => part !== '');
  return `#/${parts.map(encodeURIComponent).join('/')}`;
}

function partsOf(place: Place): readonly string[] {
  if (place.screen === 'request') return ['requests', place.id];
  if (place.screen === 'manual') return ['manual', place.page, place.section];
  if (place.screen === 'agent') return ['agents', place.namespace, place.name];
  return [place.screen === 'fleet' ? 'agents' : 'refusals', place.namespace];
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
