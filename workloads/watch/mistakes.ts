// What the change log can find. explain.ts describes it.
import type { EntryBefore } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";

/** What an answer has said about an entry in a revision. Operations are named by their index. */
export interface Observation {
  readonly revision: number;
  readonly name: string;
  /** Null: the entry was deleted. */
  readonly value: JsonValue;
  readonly by: number;
}

/** A progress notification: the watcher has got all events up to this revision. */
export interface Progress {
  readonly revision: number;
  readonly by: number;
}

/** What a watcher has received. */
export type Received = Observation | Progress;

export type Mistake =
  | {
      /** The answer `by` went past a change without showing it. `before` is what the watcher had received until then. */
      readonly kind: "missed event";
      readonly opened: number;
      readonly before: Received | null;
      readonly by: number;
      readonly missed: Observation;
    }
  | {
      readonly kind: "watch goes back" | "early event" | "unwatched event";
      readonly opened: number;
      readonly before: Received | null;
      readonly received: Received;
    }
  | {
      readonly kind: "revision conflict" | "duplicated write";
      readonly first: Observation;
      readonly second: Observation;
    }
  | {
      readonly kind: "revision falls";
      readonly first: Observation;
      readonly second: Observation;
      readonly write: number;
    }
  | {
      /** `against` is the change that contradicts the event. Null: no change agrees with it. */
      readonly kind: "wrong previous value";
      readonly event: Observation;
      readonly told: EntryBefore;
      readonly against: Observation | null;
    }
  | { readonly kind: "read of a failed write"; readonly event: Observation; readonly write: number }
  | { readonly kind: "value from nowhere"; readonly event: Observation };
