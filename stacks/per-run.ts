/** Keeps state separately for each run of a Pulumi program, because the Automation API runs many in one process. */

import { runtime } from '@pulumi/pulumi';

/** Returns a getter for the value of the current run. The first call in each run creates the value with `make`. */
export function perRun<T>(make: () => T): () => T {
  const values = new WeakMap<object, T>();
  return () => {
    const run = runtime.getMonitor() ?? values;
    if (!values.has(run)) values.set(run, make());
    return values.get(run) as T;
  };
}
