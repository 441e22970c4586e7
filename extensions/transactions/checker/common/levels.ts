// What each isolation level forbids, as data. The cycles are those of Adya's thesis, and for the
// snapshot levels those of Cerone and Gotsman, "Analysing Snapshot Isolation" (2016).
import { implies, type IsolationLevel } from "../../../../checker/index.js";

/**
 * Sets of cycles, each of which includes those before it. A cycle has dependencies of the kinds write-write (ww),
 * write-read (wr) and read-write (rw).
 * - `G0`: the cycles without wr and rw edges.
 * - `G1c`: the cycles without rw edges.
 * - `G-single`: the cycles with at most one rw edge.
 * - `G-nonadjacent`: the cycles without two rw edges in a row.
 * - `G2-item`: all cycles.
 */
export const cycleShapes = ["G0", "G1c", "G-single", "G-nonadjacent", "G2-item"] as const;
export type CycleShape = (typeof cycleShapes)[number];

/**
 * A "precedence" says what orders transactions besides their reads and writes: nothing, the order of each client's own
 * transactions (`process`), or real time. Each precedence includes those before it.
 */
export const precedences = ["none", "process", "realtime"] as const;
export type Precedence = (typeof precedences)[number];

export interface LevelRule {
  /** The forbidden cycles. Null for a session guarantee, which ../sessions/ decides. */
  readonly forbids: CycleShape | null;
  readonly precedence: Precedence;
  /**
   * The transactions whose writes a read must not miss. A source of a transaction is one from which it reads a value.
   * - `earlier sources`: the sources of the reads before this one in its transaction.
   * - `sources`: the sources of all reads of its transaction.
   * - `past`: its whole causal past, which follows sources and session order transitively.
   * A level without `mustSee` is defined by its forbidden cycles alone, or is a session guarantee.
   */
  readonly mustSee?: "earlier sources" | "sources" | "past";
}

const sessionGuarantee: LevelRule = { forbids: null, precedence: "process" };

export const levelRules: Readonly<Record<IsolationLevel, LevelRule>> = {
  "strict-serializable": {
    forbids: "G2-item",
    precedence: "realtime",
  },
  "strong-session-serializable": {
    forbids: "G2-item",
    precedence: "process",
  },
  // The next two levels differ only in reads with predicates, which the histories do not have.
  serializable: { forbids: "G2-item", precedence: "none" },
  "repeatable-read": { forbids: "G2-item", precedence: "none" },
  "strong-snapshot-isolation": {
    forbids: "G-nonadjacent",
    precedence: "realtime",
  },
  "strong-session-snapshot-isolation": {
    forbids: "G-nonadjacent",
    precedence: "process",
  },
  "snapshot-isolation": { forbids: "G-nonadjacent", precedence: "none" },
  "parallel-snapshot-isolation": { forbids: "G-single", precedence: "process" },
  causal: {
    forbids: "G1c",
    precedence: "process",
    mustSee: "past",
  },
  "read-atomic": { forbids: "G1c", precedence: "none", mustSee: "sources" },
  // Monotonic atomic view is defined by Bailis and others, "Highly Available Transactions" (2014).
  "monotonic-atomic-view": {
    forbids: "G1c",
    precedence: "none",
    mustSee: "earlier sources",
  },
  "read-committed": { forbids: "G1c", precedence: "none" },
  "read-uncommitted": { forbids: "G0", precedence: "none" },
  "read-your-writes": sessionGuarantee,
  "monotonic-reads": sessionGuarantee,
  "monotonic-writes": sessionGuarantee,
  "writes-follow-reads": sessionGuarantee,
};

/**
 * Whether deciding the level takes a search if the history does not show the order of writes. That is so for parallel
 * snapshot isolation, snapshot isolation and all stronger levels.
 */
export function needsSearch({ forbids }: Pick<LevelRule, "forbids">): boolean {
  return forbids === "G-single" || forbids === "G-nonadjacent" || forbids === "G2-item";
}

/** All levels, in an order in which each comes before the levels that are strictly weaker than it. */
export const strongestFirst = Object.keys(levelRules) as readonly IsolationLevel[];

/** Whether the level is too weak to forbid aborted reads. A read then does not prove that the writer committed. */
export function allowsDirtyReads(level: IsolationLevel): boolean {
  return !implies(level, "read-committed");
}
