// Finds the final reads of a register, which must show that its replicas have converged. common/final-reads.ts has the
// rule that all models share. This file applies it to gets and puts, and reduces the reads to their distinct values.
import { fieldOf, findLast, some, type Operation, type ReadonlyList, type TimeNs } from "../../../history/index.js";
import {
  canonical,
  FinalReadRule,
  isMarkedAsFinal,
  marksFinalReads,
  writeBetweenReads,
  type EndOfKey,
  type FinalReads,
  type Read,
  type WeakerInput,
} from "../../../checker/index.js";

type Get = Operation & Read;

/** The final reads of one register. `reads` has one read for each value, so several mean that the replicas differ. */
export interface FinalGets extends FinalReads<Get> {
  /** Whether the history marks final reads of the key, and none of them was answered. */
  readonly areUnanswered: boolean;
  /** How to mark final reads in the format of this history. */
  readonly advice: string;
}

/**
 * Finds the final reads among the operations of one key. `onlyConverges` says that the model promises nothing but
 * convergence.
 */
export type FinalReadFinder = (
  operations: ReadonlyList<Operation>,
  lastWrite: EndOfKey<Get>["lastWrite"],
  onlyConverges: boolean,
) => FinalGets;

/** Reads the events of the history once, and returns the finder for all of its keys. */
export function finalReadsIn(input: WeakerInput): FinalReadFinder {
  const initial = canonical(input.initial);
  const showsWrite = (operation: Operation): boolean =>
    isAnsweredGet(operation) && canonical(operation.output) !== initial;
  const rule = new FinalReadRule({
    ...input,
    hasMarks: marksFinalReads(input),
    showsSomeWrite: some(input.operations, showsWrite),
  });
  const withMark = (get: Operation): Get => ({ ...get, isMarked: isMarkedAsFinal(input, get) });

  return (operations, lastWrite, onlyConverges) => {
    const lastAnswer = findLast(operations, isAnsweredGet);
    const end = {
      readsAfterWrites: getsAfter(operations, lastWrite.returnNs).map(withMark),
      lastAnswer: lastAnswer && withMark(lastAnswer),
      lastWrite,
    };
    const { reads, areFinal, doubt } = rule.lastAnswersOf(end, onlyConverges);
    const byValue = new Map(reads.map((read) => [canonical(read.output), read]));

    // Two final reads may also differ because an indeterminate write took effect between them. A run of Minos rules
    // that out by reading again. In any other history, a difference that such a write can explain is no violation.
    const isPendingWrite = (operation: Operation): boolean =>
      operation.function !== "get" && operation.outcome === "info" && byValue.has(canonical(writtenBy(operation)));
    const mayChange = !rule.isRunOfMinos && byValue.size > 1 && some(operations, isPendingWrite);
    // Even a linearizable history may end with such a difference. So if the reads are merely the last ones, and the
    // model has more to judge than convergence, only the very last read is kept.
    const isDifferenceHarmless = mayChange && !areFinal && !onlyConverges;

    return {
      reads: isDifferenceHarmless ? reads.slice(-1) : [...byValue.values()],
      areFinal,
      doubt: doubt ?? (mayChange ? writeBetweenReads : null),
      areUnanswered: rule.areFinalReadsUnanswered(end),
      advice: rule.advice,
    };
  };
}

/** The value that a put, a delete or a cas leaves if it takes effect. */
const writtenBy = ({ function: name, input }: Operation) => (name === "cas" ? (fieldOf(input, "new") ?? null) : input);

const isAnsweredGet = ({ function: name, outcome }: Operation): boolean => name === "get" && outcome === "ok";

/** The gets that were called after `timeNs`. `operations` and the result are in order of call. */
function getsAfter(operations: ReadonlyList<Operation>, timeNs: TimeNs): readonly Operation[] {
  const gets: Operation[] = [];
  for (let index = operations.length - 1; index >= 0; index--) {
    const operation = operations.at(index);
    if (operation === undefined || operation.callNs <= timeNs) break;
    if (operation.function === "get") gets.push(operation);
  }
  return gets.reverse();
}
