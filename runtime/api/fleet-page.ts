/** The files that make up the fleet page, and the security headers with which they are served. */

export const pageFileTypes = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
  /** This file is loaded only when somebody follows a link to the manual. */
  'manual.json': 'application/json; charset=utf-8',
} as const;

export type PageFileName = keyof typeof pageFileTypes;

export interface PageFile {
  /** The value of `Content-Type`. */
  readonly type: string;
  readonly gzip: Uint8Array;
  /** The value of `ETag`, including its quotes. */
  readonly etag: string;
}

export type PageFiles = Readonly<Record<PageFileName, PageFile>>;

/**
 * The Content Security Policy. The page shows text that comes from agents and their callers, so it may load only its
 * own files and may not turn text into markup.
 */
const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
];

/** The headers of every response, both for files and for the API. */
export const pageHeaders = {
  'content-security-policy': policy.join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'private, no-cache',
} as const;
