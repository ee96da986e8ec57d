/** Starts a headless Chromium that reaches loopback and nothing else. */

import { type Browser, chromium } from 'playwright-core';
import { ensureBrowser } from '../lab/browser.ts';
import { reportToStderr } from '../lab/progress.ts';

/** Playwright itself turns off background networking, updates and sync. */
const args = [
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  '--no-proxy-server',
  '--disable-quic',
  '--disable-gpu',
  '--disable-sync',
  '--disable-lcd-text',
  '--font-render-hinting=none',
];

export async function startChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: await ensureBrowser(reportToStderr), args, timeout: 0 });
}
