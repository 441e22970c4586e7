// The verifier's own definitions of the isolation levels. Each says which other transactions a transaction must see, as
// in Cerone, Bernardi and Gotsman, "A Framework for Transactional Consistency Models with Atomic Visibility" (2015).
// The engines define the same levels by the cycles that they forbid, as Adya and Elle do. Because the two definitions
// are independent, a mistake in one of them shows up as a disagreement.
import type { IsolationLevel } from "../../../checker/index.js";

/**
 * Transactions commit in one order, which is also the order of each key's writes. A transaction
 * sees its own writes. Of the other transactions it sees:
 * - `anything`: any write.
 * - `commits`: in each read, the state after any earlier commit.
 * - `earlier sources`: like `commits`, and also all writes of each transaction that an earlier read of it showed.
 * - `sources`: like `commits`, and also all writes of each transaction that any of its reads shows.
 * - `past`: like `sources`, and also its client's earlier transactions, and all that a seen transaction saw.
 * - `rivals`: like `past`, and also the earlier writers of the keys that the transaction writes.
 * - `snapshot`: exactly the commits before its snapshot, which must include the earlier writers of its keys.
 * - `everything`: exactly the commits before its own.
 */
export type View =
  | "anything"
  | "commits"
  | "earlier sources"
  | "sources"
  | "past"
  | "rivals"
  | "snapshot"
  | "everything";

export interface Definition {
  readonly sees: View;
  /**
   * Which earlier transactions a transaction must follow in the order: those of its own client (`session`), or all that
   * returned before its call (`real time`).
   */
  readonly follows?: "session" | "real time";
  /**
   * Set for the four session guarantees (verify-guarantee.ts). The pair names two kinds of step (reads or writes) of one
   * client, of which the later must respect the earlier. For example, `["write", "read"]` is read your writes.
   */
  readonly guarantee?: readonly [earlier: "read" | "write", later: "read" | "write"];
}

export const definitions: Readonly<Record<IsolationLevel, Definition>> = {
  "read-uncommitted": { sees: "anything" },
  "read-committed": { sees: "commits" },
  "monotonic-atomic-view": { sees: "earlier sources" },
  "read-atomic": { sees: "sources" },
  causal: { sees: "past", follows: "session" },
  "parallel-snapshot-isolation": { sees: "rivals", follows: "session" },
  "snapshot-isolation": { sees: "snapshot" },
  "strong-session-snapshot-isolation": { sees: "snapshot", follows: "session" },
  "strong-snapshot-isolation": { sees: "snapshot", follows: "real time" },
  "repeatable-read": { sees: "everything" },
  serializable: { sees: "everything" },
  "strong-session-serializable": { sees: "everything", follows: "session" },
  "strict-serializable": { sees: "everything", follows: "real time" },
  "read-your-writes": { sees: "anything", guarantee: ["write", "read"] },
  "monotonic-reads": { sees: "anything", guarantee: ["read", "read"] },
  "monotonic-writes": { sees: "anything", guarantee: ["write", "write"] },
  "writes-follow-reads": { sees: "anything", guarantee: ["read", "write"] },
};
