// Judges the sets and counters that a system offers as data types of its own ("native"), as opposed to those that a
// workload builds from registers. One client may offer sets, counters and registers at once, so the functions of sets
// and counters carry the name of their model: `set-add`, `counter-get`. This file strips that prefix, and hands the
// history to the ordinary checkers.
import { History, emptyValueOf, type JsonValue } from "../../../history/index.js";
import {
  all,
  answers,
  copyOfRun,
  isNotNull,
  linearizable,
  listsOf,
  shapedModel,
  takes,
  type Checker,
} from "../../../checker/index.js";
import { judgeSet } from "./set.js";
import { set } from "../models/set.js";
import { counter } from "../models/counter.js";

/** Builds a checker for linearizability and the `further` checks. `rules` give the shape of each function. */
function nativeModel(
  model: "set" | "counter",
  rules: Parameters<typeof shapedModel>[1],
  ...further: readonly Checker[]
) {
  const checker = all(linearizable({ set, counter }[model]), ...further);

  /** Renames the function of an operation or event to `add` or `get`. A get that answers null saw the empty state. */
  const inModel = <Named extends { readonly function: string; readonly output?: JsonValue }>(named: Named): Named => {
    if (named.function === `${model}-add`) return { ...named, function: "add" };
    if (!("output" in named)) return { ...named, function: "get" };
    return { ...named, function: "get", output: named.output ?? emptyValueOf(model) };
  };

  // The run's initial value and the replicated logs of its nodes describe the system's registers, and not its sets or
  // counters. So both are replaced by null.
  const check: Checker["check"] = (run) => {
    const { operations } = listsOf(run);
    if (!(operations instanceof History))
      return checker.check({ ...run, initial: null, logs: null, operations: run.operations.map(inModel) });
    const history = operations.mapped((event) => ("function" in event ? inModel(event) : event));
    return checker.check(copyOfRun(run, { initial: null, logs: null, history }));
  };

  const question = `whether the answers are linearizable for the model \`${model}\``;
  return shapedModel({ name: `native-${model}`, question, check }, rules);
}

/**
 * The check of linearizability reports only the first mistakes of a key. This checker also counts all lost elements.
 */
const everyElement: Checker = { name: "set", check: (run) => judgeSet(listsOf(run).operations, null) };

export const nativeSet = nativeModel(
  "set",
  {
    "set-add": takes(isNotNull, "an element"),
    "set-get": answers((output) => Array.isArray(output ?? []), "the list of elements"),
  },
  everyElement,
);

export const nativeCounter = nativeModel("counter", {
  "counter-add": takes(Number.isSafeInteger, "an integer"),
  "counter-get": answers((output) => Number.isSafeInteger(output ?? 0), "an integer"),
});
