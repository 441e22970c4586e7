// The direct checks judge sets, counters and queues without a search.
//
// The general search (../general-search/) must try each indeterminate operation at many points, and the states of a
// collection are large, so a long history would exhaust it. A direct check uses the rules of its data type instead. It
// either builds a linearization, or names the mistake, or says which weaker property it has proved.
import type { JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import type { Collection } from "../../../checker/common/model.js";
import type { DirectAnswer } from "./answer.js";
import { judgeCounter } from "./counter.js";
import { judgeQueue } from "./queue.js";
import { judgeSet, type JudgeRegister } from "./set.js";

/** Judges one key's validated operations. A set uses `judgeRegister` for the elements that clients remove. */
export function judgeDirectly(
  collection: Collection,
  operations: ReadonlyList<Operation>,
  initial: JsonValue,
  judgeRegister: JudgeRegister,
): DirectAnswer {
  if (collection === "set") return judgeSet(operations, initial, judgeRegister);
  if (collection === "counter") return judgeCounter(operations, initial);
  return judgeQueue(operations, initial, collection === "queue");
}
