// A claim is one fact about a history, as data. The message of a violation is a list of claims, which
// describe-claims.ts puts into words. For example, the claims "answer" and "replaced" give a sentence of the form
// "get returned 1, but put 2 had replaced 1 before the get began".
//
// Because a message consists only of claims, `extensions/objects/testing/true-claims.ts` can check that each part of it is true.
// Add a test there for each new claim.
import type { JsonValue, Operation } from "../../history/index.js";
import type { ViolationClass } from "../common/verdict.js";

/** The class of a violation, and the facts that justify it. */
export interface Classification {
  readonly name: ViolationClass;
  readonly claims: readonly Claim[];
}

/**
 * One fact about a history. Operations are given by their `Operation.index`. `seenBy` is the operation whose answer
 * showed the value. "Begun by then" means called before `seenBy` returned or, if a claim has no `seenBy`, before its
 * `operation` returned.
 */
export type Claim =
  /** States what the operation answered. Most messages begin with this claim. */
  | { readonly says: "answer"; readonly operation: number }
  /** The listed operations together have no linearization, whatever the others did. */
  | { readonly says: "no order"; readonly operations: readonly number[] }
  /** Like "no order", but there was no time to reduce the list to the few operations that contradict each other. */
  | { readonly says: "no linearization"; readonly operations: readonly number[] }
  /** The operations of the preceding "no order" would be consistent if this failed operation had taken effect. */
  | { readonly says: "unless denied"; readonly operation: number }
  /** The operations of the preceding "no order" would be consistent if operations could take effect twice. */
  | { readonly says: "unless again" }
  /** No state at all gives this answer. */
  | { readonly says: "contradicts itself"; readonly operation: number }
  /** No operation begun by then can have left the value in the object, in whatever order they took effect. */
  | { readonly says: "from nowhere"; readonly value: JsonValue; readonly seenBy: number }
  /** Like "from nowhere", except that `operation` would have written the value, but it failed or was refused. */
  | { readonly says: "denied"; readonly value: JsonValue; readonly seenBy: number; readonly operation: number }
  /** The operation was recorded as failed, with an error that names a time-out. */
  | { readonly says: "time-out"; readonly operation: number }
  /** The operation was sent `attempts` times, which is at least twice. */
  | { readonly says: "sent again"; readonly operation: number; readonly attempts: number }
  /** The operation saw a value that only it can have written. With `since`, that holds for the time after `since`. */
  | {
      readonly says: "saw itself";
      readonly value: JsonValue;
      readonly operation: number;
      readonly since?: number;
    }
  /** Only this indeterminate operation, among those begun by then, can have led to the value. */
  | { readonly says: "came of"; readonly value: JsonValue; readonly seenBy: number; readonly operation: number }
  /** `by` overwrote the value and ended before `before` began. Nothing restored the value. */
  | { readonly says: "replaced"; readonly value: JsonValue; readonly by: number; readonly before: number }
  /** `by` ended before `before` began, and nothing since then can have led to the value. */
  | { readonly says: "left behind"; readonly value: JsonValue; readonly by: number; readonly before: number }
  /** Nothing can have replaced the value between the operation `since` (or the start, if null) and `seenBy`. */
  | { readonly says: "still there"; readonly value: JsonValue; readonly since: number | null; readonly seenBy: number }
  /**
   * `one` and `other` both replaced a value that was written once.
   * If `other` is indeterminate, `shownBy` is the operation that saw its effect.
   */
  | {
      readonly says: "same replaced";
      readonly value: JsonValue;
      readonly one: number;
      readonly other: number;
      readonly shownBy: number | null;
    }
  /** A later operation saw the value too. */
  | { readonly says: "seen too"; readonly value: JsonValue; readonly operation: number }
  /**
   * The acknowledged write `operation` is lost. It took effect no later than `since`, and yet the later write or cas
   * `shownBy` found an older value, which nothing can have restored.
   */
  | { readonly says: "gone"; readonly operation: number; readonly since: number; readonly shownBy: number }
  /** The newer `value` is not lost, because `operation` saw it after the operation `after` had found an older one. */
  | { readonly says: "not gone"; readonly value: JsonValue; readonly operation: number; readonly after: number }
  /** No operation that began after the operation `after` saw the value. */
  | { readonly says: "not seen again"; readonly value: JsonValue; readonly after: number }
  /** The operation is indeterminate, and it alone can have written the value. */
  | { readonly says: "never acknowledged"; readonly operation: number; readonly value: JsonValue }
  /**
   * The operation writes the value, and may have taken effect again after `since`, because it is indeterminate or was
   * sent several times. `attempts` is how often it was sent, or null if that is unknown.
   */
  | {
      readonly says: "may have come again";
      readonly operation: number;
      readonly value: JsonValue;
      readonly attempts: number | null;
      readonly since: number;
    }
  /**
   * A lock had two holders: when this acquire returned, `acquired` acquires had succeeded, but only `released` releases
   * had begun. `other` is another of those acquires. `heldAtFirst` says that the lock had a holder at the start.
   */
  | {
      readonly says: "held twice";
      readonly operation: number;
      readonly other: number | null;
      readonly acquired: number;
      readonly released: number;
      readonly heldAtFirst: boolean;
    }
  /**
   * A lock was free when this release succeeded: `released` releases had succeeded, but only `acquired` acquires begun.
   */
  | {
      readonly says: "no process held it";
      readonly operation: number;
      readonly acquired: number;
      readonly released: number;
      readonly heldAtFirst: boolean;
    }
  /**
   * This dequeue found nothing, although `since` had enqueued the element before it began.
   * No dequeue that may have taken the element had begun by then.
   */
  | { readonly says: "left in"; readonly operation: number; readonly value: JsonValue; readonly since: number }
  /**
   * `count` enqueues, `since` among them, were answered before the operation began, and no dequeue
   * returned their elements. Fewer indeterminate dequeues (`unknown`) than that can have taken one.
   */
  | {
      readonly says: "never delivered";
      readonly operation: number;
      readonly since: number;
      readonly count: number;
      readonly unknown: number;
    }
  /** `taken` dequeues returned the element, but it was enqueued at most `put` times. */
  | {
      readonly says: "taken again";
      readonly operation: number;
      readonly other: number;
      readonly value: JsonValue;
      readonly taken: number;
      readonly put: number;
    }
  /** The list that the operation returned holds this element twice. */
  | { readonly says: "holds twice"; readonly operation: number; readonly value: JsonValue }
  /** The returned list lacks an element that `since` had added or shown before the call. */
  | { readonly says: "lacks"; readonly operation: number; readonly value: JsonValue; readonly since: number }
  /** The element is in the list that this later operation returned. */
  | { readonly says: "shown again"; readonly operation: number; readonly value: JsonValue }
  /** No read that began after the read `after` contains the element. */
  | { readonly says: "not shown again"; readonly after: number; readonly value: JsonValue }
  /** A counter's total is outside the bounds that the acknowledged and the possible additions give. */
  | { readonly says: "too little"; readonly operation: number; readonly least: number }
  | { readonly says: "too much"; readonly operation: number; readonly most: number }
  /** The history has no linearization, and no simple fact shows it. */
  | { readonly says: "no place" }
  /** Of two reads of a set, each holds an element that the other lacks. Neither element is removed. */
  | {
      readonly says: "forked reads";
      readonly operation: number;
      readonly other: number;
      readonly holds: JsonValue;
      readonly lacks: JsonValue;
    }
  /** The read holds the element of the add `later`, but not that of the add `since`, which had ended before. */
  | { readonly says: "skips"; readonly operation: number; readonly since: number; readonly later: number }
  /**
   * A counter that moves only one way fell behind: its total should have reached that of the earlier operation `since`,
   * plus `added`, the sum of the additions that lie wholly between the two.
   */
  | { readonly says: "behind"; readonly operation: number; readonly since: number; readonly added: number }
  /** The dequeue returned the value of the enqueue `later`, which began after the enqueue `since` was answered. */
  | { readonly says: "overtook"; readonly operation: number; readonly since: number; readonly later: number }
  /** The dequeue `operation` came after the dequeue `after`, and returned the value that was overtaken. */
  | { readonly says: "out later"; readonly operation: number; readonly after: number }
  /**
   * No dequeue returned `count` values that were acknowledged before the enqueue `later` began. Only `unknown`
   * indeterminate dequeues, which is fewer, had begun when the operation ended.
   */
  | {
      readonly says: "never out";
      readonly operation: number;
      readonly later: number;
      readonly count: number;
      readonly unknown: number;
    }
  /**
   * The dequeue found nothing, although the answered operations leave `count` messages in the queue.
   * Only `unknown` indeterminate dequeues had begun, which is fewer.
   */
  | { readonly says: "copies left"; readonly operation: number; readonly count: number; readonly unknown: number }
  /** A value that only grows went back: the same process had seen a later state of it in the operation `before`. */
  | { readonly says: "less than before"; readonly operation: number; readonly before: number }
  /**
   * The system's replicated log (see log-evidence.ts) lacks `lacking` of the acknowledged writes in `among`.
   * Writes with equal arguments cannot be told apart, so `among` may list more than are missing.
   */
  | {
      readonly says: "log lacks writes";
      readonly key: JsonValue;
      readonly lacking: number;
      readonly among: readonly number[];
    }
  /** The system's replicated log lacks an acknowledged write. `operation` names the write, if it is known. */
  | { readonly says: "log lacks"; readonly operation: number | null }
  /** The system's replicated log explains more answers if a request that it holds twice also takes effect twice. */
  | { readonly says: "log repeats" }
  /** The log explains the answers of all puts and cas. Reads are not in the log. */
  | { readonly says: "log agrees" };

/** Matches "timeout", "timed out", "time_out", "deadline" and the like. */
const timeoutPattern = /time[- _]?d?[- _]?out|deadline/i;

/** The claims for a value that was seen, but that only a failed operation would have written. */
export function denial(value: JsonValue, seenBy: number, { index, outcome, error }: Operation): readonly Claim[] {
  const denied: Claim = { says: "denied", value, seenBy, operation: index };
  // A client that timed out cannot know that the operation failed, so the message then advises to record it as `info`.
  const gaveUp = outcome === "fail" && error !== null && timeoutPattern.test(error);
  return gaveUp ? [denied, { says: "time-out", operation: index }] : [denied];
}
