// The backend `local`. The code of its cluster is loaded only when a run needs it.
import { assertUnix, type Backend } from "../index.js";
import { assertEnoughOpenFiles } from "./open-files.js";

export interface LocalOptions {
  /** The path of a `toxiproxy-server`, or `PATH` to search for it. Default: the built-in proxy. */
  readonly toxiproxy?: string | null;
}

/**
 * Runs each node as a process on 127.0.0.1, with a proxy on every link. It needs Linux or macOS, and
 * nothing but Node.js.
 *
 * @example
 * ```ts
 * import { local, run, store, workloads } from "minos-suite";
 *
 * const { verdict } = await run({ system: await store(), on: local(), workload: workloads.register });
 * ```
 */
export function local({ toxiproxy = null }: LocalOptions = {}): Backend {
  return {
    name: "local",
    create: async (options) => (await import("./cluster.js")).createLocalCluster({ ...options, toxiproxy }),
    assertMachineSuffices(size) {
      assertUnix("local");
      assertEnoughOpenFiles(size);
    },
    abandonedRuns: async () => (await import("./clean.js")).abandonedRuns(),
  };
}
