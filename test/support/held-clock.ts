/** For `node --import`: the wall clock of the process stands still, so no stall makes anybody late. SIGUSR2 puts it forward by 20 s. */

import { mock } from 'node:test';

mock.timers.enable({ apis: ['Date'], now: Date.now() });
process.on('SIGUSR2', () => mock.timers.tick(20_000));
