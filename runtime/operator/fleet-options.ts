/** The options of the fleet page. Manifests set them by variables, which an older image ignores. */

import { isIP } from 'node:net';
import { traceUrlPattern } from '../api/fleet-access.ts';
import { booleanOption, option } from './option-values.ts';

export const fleetOptions = {
  fleet: booleanOption({
    flag: 'fleet',
    env: 'ROSSOCTL_FLEET',
    default: true,
    help: 'serve the fleet page and its API below /fleet/ on the port of the webhooks',
  }),
  traceUrl: option({
    flag: 'trace-url',
    env: 'ROSSOCTL_TRACE_URL',
    placeholder: 'URL',
    default: '',
    help: 'where the fleet page links a trace; {traceId} stands for its id',
    parse: (value) => {
      if (!new RegExp(traceUrlPattern).test(value)) throw new Error('an http or https URL with {traceId} is expected');
      return value;
    },
  }),
  podIp: option({
    flag: 'pod-ip',
    env: 'POD_IP',
    placeholder: 'IP',
    default: '',
    help: 'address at which other replicas reach this one, to pass requests of the fleet page on to the holder of the Lease',
    parse: (value) => {
      if (isIP(value) === 0) throw new Error('an IP address is expected');
      return value;
    },
  }),
} as const;
