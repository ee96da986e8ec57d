/** Schemas for names, labels and images, shared by construct props and stack files. */

import { Type } from 'typebox';
import { oneOf } from '../../runtime/api/schema.ts';
import type { Violation } from '../../runtime/config/violation.ts';

const label = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';

/** A DNS label. */
export const NamespaceName = Type.String({
  minLength: 1,
  maxLength: 63,
  pattern: `^${label}$`,
  description: 'Name of a namespace, of lower-case letters, digits and dashes, for example team1.',
});

/** A DNS subdomain. */
export const ObjectName = Type.String({
  minLength: 1,
  maxLength: 253,
  pattern: `^${label}(\\.${label})*$`,
  description: 'Name of an object, of lower-case letters, digits, dashes and dots, for example weather.',
});

/** Stricter than other names: a Service's name is a label that begins with a letter. */
export const ServiceName = Type.String({
  minLength: 1,
  maxLength: 63,
  pattern: '^[a-z]([-a-z0-9]*[a-z0-9])?$',
  description:
    'Name of a Service, of lower-case letters, digits and dashes, beginning with a letter, for example weather.',
});

export const LabelValue = Type.String({
  maxLength: 63,
  pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$',
  description: 'Value of a label, of letters, digits, dashes, dots and underscores, for example team1.',
});

/** Labels. Their keys are checked by `keyViolations`. */
export const LabelMap = Type.Unsafe<Readonly<Record<string, string>>>({
  type: 'object',
  maxProperties: 64,
  additionalProperties: LabelValue,
});

/** Catches an image name built from an unset variable, such as `app:undefined`, which is syntactically valid. */
export function unsetImage(image: string): readonly Violation[] {
  const unset = /(?:^|[/:@])(undefined|null)$/.exec(image)?.[1];
  if (unset === undefined) return [];
  return [
    {
      path: 'image',
      message: `${JSON.stringify(image)} ends in ${unset}: it was probably built from a variable that is not set`,
    },
  ];
}

export const ImagePullPolicy = oneOf(['Always', 'IfNotPresent', 'Never']);
