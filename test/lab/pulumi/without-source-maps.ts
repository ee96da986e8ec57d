// For `node --require`. The SDK takes a stack trace for each of its promises, and would map every frame to its own TypeScript.
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (specifier, context, next) =>
    // The same library, but it does not install itself.
    next(specifier === 'source-map-support/register' ? 'source-map-support' : specifier, context),
});
