// No key gives an id twice. An id is the text of any JSON value, and ids need no order.
import { itemAt } from "../../history/index.js";
import type { Recorded } from "../common/judge-input.js";
import { answered, keysIn } from "../common/keys.js";
import { sequencesOf } from "../common/packed-run.js";
import { answers, isSome, shapedModel } from "../common/shapes.js";
import { canonical, getOrCreate } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type Violation } from "../common/verdict.js";
import { nodeOf } from "../explain/moments.js";
import { maxShown, unless, describeWith } from "./common.js";

const name = "unique-ids";

function check(run: Recorded): CheckerResult {
  const keys = keysIn(sequencesOf(run).operations)
    .map(({ operations }) => answered(operations, "generate"))
    .filter(({ length }) => length > 0)
    .sort((one, other) => itemAt(one, 0).index - itemAt(other, 0).index);
  const given = keys.reduce((sum, { length }) => sum + length, 0);
  const violations: Violation[] = [];
  let repeats = 0;
  for (const own of keys) {
    const owners = new Map<string, number>();
    for (let place = 0; place < own.length; place++) {
      const one = itemAt(own, place);
      const id = typeof one.output === "string" ? one.output : canonical(one.output);
      const owner = getOrCreate(owners, id, () => place);
      if (owner === place || (repeats += 1) > maxShown) continue;
      const first = itemAt(own, owner);
      const message = describeWith(
        run.clock,
        (at) => `The id ${id} was given twice: by ${nodeOf(first)} ${at(first)}, and by ${nodeOf(one)} ${at(one)}.`,
      );
      const shape = nodeOf(first) === nodeOf(one) ? "one node" : "two nodes";
      violations.push(violationAt("duplicate id", [name, shape], [first, one], message));
    }
  }
  const unknown = unless(given > keys.length, "fewer than two ids were given, so none could repeat");
  return { ...resultOf(name, violations, { repeats }, unknown), message: `${given - repeats} ids differ.` };
}

export const uniqueIds = shapedModel(
  { name, question: "whether a key gave an id twice", check },
  { generate: answers((id) => isSome(id) && id !== false, "an id") },
);
