// Finds Chromium for the fleet page's tests, screenshots and benchmarks. If the machine has none, it installs Debian's.

import { LabError } from './lab-error.ts';
import { installedProgram, installPackages } from './node/packages.ts';
import type { Report } from './progress.ts';

/** Returns the path of Chromium, or undefined if it is not installed. */
export function findBrowser(): string | undefined {
  const names = [process.env['CHROME_BIN'] ?? 'chromium', 'chromium-browser', 'google-chrome'];
  return names.map(installedProgram).find((found) => found !== undefined);
}

/** Installs Chromium if it is missing, and returns its path. */
export async function ensureBrowser(report: Report): Promise<string> {
  if (findBrowser() === undefined && installedProgram('apt-get') !== undefined)
    await installPackages(() => (findBrowser() === undefined ? ['chromium'] : []), report);
  const found = findBrowser();
  if (found === undefined) throw new LabError('There is no Chromium: install it, or name its program in CHROME_BIN.');
  return found;
}
