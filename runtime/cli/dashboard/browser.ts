/** Opens an address in the user's browser. */

import { spawn } from 'node:child_process';
import { errorCode } from '../../process/errors.ts';

/**
 * Calls `onFailure` with the reason if that fails. Success cannot be detected, because some openers run until the
 * browser exits.
 */
export function openBrowser(url: string, onFailure: (reason: string) => void): void {
  const [program, ...args] = opener();
  if (program === undefined) {
    onFailure('there is no display');
    return;
  }
  // The process is detached so that Ctrl-C leaves the browser open.
  spawn(program, [...args, url], { stdio: 'ignore', detached: true })
    .on('error', (error) => onFailure(errorCode(error) === 'ENOENT' ? `${program} is not installed` : error.message))
    .on('exit', (code) => {
      if (code) onFailure(`${program} ended with exit code ${code}`);
    })
    .unref();
}

function opener(): readonly string[] {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER) return [BROWSER];
  if (process.platform === 'darwin') return ['open'];
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return DISPLAY || WAYLAND_DISPLAY ? ['xdg-open'] : [];
}
