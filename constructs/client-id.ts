/** Gives a workload's client ID at any time, although the constructs that decide it may be created later. */

import { ApiObject, type App, type ResolutionContext } from 'cdk8s';
import type { IConstruct } from 'constructs';

const noPlatform =
  "clientId depends on the platform's identity.clientAuth, but the app has no platform for this namespace. If another app installs " +
  "it, state its settings here, for example new ExternalPlatform(app, 'platform', { config: { identity: { clientAuth: 'service-account' } } })";

/** For each app, its placeholders and the functions that give their values. */
const placeholders = new WeakMap<IConstruct, Map<string, () => string | undefined>>();
/** A placeholder needs no quotes in YAML or JSON, and neither does a client ID, so it can be replaced inside such a text. */
const prefix = 'unresolved-client-id-';
const placeholderPattern = new RegExp(`${prefix}c8[0-9a-f]{40}`, 'g');

/**
 * Returns a function that reads the client ID. `derive` gives undefined while the app has no platform. The result is then a
 * placeholder, which synthesis replaces in all objects. Synthesis fails if a value that was read turns out to be wrong.
 */
export function clientIdReader(workload: IConstruct, derive: () => string | undefined): () => string {
  const placeholder = `${prefix}${workload.node.addr}`;
  const handedOut = new Set<string>();
  workload.node.addValidation({
    validate: () => {
      if (handedOut.size === 0) return [];
      const final = derive();
      if (final === undefined) return [noPlatform];
      return [...handedOut]
        .filter((value) => value !== placeholder && value !== final)
        .map(
          (value) =>
            `clientId was read as ${value}, but settings that were added later make it ${final}. Create the namespace's defaults before you read clientId, or set identity.clientAuth on the platform`,
        );
    },
  });
  return () => {
    const value = derive() ?? placeholder;
    if (value === placeholder) placeholdersOf(workload.node.root).set(placeholder, derive);
    handedOut.add(value);
    return value;
  };
}

function placeholdersOf(root: IConstruct): Map<string, () => string | undefined> {
  const known = placeholders.get(root);
  if (known !== undefined) return known;
  const values = new Map<string, () => string | undefined>();
  placeholders.set(root, values);
  const resolve = (context: ResolutionContext): void => {
    const text: unknown = context.value;
    if (typeof text !== 'string') return;
    const replaced = text.replaceAll(placeholderPattern, (found) => values.get(found)?.() ?? found);
    if (replaced !== text) context.replaceValue(replaced);
  };
  (root as App).resolvers.push({ resolve });
  // If a placeholder has no value, its workload reports that.
  const allHaveValues = () => [...values.values()].every((derive) => derive() !== undefined);
  root.node.addValidation({ validate: () => (allHaveValues() ? leftOver(root) : []) });
  return values;
}

/** cdk8s applies JSON patches after it has resolved an object's values. */
function leftOver(root: IConstruct): string[] {
  return root.node
    .findAll()
    .filter((each) => ApiObject.isApiObject(each) && JSON.stringify(each.toJson()).includes(prefix))
    .map(
      ({ node }) =>
        `${node.path} has a clientId in a JSON patch or in a key, where it cannot be filled in later. Create the platform before you read clientId`,
    );
}
