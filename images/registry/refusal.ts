/**
 * Turns an unexpected response from a registry into an error with advice for the user, and decides whether to retry.
 */

import { ImageError } from '../image-error.ts';
import type { Login } from './logins.ts';
import type { Place } from './place.ts';
import { type HttpAnswer, PassingError } from './transport.ts';

export type Purpose = 'pull' | 'push';

export function refusal(answer: HttpAnswer, place: Place, purpose: Purpose, login: Login | undefined): ImageError {
  const { host, name } = place;
  const { status } = answer;
  const problem =
    `${host} refused ${purpose === 'push' ? 'the image' : `to serve ${name}`}: ${status} ${reasonIn(answer)}`.trim();
  if (status === 401 || status === 403) return new ImageError(loginAdvice(problem, place, purpose, login));
  if (status === 429) {
    const waitMs = Number(answer.header('retry-after')) * 1000 || 0;
    return new PassingError(`${problem}. It limits the rate of requests; a login usually raises the limit.`, waitMs);
  }
  if (status === 408 || status >= 500) return new PassingError(`${problem}.`);
  if (status < 400)
    return new ImageError(`${problem}. That is not an answer of an image registry; check the host and the port.`);
  const advice = purpose === 'push' ? pushAdvice[status] : undefined;
  return new ImageError(`${problem}.${advice === undefined ? '' : ` ${advice(place)}`}`);
}

function loginAdvice(problem: string, { host, name }: Place, purpose: Purpose, login: Login | undefined): string {
  const logIn = `docker login ${host}, or podman login ${host}`;
  if (login?.kind === 'none') {
    const obstacle = login.obstacle === undefined ? '' : ` No login was found, and ${login.obstacle}.`;
    return `${host} wants a login: ${logIn}. It is needed to ${purpose} ${name}.${obstacle}`;
  }
  return `${problem}; may this login ${purpose === 'push' ? 'push to' : 'pull'} ${name}? If it has expired, renew it: ${logIn}.`;
}

const pushAdvice: Readonly<Record<number, (place: Place) => string>> = {
  404: ({ host, name }) =>
    `Check that ${host} is an image registry. Some registries need the repository ${name} or its project to be created first.`,
  405: () => 'It is read-only, a cache of another registry, or no registry at all. Push to one that takes images.',
  413: () =>
    'A proxy in front of the registry limits the size of uploads; it must allow the largest layer, at least 100 MB.',
};

/** The messages of a registry's JSON errors. Anything else, such as a proxy's HTML page, is left out. */
function reasonIn({ body }: HttpAnswer): string {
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
