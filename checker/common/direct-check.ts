// A *direct check* judges one key by the rules of its data type, such as those of a set, and needs no search. A model
// brings its own (`AnyModel.directCheck`). A "position" is an index into the key's list of operations.
//
// The general search must try each indeterminate operation at many points, and the states of a collection are large, so
// a long history would exhaust it. A direct check either builds a linearization, or names the mistake, or says which
// weaker property it has proved.
import type { JsonValue, Operation, ReadonlyList } from "../../history/index.js";
import type { Claim } from "../explain/claims.js";
import type { ViolationClass } from "./verdict.js";

/** Judges one key's validated operations. `judgeRegister` is for a part of the object that behaves like a register. */
export type DirectCheck = (
  operations: ReadonlyList<Operation>,
  initial: JsonValue,
  judgeRegister: JudgeRegister,
) => DirectAnswer;

/** A finding: a violation that has no message yet. */
export interface Found {
  /** A short label, such as "lost" or "phantom", that tells the findings of one model apart. */
  readonly kind: string;
  /** The class that the user sees, such as "lost write". */
  readonly name: ViolationClass;
  /** A few operations that show the violation. The last one gave the answer that is wrong. */
  readonly operations: readonly Operation[];
  /** The facts from which the message is written, as data (see ../explain/claims.ts). */
  readonly claims: readonly Claim[];
}

/** What a direct check says about one key. */
export type DirectAnswer =
  /** `order` is a linearization, as the positions of its operations. */
  | { readonly kind: "linearizable"; readonly order: readonly number[] | Int32Array }
  /** `found` has at least one finding. */
  | { readonly kind: "violation"; readonly found: readonly Found[] }
  /** Only a property weaker than linearizability is proved. `proved` states it, as a sentence without a full stop. */
  | { readonly kind: "undecided"; readonly proved: string };

/** Judges a register. Returns a linearization as positions, or else the position at which it got stuck, if known. */
export type JudgeRegister = (
  operations: readonly Operation[],
  initial: boolean,
) => { readonly order: Iterable<number> } | { readonly stuck: number | null };
