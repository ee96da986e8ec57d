/**
 * Freezes the wall clock of a process when loaded with `node --import`, so that a stalled machine cannot cause a missed
 * deadline. SIGUSR2 moves the clock forward by 20 s.
 */

import { mock } from 'node:test';

mock.timers.enable({ apis: ['Date'], now: Date.now() });
process.on('SIGUSR2', () => mock.timers.tick(20_000));
