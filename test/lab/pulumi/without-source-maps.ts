// Turns off the Pulumi SDK's source maps when loaded with `node --require`. The SDK captures a stack trace for each of
// its promises, and mapping every frame is slow.
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (specifier, context, next) =>
    // The same library, but it does not install itself.
    next(specifier === 'source-map-support/register' ? 'source-map-support' : specifier, context),
});
