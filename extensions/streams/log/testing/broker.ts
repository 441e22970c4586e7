// Correct logs for `simulate`. They share one counter, so their offsets have holes.
import type { ClientRequest } from "../../../../cluster/index.js";
import { countWhile } from "../../../../common/index.js";
import type { JsonValue } from "../../../../history/index.js";
import type { Pair } from "../operations.js";

export interface BrokerState {
  readonly logs: Map<JsonValue, Pair[]>;
  next: number;
}

export const emptyState = (): BrokerState => ({ logs: new Map(), next: 100 });

/** A test can damage the `state`. A poll returns at most `batch` messages. */
export const broker =
  (state = emptyState(), batch = 64) =>
  ({ function: name, key, input }: ClientRequest): JsonValue => {
    const log = state.logs.getOrInsert(key, []);
    if (name === "send") {
      log.push([state.next, input]);
      return state.next++;
    }
    const first = countWhile(log.length, (at) => (log[at]?.[0] ?? Infinity) < Number(input));
    return log.slice(first, first + batch);
  };
