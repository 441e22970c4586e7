// No key gives an id twice. An id is the text of any JSON value, and ids need no order.
import type { Operation } from "../../history/index.js";
import type { Recorded } from "../common/judge-input.js";
import { splitByKey } from "../common/keys.js";
import { answers, isSome, shapedModel } from "../common/shapes.js";
import { canonical, getOrCreate } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type Violation } from "../common/verdict.js";
import { nodeOf } from "../explain/moments.js";
import { answered, maxShown, unless, describeWith } from "./common.js";

const name = "unique-ids";

function check({ operations, clock }: Recorded): CheckerResult {
  const given = answered(operations, "generate");
  const keys = splitByKey(given);
  const violations: Violation[] = [];
  let repeats = 0;
  for (const { operations: own } of keys) {
    const owners = new Map<string, Operation>();
    for (const one of own) {
      const id = typeof one.output === "string" ? one.output : canonical(one.output);
      const first = getOrCreate(owners, id, () => one);
      if (first === one || (repeats += 1) > maxShown) continue;
      const sentence = describeWith(
        clock,
        (at) => `The id ${id} was given twice: by ${nodeOf(first)} ${at(first)}, and by ${nodeOf(one)} ${at(one)}.`,
      );
      const shape = nodeOf(first) === nodeOf(one) ? "one node" : "two nodes";
      violations.push(violationAt("duplicate id", [name, shape], [first, one], sentence));
    }
  }
  const unknown = unless(given.length > keys.length, "fewer than two ids were given, so none could repeat");
  return { ...resultOf(name, violations, { repeats }, unknown), sentence: `${given.length - repeats} ids differ.` };
}

export const uniqueIds = shapedModel(
  { name, question: "whether a key gave an id twice", check },
  { generate: answers((id) => isSome(id) && id !== false, "an id") },
);
