// Explains each isolation level in one sentence. Some levels are neither stronger nor weaker than each other, so the
// report cannot name "the highest level that holds". It shows the set of levels that hold, and the set of those that
// fail.
import type { CheckerResult, IsolationLevel, Validity } from "../../../checker/index.js";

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

export interface LevelSet {
  readonly valid: Validity;
  readonly title: string;
  readonly levels: readonly IsolationLevel[];
}

/** The levels that fail, hold and are unknown, without empty sets. */
export function levelSets(answers: CheckerResult["levels"]): readonly LevelSet[] {
  const allLevels = Object.keys(levelMeanings) as IsolationLevel[];
  const set = (valid: Validity, title: string): LevelSet => ({
    valid,
    title,
    levels: allLevels.filter((level) => answers?.[level] === valid),
  });
  return [set(false, "Levels that fail"), set(true, "Levels that hold"), set("unknown", "Undecided levels")].filter(
    ({ levels }) => levels.length > 0,
  );
}
