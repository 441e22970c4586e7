// Sizes the fault `bulk-load` for a system. Hunts use it at the start of a run, and while a follower is away.
import { minLargeValueBytes } from "../../../cluster/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { Target } from "../../faults/index.js";
import { largestValueBytes } from "../../faults/load.js";

/** A bulk load has about this size, which exceeds the files and the logs between two snapshots of many systems. */
const bulkBytes = 10 * 2 ** 20;
const maxBulkWrites = 2_000;

/**
 * A bulk load with the largest values that the system takes, or null if it takes none. Many keys make the data grow. A
 * single key makes only the logs grow, and leaves much garbage to collect.
 */
export function bulkLoadOf(limits: ScheduleLimits, target: Target, spread: "many-keys" | "one-key") {
  const bytes = largestValueBytes(limits);
  if (bytes < minLargeValueBytes) return null;

  const writes = Math.min(maxBulkWrites, Math.ceil(bulkBytes / bytes));
  return { kind: "bulk-load", target, writes, keys: spread === "one-key" ? 1 : Math.ceil(writes / 2), bytes } as const;
}
