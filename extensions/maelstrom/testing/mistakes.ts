// The nodes in examples/maelstrom/mistakes/, and the message with which a verdict names each mistake.
import { resolve } from "node:path";

export const mistaken = (workload: string): string => resolve(`examples/maelstrom/mistakes/${workload}.mjs`);

export const mistakes: readonly (readonly [workload: string, message: RegExp])[] = [
  ["echo", /the text of an earlier request/],
  ["unique-ids", /Ids must differ between nodes/],
  ["broadcast", /that a fault drops must be sent again/],
  ["g-set", /never replace it/],
  ["g-counter", /the counts are not merged/],
  ["pn-counter", /forgets subtractions/],
  ["kafka", /Two messages have one offset/],
  ["lin-kv", /stale read/],
  // Timing decides which anomaly comes first, but all have one cause.
  ["txn-list-append", /does not exclude the others between its read and its write/],
  ["txn-rw-register", /does not exclude the others between its/],
];
