// The steps of a transaction in Jepsen's notation, such as [[:r :x nil] [:append :y 1]].
import { ednToJson, isMicroOperation, type JsonValue, type MicroOperation } from "../../../history/index.js";
import { itemsIn, nameIn, untag, type Entry } from "./entry.js";

/**
 * The steps in an entry's value, or null if that is not a list of known steps. As in Elle, `[:r k]` is a read of nil.
 */
export function stepsOfEntry({ value }: Pick<Entry, "value">): readonly MicroOperation[] | null {
  const steps = itemsIn(value, "vector", "list")?.map((step): JsonValue => {
    const [first = null, ...rest] = itemsIn(step, "vector", "list") ?? [];
    const action = nameIn(first);
    const unanswered = action === "r" && rest.length === 1 ? [null] : [];
    return [action, ...rest.map(ednToJson), ...unanswered];
  });
  return steps?.every(isMicroOperation) === true ? steps : null;
}

/**
 * The steps of a call, or null unless it is a transaction. A call with a key is no transaction. The value `[]` may also
 * be what a client writes to a register, so it counts as an empty transaction only if the function is `txn`.
 */
export function stepsOfCall(call: Entry): readonly MicroOperation[] | null {
  const plain = call.value === null || (call.key !== null && call.key.kind !== "nil") ? null : untag(call.value);
  if ((plain?.kind !== "vector" && plain?.kind !== "list") || plain.items[0]?.kind === "number") return null;
  const steps = stepsOfEntry(call);
  return steps?.length === 0 && call.function !== "txn" ? null : steps;
}
