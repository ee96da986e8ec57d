// For `node --require`: imports of libraries lead to the bundles of `library-bundles.ts`, if the run has made them.
import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const dir = process.env['ROSSOCTL_TEST_LIBRARIES'] ?? '';

if (dir !== '') {
  registerHooks({
    resolve: (specifier, context, next) => {
      const bundle = `${dir}/${specifier}.mjs`;
      // A package may depend on another release.
      const isOurs = context.parentURL?.includes('/node_modules/') === false;
      return isOurs && existsSync(bundle)
        ? { url: pathToFileURL(bundle).href, shortCircuit: true }
        : next(specifier, context);
    },
  });
}
