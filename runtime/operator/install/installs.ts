/**
 * A cluster can have several installs of the platform. This file groups the webhook configurations and operator
 * Deployments into installs, and selects the install that the user means.
 */

import type { Deployment, WebhookConfiguration } from '../../api/kubernetes.ts';
import { instanceOfRegistration, install as names } from '../../api/names.ts';
import type { ObjectRef } from '../../engine/types.ts';
import type { Option } from '../option-values.ts';
import { options } from '../options.ts';
import { listedNamespaces } from './webhook-namespaces.ts';

/** One install, as derived from its webhook configurations and its operator. */
export interface Install {
  /** The operator's namespace, or an empty string if it is unknown. */
  readonly namespace: string;
  /** Empty for an install without an instance name. */
  readonly instance: string;
  /**
   * The instance names found on the install's parts. After a rename there are several until the old objects are
   * deleted.
   */
  readonly instances: readonly string[];
  /** The namespaces that the install's parts list as watched, sorted. */
  readonly namespaces: readonly string[];
  /** Whether the install still exists and watches every namespace. */
  readonly isEverywhere: boolean;
  readonly registrations: readonly ObjectRef[];
  /** The operator's Deployment, or two of them after a rename. */
  readonly operators: readonly ObjectRef[];
}

/** A webhook configuration or an operator Deployment. */
export type InstallPart =
  | { readonly ref: ObjectRef; readonly registration: WebhookConfiguration }
  | { readonly ref: ObjectRef; readonly deployment: Deployment };

/** How the user identifies an install. */
export interface InstallQuery {
  /** The operator's namespace. */
  readonly namespace?: string | undefined;
  readonly instance?: string | undefined;
  /** The namespaces that the install watched. The user gives them if they can no longer be read from the cluster. */
  readonly namespaces?: readonly string[] | undefined;
}

/** The selected install. */
export interface ChosenInstall extends Omit<Install, 'namespaces'> {
  /**
   * The namespaces of the install's AgentRuntimes and AgentCards. Undefined means all namespaces, because there is no
   * other install.
   */
  readonly namespaces: readonly string[] | undefined;
  readonly others: readonly Install[];
}

/** The install or its namespaces are ambiguous. The message names the flag to add. */
export class ChoiceError extends Error {}

/** The context for assigning parts to installs. */
export interface InstallScope {
  /** The operator's namespace of the requested install. */
  readonly own: string;
  /** The requested instance, if any. */
  readonly instance?: string | undefined;
  /** The namespaces whose webhook Service no longer exists. */
  readonly gone: readonly string[];
}

/**
 * Groups parts by their operator's namespace. A webhook without an instance that is called by URL, or whose Service is
 * gone, is left from an older install. It is assigned to the requested install unless that has an instance name, in
 * which case it may belong to a neighbour.
 */
export function installsIn(parts: readonly InstallPart[], scope: InstallScope): readonly Install[] {
  const instance = scope.instance ?? newestInstance(parts.filter((part) => operatorNamespaceOf(part) === scope.own));
  const byPlace = Map.groupBy(parts, (part) => installNamespaceOf(part, { ...scope, instance }));
  return [...byPlace].map(([namespace, its]) => installOf(namespace, its, scope.gone));
}

function installOf(namespace: string, parts: readonly InstallPart[], gone: readonly string[]): Install {
  const refs = (isMeant: (part: InstallPart) => boolean) => parts.filter(isMeant).map(({ ref }) => ref);
  // Leftovers from an older install do not add to the watched namespaces.
  const own = parts.filter((part) => operatorNamespaceOf(part) === namespace);
  return {
    namespace,
    instance: newestInstance(parts),
    instances: [...new Set(parts.map((part) => instanceOf(part) ?? ''))].sort(),
    namespaces: [...new Set(own.flatMap(listedBy))].sort(),
    isEverywhere: !gone.includes(namespace) && own.some((part) => listedBy(part).length === 0),
    registrations: refs((part) => 'registration' in part),
    operators: refs((part) => 'deployment' in part),
  };
}

/**
 * Returns the operator's instance name. If there is no operator, it returns the instance in the names of the webhook
 * configurations.
 */
function newestInstance(parts: readonly InstallPart[]): string {
  const source = parts.find((part) => 'deployment' in part) ?? parts.find((part) => (instanceOf(part) ?? '') !== '');
  return (source === undefined ? undefined : instanceOf(source)) ?? '';
}

/**
 * Returns undefined for a webhook configuration with an unfamiliar name, such as one from an older install. Labels are
 * ignored, because other tools set them too.
 */
function instanceOf(part: InstallPart): string | undefined {
  if ('deployment' in part) return given(part.deployment, options.instance);
  return instanceOfRegistration(part.registration.metadata.name ?? '');
}

/** Returns the namespace of the part's operator, or undefined for a webhook that is called by URL. */
function operatorNamespaceOf(part: InstallPart): string | undefined {
  return 'deployment' in part ? part.ref.namespace : serviceNamespace(part.registration);
}

/** Returns the namespace of the install that the part belongs to. */
function installNamespaceOf(part: InstallPart, { own, instance = '', gone }: InstallScope): string {
  const place = operatorNamespaceOf(part);
  if (place !== undefined && ('deployment' in part || !gone.includes(place))) return place;
  const its = instanceOf(part) ?? '';
  const isOwn = its === instance && (its === '' || place === undefined);
  return isOwn ? own : (place ?? '');
}

/** Returns undefined if the webhooks are called by URL. */
export function serviceNamespace({ webhooks = [] }: WebhookConfiguration): string | undefined {
  return webhooks.map(({ clientConfig }) => clientConfig.service?.namespace).find((each) => each !== undefined);
}

/** Returns the watched namespaces that the part lists. An empty list means all namespaces. */
function listedBy(part: InstallPart): readonly string[] {
  if ('deployment' in part) return watchedBy(part.deployment);
  return (part.registration.webhooks ?? []).flatMap(listedNamespaces);
}

/** Returns the namespaces that an operator watches. An empty list means all namespaces. */
export function watchedBy(operator: Deployment): readonly string[] {
  return (given(operator, options.namespaces) ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Reads an option from the operator's Deployment: its flag, or else its environment variable. */
function given({ spec }: Deployment, { flag, env }: Option<unknown>): string | undefined {
  const { containers } = spec.template.spec;
  const args = containers.flatMap((container) => [...(container.command ?? []), ...(container.args ?? [])]);
  const at = args.findIndex((arg) => arg === `--${flag}` || arg.startsWith(`--${flag}=`));
  const found = args[at];
  if (found !== undefined) return found.includes('=') ? found.slice(found.indexOf('=') + 1) : args[at + 1];
  return containers.flatMap((container) => container.env ?? []).find(({ name }) => name === env)?.value;
}

/** Selects the requested install, by default the one in the default namespace. Throws `ChoiceError`. */
export function chooseInstall(installs: readonly Install[], asked: InstallQuery): ChosenInstall {
  const namespace = asked.namespace ?? namespaceOfInstance(installs, asked.instance);
  const seen = installs.find((each) => each.namespace === namespace);
  const others = installs.filter((each) => each !== seen);
  if (seen === undefined && others.length > 0 && asked.namespaces === undefined) {
    throw new ChoiceError(
      `no install was found in namespace ${namespace}; there is ${others.map(textOf).join(', and ')}. Choose one with --namespace. If the install is already gone, list the namespaces that it watched with --namespaces A,B,…`,
    );
  }
  const mine = seen ?? unseen(namespace, asked.instance);
  const instance = asked.instance ?? mine.instance;
  if (!mine.instances.includes(instance)) {
    throw new ChoiceError(
      `--instance ${instance}: this does not match the install that was found, which is ${textOf(mine)}`,
    );
  }
  refuseForeign(asked.namespaces ?? [], others);
  const namespaces = asked.namespaces ?? ownNamespaces({ ...mine, instance, others });
  return { ...mine, instance, namespaces, others };
}

function unseen(namespace: string, instance = ''): Install {
  return {
    namespace,
    instance,
    instances: [instance],
    namespaces: [],
    isEverywhere: false,
    registrations: [],
    operators: [],
  };
}

/** Rejects namespaces that another install watches, because their objects belong to it. */
function refuseForeign(namespaces: readonly string[], others: readonly Install[]): void {
  for (const other of others) {
    const both = namespaces.filter((name) => isWatchedBy(name, other));
    if (both.length === 0) continue;
    throw new ChoiceError(
      `--namespaces ${both.join()}: watched by ${textOf(other)}: list only the namespaces of this install`,
    );
  }
}

export const isWatchedBy = (name: string, { namespaces, isEverywhere }: Install): boolean =>
  isEverywhere || namespaces.includes(name);

function namespaceOfInstance(installs: readonly Install[], instance: string | undefined): string {
  if (instance === undefined) return names.namespace;
  const found = installs.filter((each) => each.instances.includes(instance));
  const [first] = found;
  if (first !== undefined && found.length === 1) return first.namespace;
  const seen = first === undefined ? 'no such install was found' : `there is ${found.map(textOf).join(', and ')}`;
  throw new ChoiceError(`--instance ${instance}: ${seen}; give the namespace of its operator with --namespace NAME`);
}

/**
 * The only install of a cluster owns everything, unless it has an instance name. Otherwise an install owns the
 * namespaces that it alone watches, which may be none.
 */
function ownNamespaces({
  namespace,
  instance,
  namespaces,
  others,
}: Install & Pick<ChosenInstall, 'others'>): ChosenInstall['namespaces'] {
  if (others.length === 0 && instance === '') return undefined;
  if (namespaces.length > 0) return namespaces.filter((name) => !others.some((other) => isWatchedBy(name, other)));
  throw new ChoiceError(
    `the namespaces of the install in ${namespace} cannot be determined: name them with --namespaces A,B,…`,
  );
}

/** Describes an install for a message, as in `one in blue-system (instance blue)`. */
export function textOf({ namespace, instance }: Pick<Install, 'namespace' | 'instance'>): string {
  const place = namespace === '' ? 'one that is called by URL' : `one in ${namespace}`;
  return `${place}${instance === '' ? '' : ` (instance ${instance})`}`;
}
