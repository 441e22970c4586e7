// A claim is one fact about a history, as data. The message of a violation is a list of claims, which
// describe-claims.ts puts into words. For example, the claims "answer" and "replaced" give a sentence of the form
// "get returned 1, but put 2 had replaced 1 before the get began".
//
// Because a message consists only of claims, `checker/testing/true-claims.ts` can check that each part of it is true.
// Add a test there for each new claim.
import type { JsonValue, Operation } from "../../history/index.js";

/**
 * One fact about a history. Operations are given by Operation.index.
 * "Begun by then" means called before the named operation was answered.
 */
export type Claim =
  /** The operation's answer. */
  | { readonly says: "answer"; readonly operation: number }
  /** The listed operations together have no linearization, whatever the others did. */
  | { readonly says: "no order"; readonly operations: readonly number[] }
  /** Like "no order", but there was no time to find a smaller core. */
  | { readonly says: "no linearization"; readonly operations: readonly number[] }
  /** The operations of the preceding "no order" would be consistent if this failed operation had taken effect. */
  | { readonly says: "unless denied"; readonly operation: number }
  /** The operations of the preceding "no order" would be consistent if operations could take effect twice. */
  | { readonly says: "unless again" }
  /** No state at all gives this answer. */
  | { readonly says: "contradicts itself"; readonly operation: number }
  /** No operation begun by then can have left the value there, in whatever order. */
  | { readonly says: "from nowhere"; readonly value: JsonValue; readonly seenBy: number }
  /** Like "from nowhere", except for this operation, which had begun by then and failed. */
  | { readonly says: "denied"; readonly value: JsonValue; readonly seenBy: number; readonly operation: number }
  /** The operation was recorded as failed, with an error that names a time-out. */
  | { readonly says: "time-out"; readonly operation: number }
  /** The operation was sent `attempts` times, which is at least twice. */
  | { readonly says: "sent again"; readonly operation: number; readonly attempts: number }
  /** The operation saw a value that only it can have caused, after `since` if that is given. */
  | {
      readonly says: "saw itself";
      readonly value: JsonValue;
      readonly operation: number;
      readonly since?: number;
    }
  /** Nothing begun by then leads to the value without this unknown operation. */
  | { readonly says: "came of"; readonly value: JsonValue; readonly seenBy: number; readonly operation: number }
  /** `by` overwrote the value and ended before `before` began. Nothing restored the value. */
  | { readonly says: "replaced"; readonly value: JsonValue; readonly by: number; readonly before: number }
  /** `by` ended before `before` began, and nothing since then can have led to the value. */
  | { readonly says: "left behind"; readonly value: JsonValue; readonly by: number; readonly before: number }
  /** Nothing can have replaced the value between `since` (or the start) and the answer. */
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
   * The acknowledged operation took effect no later than `since`.
   * Yet `shownBy`, a later write or comparison, met a value that nothing can have restored.
   */
  | { readonly says: "gone"; readonly operation: number; readonly since: number; readonly shownBy: number }
  /** No operation that began after this one saw the value. */
  | { readonly says: "not seen again"; readonly value: JsonValue; readonly after: number }
  /** The operation is indeterminate, and it alone can have written the value. */
  | { readonly says: "never acknowledged"; readonly operation: number; readonly value: JsonValue }
  /** The operation writes the value, and may have done so again after `since`, being resent or indeterminate. */
  | {
      readonly says: "may have come again";
      readonly operation: number;
      readonly value: JsonValue;
      readonly attempts: number | null;
      readonly since: number;
    }
  /**
   * The answered acquires, including this one, and the begun releases imply two holders.
   * `other` is another acquire that was answered by then.
   */
  | {
      readonly says: "held twice";
      readonly operation: number;
      readonly other: number | null;
      readonly acquired: number;
      readonly released: number;
      readonly heldAtFirst: boolean;
    }
  /** The answered releases, including this one, outnumber the begun acquires. */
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
  /** No read that began after this one contains the element. */
  | { readonly says: "not shown again"; readonly after: number; readonly value: JsonValue }
  /** The answer is outside the bounds given by the acknowledged and the possible additions. */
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
  /** The counter moves one way. The answer is behind that of `since` plus the sum `added` wholly between them. */
  | { readonly says: "behind"; readonly operation: number; readonly since: number; readonly added: number }
  /** The dequeue returned the value of the enqueue `later`, which began after the enqueue `since` was answered. */
  | { readonly says: "overtook"; readonly operation: number; readonly since: number; readonly later: number }
  /** This dequeue came after the other one, and returned the value that was overtaken. */
  | { readonly says: "out later"; readonly operation: number; readonly after: number }
  /**
   * No dequeue returned `count` values that were acknowledged before the enqueue `later` began.
   * Fewer dequeues that are indeterminate (`unknown`) had begun when the operation ended.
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
  /** The same process had seen more of a grow-only value before. */
  | { readonly says: "less than before"; readonly operation: number; readonly before: number }
  /**
   * The log that the system decided lacks `lacking` of the acknowledged writes in `among`.
   * Writes with equal arguments cannot be told apart, so `among` may be longer.
   */
  | {
      readonly says: "log lacks writes";
      readonly key: JsonValue;
      readonly lacking: number;
      readonly among: readonly number[];
    }
  /** The decided log lacks an acknowledged write. `operation` names it, if it is known. */
  | { readonly says: "log lacks"; readonly operation: number | null }
  /** The log explains more answers if repeated requests take effect again. */
  | { readonly says: "log repeats" }
  /** The log explains all writes and comparisons. Reads are not in the log. */
  | { readonly says: "log agrees" };

/** Matches "timeout", "timed out", "time_out", "deadline" and the like. */
const timeoutPattern = /time[- _]?d?[- _]?out|deadline/i;

/** The claims for a value that was seen, but that only a failed operation would have written. */
export function denial(value: JsonValue, seenBy: number, { index, outcome, error }: Operation): readonly Claim[] {
  const denied: Claim = { says: "denied", value, seenBy, operation: index };
  // Clients that give up do not know what became of the operation.
  const gaveUp = outcome === "fail" && error !== null && timeoutPattern.test(error);
  return gaveUp ? [denied, { says: "time-out", operation: index }] : [denied];
}
