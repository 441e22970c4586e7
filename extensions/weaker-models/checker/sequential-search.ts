// A depth-first search for a sequentially consistent order (Lamport, 1979) under any model. The acknowledged operations
// of each session form a queue, and the head of any queue may come next. An indeterminate write holds up nothing, so it
// has a queue of its own, which opens when the earlier operations of its session have been taken. A read is taken as
// soon as it is legal, because it changes nothing and so waiting gains nothing.
import { sessionOf, type Operation } from "../../../history/index.js";
import type { Budget, Model } from "../../../checker/index.js";

/** Returns an order as indices into `operations`, or null if there is none. Throws BudgetExhausted. */
export function searchSequential<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  budget: Budget,
): readonly number[] | null {
  const queues = queuesOf(model, operations);
  // The number of operations that the order must contain. Indeterminate ones may be left out.
  const required = operations.filter(({ outcome }) => outcome === "ok").length;
  const visited = new Set<string>();
  const stack: Point<State>[] = [{ heads: queues.map(() => 0), state: initial, answered: 0, last: null }];

  for (let point = stack.pop(); point !== undefined; point = stack.pop()) {
    budget.spend(1);
    if (point.answered === required) return orderOf(point);
    const key = `${point.heads.join()} ${model.identify(point.state)}`;
    if (visited.has(key)) continue;
    visited.add(key);

    const choices: { readonly point: Point<State>; readonly call: number }[] = [];
    for (const [queue, { positions, opensAfter }] of queues.entries()) {
      const position = positions[point.heads[queue] ?? 0] ?? -1;
      const operation = operations[position];
      if (operation === undefined) continue;
      if (opensAfter !== null && (point.heads[opensAfter.queue] ?? 0) < opensAfter.taken) continue;

      const after = model.step(point.state, operation);
      if (after === "illegal") continue;
      const heads = point.heads.with(queue, (point.heads[queue] ?? 0) + 1);
      const answered = point.answered + (operation.outcome === "ok" ? 1 : 0);
      const next: Point<State> = { heads, state: after.state, answered, last: { position, before: point } };
      if (model.isRead(operation)) {
        choices.length = 0;
        choices.push({ point: next, call: 0 });
        break;
      }
      choices.push({ point: next, call: operation.callNs });
    }

    // Try the earliest call first, because most histories are nearly in order. So that choice goes onto the stack last.
    choices.sort((one, other) => other.call - one.call);
    for (const choice of choices) stack.push(choice.point);
  }
  return null;
}

/** A node of the search tree. */
interface Point<State> {
  /** For each queue, how many of its operations were taken. */
  readonly heads: readonly number[];
  readonly state: State;
  /** How many operations with the outcome `ok` were taken. The order is complete when it has all of them. */
  readonly answered: number;
  /** The position of the operation that was taken last, and the node before it. Null at the root. */
  readonly last: { readonly position: number; readonly before: Point<State> } | null;
}

function orderOf(point: Point<unknown>): readonly number[] {
  const order: number[] = [];
  for (let step = point.last; step !== null; step = step.before.last) order.push(step.position);
  return order.reverse();
}

/** Operations that must be taken in this order. */
interface Queue {
  readonly positions: number[];
  /** For an indeterminate write: the index of its session's queue, and how much of that queue must be taken first. */
  readonly opensAfter: { readonly queue: number; readonly taken: number } | null;
}

/** Puts the positions of the operations into queues. Leaves out failed operations and indeterminate reads. */
function queuesOf<State>(model: Model<State>, operations: readonly Operation[]): readonly Queue[] {
  // The sort is stable, so simultaneous calls keep their order.
  const inOrder = [...operations.entries()].sort(([, one], [, other]) => one.callNs - other.callNs);
  const queues: Queue[] = [];
  const queueBySession = new Map<number, number>();
  const addQueue = (): number => queues.push({ positions: [], opensAfter: null }) - 1;

  for (const [position, operation] of inOrder) {
    if (operation.outcome === "fail" || (operation.outcome === "info" && model.isRead(operation))) continue;

    const queue = queueBySession.getOrInsertComputed(sessionOf(operation), addQueue);
    const acknowledged = queues[queue]?.positions ?? [];
    if (operation.outcome === "ok") acknowledged.push(position);
    else queues.push({ positions: [position], opensAfter: { queue, taken: acknowledged.length } });
  }
  return queues;
}
