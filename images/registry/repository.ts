/** Reads and writes the blobs and manifests of one repository, by the OCI Distribution Specification. */

import { type Descriptor, type Digest, digestOf, digestPattern, mediaTypes } from '../format/oci.ts';
import { ImageError } from '../image-error.ts';
import { authorizationFor } from './authorization.ts';
import { type Login, loginOf } from './logins.ts';
import { isLoopback, originOf, type RepositoryName } from './repository-name.ts';
import { type Purpose, refusal } from './response-error.ts';
import { type HttpRequest, type HttpResponse, retrying, send, TransientError } from './transport.ts';

const accept = [mediaTypes.index, mediaTypes.manifest, mediaTypes.dockerIndex, mediaTypes.dockerManifest].join(', ');

type Extras = Pick<HttpRequest, 'headers' | 'body'>;

/** Every method retries after a transient failure, and throws `ImageError` if it cannot succeed. */
export class Repository {
  readonly place: RepositoryName;
  readonly #purpose: Purpose;
  readonly #report: (line: string) => void;
  #origin: string;
  #login: Login | undefined;
  #authorization: string | undefined;

  constructor(place: RepositoryName, purpose: Purpose, report: (line: string) => void) {
    this.place = place;
    this.#purpose = purpose;
    this.#report = report;
    this.#origin = originOf(place.host);
  }

  /** The manifest or index that a tag or a digest names, or undefined if there is none. */
  manifest(reference: string): Promise<Buffer | undefined> {
    return this.#retrying(async () => {
      const response = await this.#call('GET', `manifests/${reference}`, { headers: { accept } });
      // Some registries return 401 or 403 for a repository that does not exist yet. If access is really denied, the
      // push reports it.
      if ((this.#purpose === 'push' ? [401, 403, 404] : [404]).includes(response.status)) return undefined;
      const { body } = this.#expect(response, 200);
      return digestPattern.test(reference) ? this.#verified(body, reference) : body;
    });
  }

  blob(digest: Digest): Promise<Buffer> {
    return this.#retrying(async () => {
      const { body } = this.#expect(await this.#call('GET', `blobs/${digest}`), 200);
      return this.#verified(body, digest);
    });
  }

  /** Starts an upload and cancels it, which is the only way to learn whether a push would be allowed. */
  checkPush(): Promise<void> {
    return this.#retrying(async () => {
      const upload = this.#uploadUrl(await this.#call('POST', 'blobs/uploads/'));
      // A registry that does not support cancelling lets the empty upload expire.
      await this.#call('DELETE', upload).catch(() => undefined);
    });
  }

  /**
   * Makes sure that the repository has the blob. `content` is called only if the bytes have to be sent. `from` is another
   * repository of this registry that is known to have the blob.
   */
  putBlob({ digest }: Descriptor, content: () => Uint8Array, from?: string): Promise<void> {
    return this.#retrying(async () => {
      if ((await this.#call('HEAD', `blobs/${digest}`)).status === 200) return;
      const query = from === undefined ? undefined : new URLSearchParams({ mount: digest, from }).toString();
      const mount = query === undefined ? undefined : await this.#call('POST', `blobs/uploads/?${query}`);
      if (mount?.status === 201) return;
      const upload = this.#uploadUrl(mount?.status === 202 ? mount : await this.#call('POST', 'blobs/uploads/'));
      // The query may be signed, so append to it without encoding it again.
      upload.search += `${upload.search === '' ? '' : '&'}digest=${encodeURIComponent(digest)}`;
      const headers = { 'content-type': 'application/octet-stream' };
      this.#expect(await this.#call('PUT', upload, { headers, body: content() }), 201, 200, 204);
    });
  }

  putManifest(reference: string, mediaType: string, body: Uint8Array): Promise<void> {
    return this.#retrying(async () => {
      const headers = { 'content-type': mediaType };
      this.#expect(await this.#call('PUT', `manifests/${reference}`, { headers, body }), 201, 200, 202);
    });
  }

  #retrying<T>(work: () => Promise<T>): Promise<T> {
    return retrying(work, this.#report);
  }

  #expect(response: HttpResponse, ...statuses: readonly number[]): HttpResponse {
    if (statuses.includes(response.status)) return response;
    throw refusal(response, this.place, this.#purpose, this.#login);
  }

  #verified(content: Buffer, digest: Digest): Buffer {
    if (digestOf(content) === digest) return content;
    throw new TransientError(
      `${this.place.host} sent bytes for ${this.place.name}@${digest} that have another digest.`,
    );
  }

  #uploadUrl(response: HttpResponse): URL {
    const location = this.#expect(response, 202).header('location');
    const url = location === undefined ? null : URL.parse(location, response.url.href);
    if (url === null) throw new ImageError(`${this.place.host} did not say where to upload. Is it an image registry?`);
    // A registry behind a proxy that terminates TLS may give its own address with `http:`.
    if (url.host === response.url.host) url.protocol = response.url.protocol;
    if (url.protocol === 'https:' || url.protocol === response.url.protocol) return url;
    throw new ImageError(
      `${this.place.host} wants uploads sent unencrypted to ${url.host}. Correct its configuration.`,
    );
  }

  async #call(method: HttpRequest['method'], to: string | URL, extras: Extras = {}): Promise<HttpResponse> {
    const url = typeof to === 'string' ? new URL(`/v2/${this.place.name}/${to}`, this.#origin) : to;
    // An upload may go to another host, which must not see the credentials.
    const isOwn = url.origin === this.#origin;
    const response = await send({ method, url, ...extras, authorization: isOwn ? this.#authorization : undefined });
    if (isOwn && wantsTls(response)) {
      this.#origin = this.#origin.replace('http:', 'https:');
      return this.#call(method, to, extras);
    }
    if (response.status !== 401 || response.url.origin !== this.#origin) return response;
    this.#login ??= loginOf(this.place.host);
    const scope = `repository:${this.place.name}:${this.#purpose === 'push' ? 'pull,push' : 'pull'}`;
    let authorization = await authorizationFor(response, this.#login, scope);
    // Fall back to anonymous access, so that an expired login does not prevent pulling public images.
    if (this.#purpose === 'pull' && this.#login.kind !== 'none')
      authorization ??= await authorizationFor(response, { kind: 'none' }, scope);
    if (authorization === undefined) return response;
    this.#authorization = authorization;
    return send({ method, url, ...extras, authorization });
  }
}

/** A registry on this machine is first tried without TLS. Go's server and nginx answer that with a 400 that says so. */
function wantsTls({ status, url, body }: HttpResponse): boolean {
  return status === 400 && url.protocol === 'http:' && isLoopback(url.host) && body.includes('HTTPS');
}
