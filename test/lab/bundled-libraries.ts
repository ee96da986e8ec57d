// When loaded with `node --require`, redirects imports of libraries to the bundles from `library-bundles.ts`, if the
// test run has built them.
import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const dir = process.env['ROSSOCTL_TEST_LIBRARIES'] ?? '';

if (dir !== '') {
  registerHooks({
    resolve: (specifier, context, next) => {
      const bundle = `${dir}/${specifier}.mjs`;
      // Redirect only our own imports, because a package in node_modules may depend on another version.
      const isOurs = context.parentURL?.includes('/node_modules/') === false;
      return isOurs && existsSync(bundle)
        ? { url: pathToFileURL(bundle).href, shortCircuit: true }
        : next(specifier, context);
    },
  });
}
