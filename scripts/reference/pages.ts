/**
 * Collects the generated pages of docs/reference/ for `npm run gen`. Each page has its own generator in this folder.
 */

import { checksPage } from './checks.ts';
import { cliPage } from './cli.ts';
import { componentsPage } from './components.ts';
import { conditionsPage } from './conditions.ts';
import { constructsPage } from './constructs.ts';
import { customResourcesPage } from './custom-resources.ts';
import { declarationsOf } from './declarations.ts';
import { metricsPage } from './metrics.ts';
import { reading, type Sources } from './program.ts';
import { refusalsPage } from './refusals.ts';
import { settingsPage } from './settings.ts';

/** Returns the text of each page, by its path relative to the repository. The output is deterministic. */
export async function referencePages(): Promise<ReadonlyMap<string, string>> {
  const pages = { ...reading(readPages), cli: await cliPage() };
  return new Map(Object.entries(pages).map(([name, text]) => [`docs/reference/${name}.md`, text]));
}

function readPages(sources: Sources) {
  const declarations = declarationsOf(sources, 'constructs/index.ts');
  return {
    constructs: constructsPage(declarations, declarationsOf(sources, 'stacks/kubernetes-app.ts')),
    components: componentsPage(declarationsOf(sources, 'pulumi/index.ts')),
    settings: settingsPage(sources, declarations),
    'custom-resources': customResourcesPage(),
    metrics: metricsPage(sources),
    conditions: conditionsPage(),
    refusals: refusalsPage(),
    checks: checksPage(),
  };
}
