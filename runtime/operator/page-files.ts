/**
 * Builds the fleet page from its sources. In the operator's bundle, `scripts/bundle.ts` replaces this module with the
 * finished files.
 */

import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { type PageFileName, type PageFiles, pageFileTypes } from '../api/fleet-page.ts';
import { sha256Hex } from '../encoding/digest.ts';
import { manualPages } from './manual-pages.ts';

/** The build is deterministic. */
export async function pageFiles(): Promise<PageFiles> {
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    absWorkingDir: path.join(import.meta.dirname, '../fleet/page'),
    entryPoints: [{ in: 'main.tsx', out: 'page' }, 'page.css', 'index.html', 'icon.svg'],
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: 'out',
    write: false,
    bundle: true,
    minify: true,
    target: 'es2023',
    logLevel: 'silent',
  });
  const manual = { path: 'manual.json', contents: Buffer.from(JSON.stringify(manualPages())) };
  const files = [...outputFiles, manual].map(({ path: file, contents }) => {
    const name = path.basename(file) as PageFileName;
    const etag = `"${sha256Hex(contents).slice(0, 16)}"`;
    return [name, { type: pageFileTypes[name], gzip: gzipSync(contents, { level: 9 }), etag }];
  });
  return Object.fromEntries(files) as PageFiles;
}
