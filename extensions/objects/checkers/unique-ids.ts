// Judges a generator of unique ids: on one key, `generate` must never answer the same id twice. An id may be any JSON
// value and is compared by its text, so 7 and "7" are the same id. Ids need not come in any order.
import { itemAt } from "../../../history/index.js";
import {
  answers,
  canonical,
  describeWith,
  isNotNull,
  keysIn,
  listsOf,
  maxShown,
  nodeOf,
  resultOf,
  shapedModel,
  successfulOperations,
  unknownUnless,
  violationAt,
  type CheckerResult,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";

const name = "unique-ids";

function check(run: Recorded): CheckerResult {
  // For each key that gave an id, its successful `generate` operations. The keys are sorted by their first such one.
  const keys = keysIn(listsOf(run).operations)
    .map(({ operations }) => successfulOperations(operations, "generate"))
    .filter(({ length }) => length > 0)
    .sort((one, other) => itemAt(one, 0).index - itemAt(other, 0).index);
  const idCount = keys.reduce((sum, { length }) => sum + length, 0);

  const violations: Violation[] = [];
  let repeats = 0;
  for (const ofKey of keys) {
    const firstIndexOf = new Map<string, number>();
    for (let index = 0; index < ofKey.length; index++) {
      const operation = itemAt(ofKey, index);
      const id = typeof operation.output === "string" ? operation.output : canonical(operation.output);
      const firstIndex = firstIndexOf.getOrInsert(id, index);
      if (firstIndex === index) continue;
      repeats += 1;
      if (repeats > maxShown) continue;

      const first = itemAt(ofKey, firstIndex);
      const message = describeWith(
        run.clock,
        (at) =>
          `The id ${id} was given twice: by ${nodeOf(first)} ${at(first)}, and by ${nodeOf(operation)} ${at(operation)}.`,
      );
      const shape = nodeOf(first) === nodeOf(operation) ? "one node" : "two nodes";
      violations.push(violationAt("duplicate id", [name, shape], [first, operation], message));
    }
  }

  const unknown = unknownUnless(idCount > keys.length, "fewer than two ids were given, so none could repeat");
  return { ...resultOf(name, violations, { repeats }, unknown), message: `${idCount - repeats} ids differ.` };
}

export const uniqueIds = shapedModel(
  { name, question: "whether a key gave an id twice", check },
  { generate: answers((id) => isNotNull(id) && id !== false, "an id") },
);
