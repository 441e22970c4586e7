// A linearizable history satisfies every weaker model, and linearizability can be judged key by key. So this is the
// cheapest proof of a model that spans keys, and it works for histories of any size.
//
// One case needs care. With a coarse clock, a session's next call may have the time of its last return. Real time then
// leaves the order of the two open, but the session does not. So the linearizations of the keys count only if they fit
// together with the order of the sessions.
import { itemAt, sessionOf, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  linearizationOf,
  smallestFirst,
  withinBudget,
  type AnyModel,
  type Budget,
  type KeySequence,
} from "../../../checker/index.js";
import { sortTopologically } from "./graph.js";

/**
 * Whether the keys are shown to have a linearization that keeps the order of each session. False if they have none, or
 * if the budget ends first. `operations` are those of all `keys`, in order of call.
 */
export function isLinearizableInSessions(
  operations: ReadonlyList<Operation>,
  keys: readonly KeySequence[],
  { model, initial }: { readonly model: AnyModel; readonly initial: JsonValue },
  budget: Budget,
): boolean {
  const linearizations: (readonly number[])[] = [];
  for (const key of smallestFirst(keys)) {
    const linearization = withinBudget(() => linearizationOf(key, model, initial, budget.part({})));
    if (linearization === null) return false;
    linearizations.push(linearization);
  }
  return keepsSessions(operations, linearizations);
}

/** Whether the linearizations and the order of the sessions together have no cycle. */
function keepsSessions(operations: ReadonlyList<Operation>, linearizations: readonly (readonly number[])[]): boolean {
  const earlier: number[] = [];
  const later: number[] = [];
  const lastAcknowledged = new Map<number, number>();
  /** The positions of those operations whose `index` is not their position. */
  const movedPositions = new Map<number, number>();

  for (let position = 0; position < operations.length; position++) {
    const operation = itemAt(operations, position);
    if (operation.index !== position) movedPositions.set(operation.index, position);

    const previous = lastAcknowledged.get(sessionOf(operation));
    if (operation.outcome === "ok") lastAcknowledged.set(sessionOf(operation), position);
    if (previous === undefined) continue;
    earlier.push(previous);
    later.push(position);
  }

  for (const linearization of linearizations) {
    const positions = linearization.map((index) => movedPositions.get(index) ?? index);
    for (let rank = 1; rank < positions.length; rank++) {
      earlier.push(positions[rank - 1] ?? 0);
      later.push(positions[rank] ?? 0);
    }
  }

  const { isLeftOver } = sortTopologically(Int32Array.from(earlier), Int32Array.from(later));
  return !earlier.some((_, edge) => isLeftOver(edge));
}
