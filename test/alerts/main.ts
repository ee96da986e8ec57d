/** `npm run test:alerts`. It mostly waits, for longer than `npm test` can afford. */

import { parseCommandLine } from '../../scripts/command-line.ts';

const usage = `usage: npm run test:alerts

Makes a fault for each alert, in a real operator and real sidecars, and waits until a real Prometheus fires it.
Needs root on Linux, and takes about two minutes.
`;

parseCommandLine(usage, {});
await import('./alerts.test.ts');
