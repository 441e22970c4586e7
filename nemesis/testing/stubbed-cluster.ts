// A cluster that ignores requests, to test that a successful call confirms nothing.
import type { Cluster, Parts } from "../../cluster/index.js";

export type Stubs = { readonly [Name in keyof Parts | "processes"]?: Partial<NonNullable<Cluster[Name]>> };

/** Replaces some methods of a cluster's parts. A missing part stays missing. */
export function withStubs(cluster: Cluster, stubs: Stubs): Cluster {
  return new Proxy(cluster, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value === "function") return value.bind(target);
      return value && name in stubs ? { ...value, ...Reflect.get(stubs, name) } : value;
    },
  });
}
