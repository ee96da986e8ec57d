/** A queue in which groups, such as namespaces, take turns, so that a group with many items cannot delay the others. */

export interface FairQueue<T> {
  /** Adds an item at the end of its group. An item that is already queued keeps its place. */
  add(group: string, item: T): void;
  has(item: T): boolean;
  /** Returns the oldest item of the group whose turn it is. */
  peek(): T | undefined;
  /** Removes an item in order to serve it. Its group moves behind all other groups. */
  take(item: T): void;
  /** Removes an item that no longer needs serving. Its group keeps its turn. */
  delete(item: T): void;
  readonly size: number;
}

export function createFairQueue<T>(): FairQueue<T> {
  /** Maps and sets iterate in insertion order, so the first group is the next to be served. No group is empty. */
  const groups = new Map<string, Set<T>>();
  const groupOf = new Map<T, string>();

  function remove(item: T, endsTurn: boolean): void {
    const group = groupOf.get(item);
    const items = group === undefined ? undefined : groups.get(group);
    if (group === undefined || items === undefined) return;
    groupOf.delete(item);
    items.delete(item);
    if (endsTurn || items.size === 0) groups.delete(group);
    if (items.size > 0) groups.set(group, items);
  }

  return {
    add: (group, item) => {
      if (groupOf.has(item)) return;
      groupOf.set(item, group);
      groups.set(group, (groups.get(group) ?? new Set<T>()).add(item));
    },
    has: (item) => groupOf.has(item),
    peek: () => groups.values().next().value?.values().next().value,
    take: (item) => remove(item, true),
    delete: (item) => remove(item, false),
    get size() {
      return groupOf.size;
    },
  };
}
