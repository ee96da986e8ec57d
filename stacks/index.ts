/** The entry point of this checkout's own Pulumi project. */

// oxlint-disable-next-line import/no-default-export -- Pulumi reads stack outputs from the default export
export { default } from './program.ts';
