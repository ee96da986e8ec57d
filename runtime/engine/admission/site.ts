/** Pages that are served beside the webhooks. */

/** A GET or HEAD. */
export interface SiteRequest {
  /** Path and query, as they were sent. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The client's. */
  readonly address: string;
}

export interface SiteAnswer {
  readonly status: number;
  readonly headers: SiteRequest['headers'];
  readonly body?: Uint8Array;
}

/** Pages on the port of the webhooks. */
export interface Site {
  /** It gets every request below this path, which begins and ends with `/`. */
  readonly path: string;
  answer(request: SiteRequest): Promise<SiteAnswer>;
}
