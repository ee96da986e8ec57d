/**
 * Like `Promise.then`, but it runs the next step synchronously if the value is not a promise. The rules use it so that
 * a decision from a cache needs no promise or timer.
 */

export function andThen<T, R>(value: T | Promise<T>, step: (value: T) => R | Promise<R>): R | Promise<R> {
  return value instanceof Promise ? value.then(step) : step(value);
}
