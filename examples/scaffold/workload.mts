// Your own workload, if no built-in one fits.
// Run it: npx --no-install minos run --workload hand-over
import type { WorkloadDefinition } from "minos-suite";

/**
 * Passes each key from owner to owner by cas, while other clients read it.
 * TODO: your system's typical operations. You only choose the next operation. Minos chooses the
 * time, key and node, and does the final reads.
 */
export const handOver: WorkloadDefinition = {
  name: "hand-over",
  description: "each key is handed from owner to owner by cas, while others ask whose it is",
  functions: ["get", "put", "cas"],
  // Those that change nothing. In the end, each node must answer the first one for each key.
  reads: ["get"],
  // The answers must be those of a linearizable register. For other functions, add a `checker`:
  // `linearizable("counter")` from "minos-suite", or your own `{ name, check(run) }`.
  // Called once per run, so that the same seed gives the same load.
  begin() {
    const seen = new Map<unknown, string>();
    return {
      next({ random, key, asked, count }) {
        // Write each key first. Owners are unique, so that a read identifies its write.
        const owner = `owner ${count}`;
        if (asked === 0) return { function: "put", input: owner };
        const expected = seen.get(key);
        if (expected === undefined || random.chance(0.5)) return { function: "get" };
        return { function: "cas", input: { expected, new: owner } };
      },
      answered({ operation, reply }) {
        if (operation.function === "get" && typeof reply.output === "string") seen.set(operation.key, reply.output);
      },
    };
  },
};
