/** The interface for serving other pages, such as the fleet page, on the HTTPS port of the webhooks. */

/** A GET or HEAD request. */
export interface SiteRequest {
  /** The path and query, exactly as the client sent them. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The client's IP address. */
  readonly address: string;
}

export interface SiteAnswer {
  readonly status: number;
  readonly headers: SiteRequest['headers'];
  readonly body?: Uint8Array;
}

export interface Site {
  /** The path prefix that the site handles. It begins and ends with `/`. */
  readonly path: string;
  answer(request: SiteRequest): Promise<SiteAnswer>;
}
