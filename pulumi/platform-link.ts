/** Connects an agent component to its platform, which is deployed either by the same program or by another stack. */

import { log, type Output, output, type ProviderResource, type Resource } from '@pulumi/pulumi';
import type { PlatformFacts } from '../stacks/platform-facts.ts';
import { referencedPlatform } from '../stacks/referenced-platform.ts';
import { named } from './component.ts';

/** A platform that agents can run on: a `Platform`, or the result of `Platform.fromStack`. */
export interface IPlatform {
  /** The `iss` claim of the tokens that agents accept. */
  readonly issuer: Output<string>;
  /** The identity provider's token endpoint, as pods reach it. */
  readonly tokenUrl: Output<string>;
  /**
   * The platform's settings that agent stacks depend on. Export this as `platform`, so that `Platform.fromStack` finds
   * it.
   */
  readonly facts: Output<PlatformFacts>;
}

export interface PlatformLink {
  /** Resolves before the platform is ready. In a preview, individual facts may be unknown Outputs. */
  readonly facts: Promise<PlatformFacts>;
  /** Undefined for the platform of another stack. */
  readonly deployed?: { readonly resource: Resource; readonly provider: ProviderResource | undefined };
}

/**
 * The link of each platform. It is kept outside the platform object, because Pulumi would store it in the state if a
 * program exported the platform.
 */
export const links = new WeakMap<IPlatform, PlatformLink>();

export function platformOfStack(stack: string): IPlatform {
  const subject = { kind: 'Platform', name: 'fromStack' } as const;
  if (typeof stack !== 'string')
    throw named(subject, new Error("the stack's name must be plain text, and not an Output or another value"));
  const facts = referencedPlatform(stack).then(
    async (found) => {
      if (found.clientAuth === undefined) await log.warn(earlierRelease(stack));
      return found;
    },
    (error: unknown) => Promise.reject(named(subject, error)),
  );
  const whole = output(facts) as Output<PlatformFacts>;
  const platform = {
    issuer: whole.apply(({ issuer }) => issuer as string),
    tokenUrl: whole.apply(({ tokenUrl }) => tokenUrl as string),
    facts: whole,
  };
  links.set(platform, { facts });
  return platform;
}

function earlierRelease(stack: string): string {
  return `An earlier release deployed the platform of stack ${stack}, so the outputs issuer, tokenUrl and clientId have no value. They get one after the next pulumi up there with this release.`;
}
