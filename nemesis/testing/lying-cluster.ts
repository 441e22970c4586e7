// A cluster that ignores requests, to test that a successful call confirms nothing.
import type { Cluster } from "../../cluster/index.js";

/** Replaces some methods of a cluster. */
export function lying(cluster: Cluster, lies: Partial<Cluster>): Cluster {
  return new Proxy(cluster, {
    get(target, name) {
      const source = name in lies ? lies : target;
      const value: unknown = Reflect.get(source, name);
      return typeof value === "function" ? value.bind(source) : value;
    },
  });
}
