/** Parses the name of a repository into its registry and its path there. */

export interface RepositoryName {
  /** The registry as `docker login` takes it, with its port. */
  readonly host: string;
  /** The repository's path in the registry. */
  readonly name: string;
}

export const dockerHub = 'docker.io';

const hostPattern = /^([a-zA-Z0-9]([a-zA-Z0-9.-]*[a-zA-Z0-9])?|\[[0-9a-fA-F:]+\])(:\d{1,5})?$/;
const partPattern = /^[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*$/;

/**
 * Parses `registry.example:5000/team/weather`, or returns undefined if that is not a valid name. As in container engines,
 * the first part is a host only if it has a dot or a port or is `localhost`, and the default registry is Docker Hub.
 */
export function parseRepository(repository: string): RepositoryName | undefined {
  const [first = '', ...rest] = repository.split('/');
  const hasHost = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const parts = hasHost ? rest : [first, ...rest];
  if (!parts.every((part) => partPattern.test(part))) return undefined;
  if (hasHost && first !== dockerHub && first !== `index.${dockerHub}`) {
    return hostPattern.test(first) && URL.canParse(`https://${first}`)
      ? { host: first, name: parts.join('/') }
      : undefined;
  }
  return { host: dockerHub, name: (parts.length === 1 ? ['library', ...parts] : parts).join('/') };
}

/** Whether the host, with or without a port, is this machine. */
export const isLoopback = (host: string): boolean => /^(([^:]+\.)?localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/.test(host);

/**
 * Returns the origin of the registry's API. Plain HTTP is used for this machine and for the hosts in
 * `ROSSOCTL_PLAIN_HTTP`.
 */
export function originOf(host: string): string {
  if (host === dockerHub) return 'https://registry-1.docker.io';
  const listed = (process.env['ROSSOCTL_PLAIN_HTTP'] ?? '').split(',').map((each) => each.trim());
  return new URL(`${isLoopback(host) || listed.includes(host) ? 'http' : 'https'}://${host}`).origin;
}
