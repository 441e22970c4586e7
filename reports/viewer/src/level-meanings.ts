// Explains each isolation level in one sentence, for the promise that a report states.
import type { IsolationLevel } from "../../../checker/index.js";

/** One sentence for each isolation level. Stronger levels come first, and the report lists the levels in this order. */
export const levelMeanings: Readonly<Record<IsolationLevel, string>> = {
  "strict-serializable": "Transactions appear to run one at a time, in an order that agrees with real time.",
  "strong-session-serializable":
    "Transactions appear to run one at a time, in an order that keeps each client's order.",
  serializable: "Transactions appear to run one at a time, in some order.",
  "repeatable-read": "The same as serializable for reads by key. Many databases use this name for a weaker level.",
  "strong-snapshot-isolation": "Snapshot isolation, and a snapshot includes every transaction that has already ended.",
  "strong-session-snapshot-isolation": "Snapshot isolation, and a snapshot includes the client's earlier transactions.",
  "snapshot-isolation": "Each transaction reads one snapshot. Two concurrent writers of a key do not both commit.",
  "parallel-snapshot-isolation": "Causal, and two concurrent writers of a key do not both commit.",
  causal: "A transaction that sees a write also sees everything that led to it.",
  "read-atomic": "A transaction sees all writes of another transaction, or none.",
  "monotonic-atomic-view": "Once a transaction has seen a write of another, its later reads see all of its writes.",
  "read-committed": "A transaction sees only the final writes of committed transactions.",
  "read-uncommitted": "Transactions write all keys in one order. Reads may show uncommitted writes.",
  "read-your-writes": "A client sees its own earlier writes.",
  "monotonic-reads": "A client never reads an older state of a key than it read before.",
  "monotonic-writes": "A client's writes to a key take effect in their order.",
  "writes-follow-reads": "A client's write to a key follows the writes that it read there.",
};

export const levelName = (level: IsolationLevel): string => level.replaceAll("-", " ");
