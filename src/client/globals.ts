// A bundler can shorten these names, but not the properties of a global. That keeps the fetch client within its size limit.

export const { entries: entriesOf, fromEntries, keys: keysOf } = Object;

export const monotonicMs = () => performance.now();

export const rejectWith = (error: unknown) => Promise.reject(error);
