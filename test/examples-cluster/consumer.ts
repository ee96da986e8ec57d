/** A folder of somebody who has the npm package and no checkout, with copies of the examples. */

import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { installPacked } from '../support/packed.ts';

const root = path.resolve(import.meta.dirname, '../..');

export interface Consumer {
  readonly folder: string;
  /** Runs `node ARGUMENTS` there and returns what it printed. Throws with what it said when it fails. */
  node(...parameters: readonly string[]): string;
}

/** Unpacks the package below `dir`, which exists; what the package asks for is linked from the checkout. */
export function makeConsumer(dir: string, examples: readonly string[]): Consumer {
  const folder = path.join(dir, 'consumer');
  installPacked(folder);
  writeFileSync(path.join(folder, 'package.json'), '{"type":"module"}\n');
  for (const name of examples) cpSync(path.join(root, 'examples', name), path.join(folder, name), { recursive: true });
  return {
    folder,
    node: (...parameters) => {
      const { status, stdout, stderr } = spawnSync(process.execPath, parameters, { cwd: folder, encoding: 'utf8' });
      if (status !== 0) throw new Error(`node ${parameters.join(' ')} ended with ${status}:\n${stdout}${stderr}`);
      return stdout;
    },
  };
}
