/**
 * Turns the model classes of `@kubernetes/client-node` into types for the JSON that the API server sends and accepts.
 * The file has only types, so importing it does not load the library.
 */

// The library's entry point would also make the compiler read the declarations of all its API clients.
export type * as models from '@kubernetes/client-node/dist/gen/models/all.js';

/**
 * A model as read-only JSON. The library parses times into `Date` and renames reserved words (`_from`), whereas the
 * JSON has RFC 3339 strings and the original names.
 */
export type Wire<Model> = Model extends Date
  ? string
  : Model extends readonly (infer Item)[]
    ? readonly Wire<Item>[]
    : Model extends object
      ? { readonly [Name in keyof Model as Name extends `_${infer Original}` ? Original : Name]: Wire<Model[Name]> }
      : Model;

/** The named fields of a model, as JSON. */
export type Fields<Model, Name extends keyof Model> = Wire<Pick<Model, Name>>;
