/**
 * Validates props against a schema, and reports all violations in one error that names the construct, each prop and the
 * fix.
 */

import { Chart } from 'cdk8s';
import { Construct, type IConstruct } from 'constructs';
import type { TObject, TSchema } from 'typebox';
import { violationsOf } from '../../runtime/config/check.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { isObject } from '../../runtime/encoding/json.ts';

/**
 * Throws with one line per violation: `[platform/rossoctl] replicas: 0 is not allowed; …`. Also throws for a construct
 * outside any chart, which could not be synthesized.
 */
export function refuse(construct: IConstruct, violations: readonly Violation[]): void {
  const all = [...chartViolations(construct), ...violations];
  if (all.length > 0) throw refusal(construct, all);
}

/** The error that `refuse` throws. */
export function refusal({ node }: IConstruct, violations: readonly Violation[]): Error {
  return new Error(violations.map((violation) => `[${node.path}] ${sentence(violation)}`).join('\n'));
}

function chartViolations({ node, constructor }: IConstruct): readonly Violation[] {
  if (node.scopes.some((scope) => Chart.isChart(scope))) return [];
  const message = `${constructor.name} must be in a chart, not in the app itself: new ${constructor.name}(new Chart(app, 'chart'), …)`;
  return [{ path: '', message }];
}

/** Prefixes the paths of violations with their section. */
export function below(section: string, violations: readonly Violation[]): readonly Violation[] {
  return violations.map(({ path, message }) => ({ path: path === '' ? section : `${section}.${path}`, message }));
}

/** Formats a violation as `PATH: MESSAGE`. */
export function sentence({ path, message }: Violation): string {
  return path === '' ? message : `${path}: ${message}`;
}

/**
 * Reports unknown props (with a suggestion), missing props, wrong types and values out of range. `undefined` counts as
 * absent. Accepts any value, because not every caller is type-checked.
 */
export function propViolations(schema: TObject, props: unknown): readonly Violation[] {
  const outputs = outputViolations(props);
  if (outputs.length > 0) return outputs;
  const given = isObject(props) ? props : {};
  const required = Object.fromEntries((schema.required ?? []).map((name) => [name, given[name]]));
  return violationsOf(schema, { ...required, ...(defined(given) as object) }).map(({ path, message }) => ({
    path,
    message: message.replace(/^is empty; /, 'is missing; '),
  }));
}

const isAnOutput =
  'is a Pulumi Output, but a cdk8s app holds only plain values; use the components Platform, Agent and Tool of rossoctl/pulumi, which accept Outputs';

/**
 * Reports Pulumi Outputs at any depth. It detects them by the marker property that Pulumi uses, so the constructs need
 * not import Pulumi.
 */
function outputViolations(value: unknown, path = '', above: readonly unknown[] = []): readonly Violation[] {
  if (typeof value !== 'object' || value === null || above.includes(value)) return [];
  if (Object.hasOwn(value, '__pulumiOutput')) return [{ path, message: isAnOutput }];
  if (Construct.isConstruct(value)) return [];
  const pathOf = (key: string) => (Array.isArray(value) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`);
  return Object.entries(value).flatMap(([key, inner]) => outputViolations(inner, pathOf(key), [...above, value]));
}

interface Nested {
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Nested>>;
  readonly items?: Nested;
}

/** Reports the required keys that are missing at any depth of a schema-valid value. */
export function missingViolations(schema: TSchema, value: unknown, path = ''): readonly Violation[] {
  const { required = [], properties = {}, items = {} } = schema as Nested;
  if (Array.isArray(value)) return value.flatMap((each, at) => missingViolations(items, each, `${path}[${at}]`));
  if (!isObject(value)) return [];
  return Object.entries(properties).flatMap(([key, inner]) => {
    const at = path === '' ? key : `${path}.${key}`;
    if (value[key] !== undefined || !required.includes(key)) return missingViolations(inner, value[key], at);
    return [{ path: at, message: `is missing; set ${required.join(', ')}` }];
  });
}

/** A deep copy without `undefined` members. Constructs and circular references are not copied. */
export function defined(value: unknown, above: readonly unknown[] = []): unknown {
  if (above.includes(value) || Construct.isConstruct(value)) return value;
  if (Array.isArray(value)) return value.map((each: unknown) => defined(each, [...above, value]));
  if (!isObject(value)) return value;
  const entries = Object.entries(value).filter(([, below]) => below !== undefined);
  return Object.fromEntries(entries.map(([key, below]) => [key, defined(below, [...above, value])]));
}
