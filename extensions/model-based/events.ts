// What the history keeps of the objects. Their operations are judged at once, so only those of an object with a problem are stored.
import type { JsonValue } from "../../cluster/index.js";
import { defineEvent, isInteger, isPresent, isString, listOf, object, oneOf } from "../../history/index.js";
import { isTrue, optional, outcomes, type Outcome, type TimeNs } from "../../history/index.js";
import { problemKinds, type ObjectRequest, type Problem } from "./model.js";

/** What decides a drawn input besides the object's state. With it, the input can be drawn again for another object. */
export interface Draw {
  /** The state of the random numbers before the draw. */
  readonly random: readonly number[];
  readonly unique: number;
  /** Present if an audit has asked for the input: its index in the list of those. */
  readonly audit_index?: number;
}

/** One operation on an object, with its end. */
export interface SentCall extends ObjectRequest {
  /** When the operation was called. */
  readonly time_ns: TimeNs;
  readonly node: string;
  /** `unreliable` stands for an answer that the model does not trust. */
  readonly outcome: Outcome | "unreliable";
  /** The answer, or else the error. */
  readonly seen: JsonValue;
  /** An older history lacks the draws. */
  readonly draw?: Draw;
}

export interface JournalEntry extends SentCall {
  /** The reads that a second client has sent during this write, without those that got the same answer as the one before. */
  readonly overlapping_reads?: readonly SentCall[];
}

export interface ObjectProblem extends Problem {
  readonly model: string;
  /** The object's key. */
  readonly object: string;
  /** When all replicas of the object were last seen to be right. */
  readonly well_ns: TimeNs;
  /** Set if a hunt in the same results folder has had such a problem with this operation. */
  readonly was_found_before?: true;
  /** Set if the run has had no fault by then. A wrong `step` of the model would show in the same way. */
  readonly is_before_faults?: true;
  /** Set if an operation was unanswered only through `node`, and another node has answered it. */
  readonly is_of_one_node?: true;
  /** The write that was under way, if the wrong answer is that of a read which has overlapped it. */
  readonly during?: ObjectRequest;
  /** The latest operations on the object, the oldest first. */
  readonly journal: readonly JournalEntry[];
  /** The names of all writes in the object's life, each once, with the latest first. An older history lacks them. */
  readonly writes?: readonly string[];
  /** Set if a wrong answer would have been right before this many of the latest acknowledged writes, and a fault lies in between. */
  readonly undone_writes?: number;
}

const ofOperation = { function: isString, input: isPresent, node: isString, seen: isPresent };
const ofSentCall = {
  ...ofOperation,
  time_ns: isInteger,
  outcome: oneOf([...outcomes, "unreliable"]),
  draw: optional(object<Draw>({ random: listOf(isInteger), unique: isInteger, audit_index: optional(isInteger) })),
};

export const objectProblem = defineEvent<ObjectProblem>({
  what: "object-problem",
  detail: object<ObjectProblem>({
    ...ofOperation,
    kind: oneOf(problemKinds),
    expected: listOf(isPresent),
    model: isString,
    object: isString,
    well_ns: isInteger,
    was_found_before: optional(isTrue),
    is_before_faults: optional(isTrue),
    is_of_one_node: optional(isTrue),
    writes: optional(listOf(isString)),
    undone_writes: optional(isInteger),
    during: optional(object<ObjectRequest>({ function: isString, input: isPresent })),
    journal: listOf(
      object<JournalEntry>({ ...ofSentCall, overlapping_reads: optional(listOf(object<SentCall>(ofSentCall))) }),
    ),
  }),
  mark: () => "none",
});

/** The operations of which answers were judged, each as `MODEL.FUNCTION`. It comes once, after the last audit. */
export const operationsJudged = defineEvent<readonly string[]>({
  what: "object-operations-judged",
  detail: listOf(isString),
  mark: () => "none",
});

/** What shrinking has left of the calls of a wrong object. `suspect` is the index of that object in the plan of the run. */
export interface ShrunkProgram {
  readonly suspect: number;
  /** `small-programs/steps.ts` has their form. */
  readonly steps: readonly unknown[];
}

export const programShrunk = defineEvent<ShrunkProgram>({
  what: "object-program-shrunk",
  detail: object<ShrunkProgram>({ suspect: isInteger, steps: listOf(isPresent) }),
  mark: () => "none",
});
