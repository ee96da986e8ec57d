/** Loaded before a released sidecar: only the operator's name has an address, and what the operator sends is copied to a file. */

import { Resolver } from 'node:dns/promises';
import { appendFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import tls from 'node:tls';

const { OPERATOR_ADDRESS = '', RECEIVED_FILE = '' } = process.env;

Object.assign(Resolver.prototype, {
  resolve4: async (name: string) => (OPERATOR_ADDRESS.startsWith(`${name.replace(/\.$/, '')}:`) ? ['127.0.0.1'] : []),
  resolve6: async () => [],
});

const { connect } = tls;
Object.assign(tls, {
  connect: (options: tls.ConnectionOptions) =>
    connect(options).on('data', (piece: Buffer) => appendFileSync(RECEIVED_FILE, piece)),
});
syncBuiltinESMExports();
