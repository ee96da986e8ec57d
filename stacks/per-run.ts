/** Keeps a value for one run of a Pulumi program. With the Automation API, one process runs many. */

import { runtime } from '@pulumi/pulumi';

/** Returns a function that gives the running program's value, and makes it on the first call. */
export function perRun<T>(make: () => T): () => T {
  const values = new WeakMap<object, T>();
  return () => {
    const run = runtime.getMonitor() ?? values;
    if (!values.has(run)) values.set(run, make());
    return values.get(run) as T;
  };
}
