// A promise that is settled from outside, and that nobody has to await.

export type Deferred<T> = PromiseWithResolvers<T>;

export function deferred<T>(): Deferred<T> {
  const resolvers = Promise.withResolvers<T>();
  // The promise may be rejected while nobody awaits it, which must not count as an unhandled rejection.
  resolvers.promise.catch(() => undefined);
  return resolvers;
}
