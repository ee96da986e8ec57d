/** The entry point `rossoctl/pulumi`. It exports the Pulumi components for the platform and for agents and tools. */

export type { Treatment } from '../stacks/kubernetes-objects.ts';
export type { PlatformFacts } from '../stacks/platform-facts.ts';
export { providerOptions } from '../stacks/provider-options.ts';
export { Agent, type AgentArgs, Tool } from './agent.ts';
export type { InputsOf, WithInputs } from './inputs.ts';
export { Platform, type PlatformArgs, type PlatformProps } from './platform.ts';
export type { ImagesArgs } from './platform-images.ts';
export type { IPlatform } from './platform-link.ts';
