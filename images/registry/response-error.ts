/**
 * Turns an unexpected response from a registry into an error with advice for the user, and decides whether to retry.
 */

import { ImageError } from '../image-error.ts';
import type { Login } from './logins.ts';
import type { RepositoryName } from './repository-name.ts';
import { type HttpResponse, TransientError } from './transport.ts';

export type Purpose = 'pull' | 'push';

export function refusal(
  response: HttpResponse,
  place: RepositoryName,
  purpose: Purpose,
  login: Login | undefined,
): ImageError {
  const { host, name } = place;
  const { status } = response;
  const problem =
    `${host} refused ${purpose === 'push' ? 'the image' : `to serve ${name}`}: ${status} ${reasonIn(response)}`.trim();
  if (status === 401 || status === 403) return new ImageError(loginAdvice(problem, place, purpose, login));
  if (status === 429) {
    const waitMs = Number(response.header('retry-after')) * 1000 || 0;
    return new TransientError(`${problem}. It limits the rate of requests; a login usually raises the limit.`, waitMs);
  }
  if (status === 408 || status >= 500) return new TransientError(`${problem}.`);
  if (status < 400)
    return new ImageError(`${problem}. That is not an answer of an image registry; check the host and the port.`);
  const advice = purpose === 'push' ? pushAdvice[status] : undefined;
  return new ImageError(`${problem}.${advice === undefined ? '' : ` ${advice(place)}`}`);
}

function loginAdvice(
  problem: string,
  { host, name }: RepositoryName,
  purpose: Purpose,
  login: Login | undefined,
): string {
  const logIn = `docker login ${host}, or podman login ${host}`;
  if (login?.kind === 'none') {
    const obstacle = login.obstacle === undefined ? '' : ` No login was found, and ${login.obstacle}.`;
    return `${host} requires a login: ${logIn}. It is needed to ${purpose} ${name}.${obstacle}`;
  }
  return `${problem}; check that this login may ${purpose === 'push' ? 'push to' : 'pull'} ${name}. If it has expired, renew it: ${logIn}.`;
}

const pushAdvice: Readonly<Record<number, (place: RepositoryName) => string>> = {
  404: ({ host, name }) =>
    `Check that ${host} is an image registry. Some registries need the repository ${name} or its project to be created first.`,
  405: () => 'It is read-only, a cache of another registry, or not a registry. Push to a registry that accepts images.',
  413: () =>
    'A proxy in front of the registry limits the size of uploads; it must allow the largest layer, at least 100 MB.',
};

/** The messages of a registry's JSON errors. Anything else, such as a proxy's HTML page, is left out. */
function reasonIn({ body }: HttpResponse): string {
  try {
    const { errors } = JSON.parse(body.toString()) as {
      readonly errors: readonly { code?: string; message?: string }[];
    };
    const text = errors.map(({ code, message }) => message ?? code).join(', ');
    return text.replaceAll(/\p{Cc}/gu, ' ').slice(0, 300);
  } catch {
    return '';
  }
}
