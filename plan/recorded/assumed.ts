// The assumptions behind the verdict on a recorded history.
import { touchedKeys } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { isTransactionModel, type HistoryDocument, type JsonValue, type LeftOut } from "../../history/index.js";

export type Assumed = Readonly<Omit<ReturnType<typeof assumedOf>, "format"> & { format: string }>;

/** Collects the assumptions. `judgedBy` is null if no model fits. */
export function assumedOf(
  { format, packed, reading, initial }: HistoryDocument,
  judgedBy: { readonly model: string; readonly initial: JsonValue } | null,
) {
  const count = packed.length;
  return {
    format,
    model: judgedBy?.model ?? null,
    /** The initial value of every key; null: absent. */
    initial: judgedBy === null ? initial : judgedBy.initial,
    /** Null: the history is of one object. */
    keys: reading.keyed === "yes" || isTransactionModel(judgedBy?.model ?? "") ? touchedKeys(packed).length : null,
    clock: reading.clock,
    operations: judgedBy === null ? { judged: 0, not_judged: count } : { judged: count, not_judged: 0 },
    left_out: reading.leftOut,
  };
}

/** Phrases for people, such as `format edn`, `2 keys` or `8 operations judged`. */
export function describeAssumed(assumed: Assumed): readonly string[] {
  const { format, model, initial, keys, operations, left_out: leftOut } = assumed;
  const { judged, not_judged: notJudged } = operations;
  const noun = isTransactionModel(model ?? "") ? "transaction" : "operation";
  return [
    `format ${format}`,
    ...(model === null ? ["no model"] : [`model ${model}`, `initial value ${JSON.stringify(initial)}`]),
    keys === null ? "one object" : plural(keys, "key"),
    `${plural(judged, noun)} judged`,
    ...(notJudged === 0 ? [] : [`${notJudged} not judged`]),
    leftOut.length === 0 ? "nothing left out" : `left out: ${leftOut.map(describeLeftOut).join("; ")}`,
  ];
}

function describeLeftOut({ count, why, line }: LeftOut): string {
  return `${count} ${why}${line === null ? "" : ` (the first on line ${line})`}`;
}
