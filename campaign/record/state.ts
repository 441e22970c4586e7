// The state of a campaign or a hunt. Each session records when it enters a phase, so that every reader of the folder knows
// how far the work has come, also after the process was killed:
//
//   searching ──► shrinking ──► ended
//       └───────────────────────►┘
import * as v from "valibot";

/** The reason of a session that has stopped at its deadline. */
export const timeIsUp = "the time is up";
/** The reason of a session that a signal, such as Ctrl-C, has stopped. */
export const interrupted = "interrupted";

export const stateSchema = v.object({
  /** A hunt on real nodes also shrinks while it searches. Its phase is `shrinking` only once the search is over. */
  phase: v.picklist(["searching", "shrinking", "ended"]),
  /** Why the runs have ended early, or null. */
  stopped: v.nullable(v.string()),
});

export type BatchState = Readonly<v.InferOutput<typeof stateSchema>>;

/** What a session learns by loading the system. The header lacks it, and a reader of the folder must not load any code. */
export const setupSchema = v.object({
  /** The backends of the runs, such as `local`. */
  backends: v.array(v.string()),
  /** The workload and the faults that all runs of a campaign have, if they have the same. */
  workload: v.optional(v.string()),
  nemesis: v.optional(v.string()),
  /** The parked bugs that a hunt accepts, and the families of faults that it leaves out for their sake. */
  parked: v.optional(v.array(v.object({ name: v.string(), title: v.string() }))),
  avoided_families: v.optional(v.array(v.string())),
});

export type Setup = Readonly<v.InferOutput<typeof setupSchema>>;
