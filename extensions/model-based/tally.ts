// Counts what the objects of one model have been through in a run. checker.ts decides from that whether Minos has looked.
import type { Gap } from "./audit.js";

export const lateWrite = "a write that got no answer seems to have taken effect after the next audit";

export interface GapAtEnd extends Gap {
  /** Whether the object was still in use, and the system had to have recovered. */
  readonly isOwed: boolean;
}

export class ModelTally {
  /** The functions that were called at all. */
  readonly sent = new Set<string>();
  /** How many answers were compared with the model, by function. */
  readonly judged = new Map<string, number>();
  /** The functions that have had an answer, reliable or not. */
  readonly answered = new Set<string>();
  /** The last error of each function that has had one. */
  readonly lastErrors = new Map<string, string>();
  /** How many objects were given up without a violation, by the reason. */
  readonly givenUp = new Map<string, number>();
  /** How many answers only a late write has explained. */
  lateWrites = 0;
  unreliableAnswers = 0;
  completeAudits = 0;
  /** Whether some read would have got another answer without the last write before it. */
  wouldNoticeLoss = false;
  /** What the audits at the end of the run have left out. Null if the run has not come that far. */
  gapsAtEnd: readonly GapAtEnd[] | null = null;
  /** The first error that the model's own code or its client has caused. */
  mistake: string | null = null;
}

export function countIn(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
