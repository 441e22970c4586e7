// What Minos assumed when it judged a recorded history. A file of another tool seldom states its model or its initial
// value, so Minos infers them. A verdict is only as good as these assumptions, and so it is always shown with them.
import { touchedKeys } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { isTransactionModel, type HistoryDocument, type JsonValue, type LeftOut } from "../../history/index.js";

export interface Assumed {
  /** The format of the file, such as `edn`. */
  readonly format: string;
  /** The model that judged the history, or null if none fits. */
  readonly model: string | null;
  /** The initial value of every key. Null means that the keys were absent. */
  readonly initial: JsonValue;
  /** The number of keys, or null if the history is of a single object. */
  readonly keys: number | null;
  /** What orders the operations: their times, or only the order of the events in the file. */
  readonly clock: HistoryDocument["reading"]["clock"];
  readonly operations: { readonly judged: number; readonly not_judged: number };
  /** The records of the file that are not part of the history, with the reasons. */
  readonly left_out: readonly LeftOut[];
}

/** Collects the assumptions. `judgedBy` is null if no model fits. */
export function assumedOf(
  { format, packed, reading, initial }: HistoryDocument,
  judgedBy: { readonly model: string; readonly initial: JsonValue } | null,
): Assumed {
  const count = packed.length;
  const hasKeys = reading.keyed === "yes" || isTransactionModel(judgedBy?.model ?? "");
  return {
    format,
    model: judgedBy?.model ?? null,
    initial: judgedBy === null ? initial : judgedBy.initial,
    keys: hasKeys ? touchedKeys(packed).length : null,
    clock: reading.clock,
    operations: judgedBy === null ? { judged: 0, not_judged: count } : { judged: count, not_judged: 0 },
    left_out: reading.leftOut,
  };
}

/** Phrases for people, such as `format edn`, `2 keys` or `8 operations judged`. */
export function describeAssumed(assumed: Assumed): readonly string[] {
  const { format, model, initial, keys, operations, left_out: leftOut } = assumed;
  const phrases = [`format ${format}`];

  if (model === null) phrases.push("no model");
  else phrases.push(`model ${model}`, `initial value ${JSON.stringify(initial)}`);
  phrases.push(keys === null ? "one object" : plural(keys, "key"));

  const noun = isTransactionModel(model ?? "") ? "transaction" : "operation";
  phrases.push(`${plural(operations.judged, noun)} judged`);
  if (operations.not_judged !== 0) phrases.push(`${operations.not_judged} not judged`);

  const omissions = leftOut.map(describeLeftOut);
  phrases.push(omissions.length === 0 ? "nothing left out" : `left out: ${omissions.join("; ")}`);
  return phrases;
}

function describeLeftOut({ count, why, line }: LeftOut): string {
  return line === null ? `${count} ${why}` : `${count} ${why} (the first on line ${line})`;
}
