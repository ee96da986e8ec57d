/**
 * The hooks that load data for the fleet page. They poll the fleet API while the page is visible, and load the manual.
 */

import { useEffect, useState } from 'preact/hooks';

export interface Failure {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly message: string;
}

export interface Polled<T> {
  /**
   * The last successful response. It is kept through temporary failures, and remains the same object while its ETag is
   * unchanged.
   */
  readonly answer?: T | undefined;
  readonly etag?: string | null;
  /** When that answer was last confirmed, by the browser's clock. */
  readonly atMs?: number;
  readonly failure?: Failure;
}

const everyMs = 5_000;
const deadlineMs = 20_000;

/**
 * Polls `path`, which is relative to `api/v1/`. While the page is paused or hidden, it fetches only if it has no result
 * yet.
 */
export function usePolled<T>(path: string, isPaused: boolean): Polled<T> {
  const [last, setLast] = useState<{ readonly path: string; readonly polled: Polled<T> }>();
  const isWatched = useIsVisible() && !isPaused;
  useEffect(() => {
    let polled = last?.path === path ? last.polled : undefined;
    let timer: number | undefined;
    const left = new AbortController();
    async function poll(): Promise<void> {
      polled = await fetchNext(path, polled ?? {}, left.signal);
      if (left.signal.aborted) return;
      setLast({ path, polled });
      if (isWatched) timer = window.setTimeout(() => void poll(), everyMs);
    }
    if (isWatched || polled === undefined) void poll();
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [path, isWatched]);
  return last?.path === path ? last.polled : {};
}

type Pages = Readonly<Record<string, string>>;

/**
 * Loads the Markdown of the manual pages that are bundled with the operator. Returns undefined while loading, and no
 * pages if loading fails.
 */
export function useManual(): Pages | undefined {
  const [pages, setPages] = useState<Pages>();
  useEffect(() => {
    fetch('manual.json')
      .then((response) => (response.ok ? (response.json() as Promise<Pages>) : {}))
      .then(setPages, () => setPages({}));
  }, []);
  return pages;
}

function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const look = () => setVisible(!document.hidden);
    document.addEventListener('visibilitychange', look);
    return () => document.removeEventListener('visibilitychange', look);
  }, []);
  return isVisible;
}

async function fetchNext<T>(path: string, last: Polled<T>, left: AbortSignal): Promise<Polled<T>> {
  try {
    const signal = AbortSignal.any([left, AbortSignal.timeout(deadlineMs)]);
    const response = await fetch(`api/v1/${path}`, { signal });
    const { ok, status, headers } = response;
    const [text, etag] = [await response.text(), headers.get('etag')];
    if (ok) {
      const answer = etag !== null && etag === last.etag ? last.answer : (JSON.parse(text) as T);
      return { answer, etag, atMs: Date.now() };
    }
    const isJson = headers.get('content-type')?.includes('json') === true;
    const failure = { status, message: isJson ? (JSON.parse(text) as Failure).message : text };
    return status >= 500 || status === 429 ? { ...last, failure } : { failure };
  } catch {
    const message =
      'The command rossoctl dashboard does not answer. If it has ended, run it again and open its new address.';
    return { ...last, failure: { status: 0, message } };
  }
}
