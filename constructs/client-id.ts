/**
 * Lets a program read a workload's `clientId` before it has created the platform that determines the ID. In that case
 * the program gets a placeholder, which is replaced at synthesis.
 */

import { ApiObject, type App, type ResolutionContext } from 'cdk8s';
import type { IConstruct } from 'constructs';

const noPlatform =
  "clientId depends on the platform's identity.clientAuth, but the app has no platform for this namespace. If another app installs " +
  "it, state its settings here, for example new ExternalPlatform(app, 'platform', { config: { identity: { clientAuth: 'service-account' } } })";

/** Maps the root of each app to its placeholders, and each placeholder to the function that computes its value. */
const placeholders = new WeakMap<IConstruct, Map<string, () => string | undefined>>();
/**
 * Neither a placeholder nor a client ID needs quoting in YAML or JSON, so it is safe to replace one inside an embedded
 * document.
 */
const prefix = 'unresolved-client-id-';
const placeholderPattern = new RegExp(`${prefix}c8[0-9a-f]{40}`, 'g');

/**
 * Returns a getter for the client ID. As long as `derive` returns undefined because the app has no platform, the getter
 * returns a placeholder, which synthesis replaces in all objects. Synthesis fails if the ID changes after it was read.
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
  // A placeholder without a value is reported by its workload's validation, so do not report it twice.
  const allHaveValues = () => [...values.values()].every((derive) => derive() !== undefined);
  root.node.addValidation({ validate: () => (allHaveValues() ? unresolvedPlaceholders(root) : []) });
  return values;
}

/**
 * Reports objects that still contain a placeholder. This happens in keys, and in JSON patches, which cdk8s applies
 * after it resolves values.
 */
function unresolvedPlaceholders(root: IConstruct): string[] {
  return root.node
    .findAll()
    .filter((each) => ApiObject.isApiObject(each) && JSON.stringify(each.toJson()).includes(prefix))
    .map(
      ({ node }) =>
        `${node.path} has a clientId in a JSON patch or in a key, where it cannot be filled in later. Create the platform before you read clientId`,
    );
}
