// Locks on a system's own leases. Some holders stall, and act again after the next holder has written.
import { objectModels } from "../../checker/index.js";
import type { ClientRequest } from "../../cluster/index.js";
import { wholeNumber } from "../options.js";
import { nativeForm } from "./native-workload.js";

export const nativeMutex = nativeForm({
  name: "mutex",
  description:
    "A client takes a lock on a lease, writes under its fencing token, and releases it. Some holders stall until their lease has expired. Their write and their release then arrive while the next client holds the lock. [The model](models.md#leases) lists the guarantees.",
  checker: objectModels.lease.checker,
  functions: { "lease-acquire": {}, "fenced-write": {}, "lease-release": {} },
  probe: { function: "lease-acquire", input: (own) => ({ ttl_ms: own("ttl_ms") }) },
  options: [
    wholeNumber("ttl_ms", 2000, [100, 3_600_000], "how long a lease lasts"),
    wholeNumber("stall_every", 20, [2, 1_000_000], "one of this many holders stalls"),
  ],
  writer({ own }) {
    /** The token of each lock's holder that has stalled. */
    const stalled = new Map<string, number>();
    let holders = 0;
    const stepsOfHolder = (key: string, token: number): ClientRequest[] => {
      const write = (input: number): ClientRequest => ({ function: "fenced-write", key, input });
      const release = (input: number): ClientRequest => ({ function: "lease-release", key, input });
      const old = stalled.get(key);
      const stalls = holders++ % own("stall_every") === 0;
      if (stalls) stalled.set(key, token);
      else stalled.delete(key);
      return [
        write(token),
        ...(old === undefined ? [] : [write(old), release(old)]),
        ...(stalls ? [] : [release(token)]),
      ];
    };
    return (key) => {
      let steps: ClientRequest[] | undefined;
      return {
        first: { function: "lease-acquire", key, input: { ttl_ms: own("ttl_ms") } },
        after({ outcome, output }) {
          steps ??= outcome === "ok" && typeof output === "number" ? stepsOfHolder(key, output) : [];
          return steps.shift() ?? null;
        },
      };
    };
  },
});
