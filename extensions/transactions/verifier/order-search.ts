// Decides whether a few events have an order that meets some constraints, such as "a before b, or c before d".
// It works like a simple SAT solver. Each alternative of a constraint is an "option". First the search adds to the
// order every option that is the only one of its constraint that is still possible. Then it branches on the options of
// a constraint that is not met yet. So a plain cycle is found without any branching.

/** Says that one event precedes another. Any numbers can serve as events. */
export type Before = readonly [earlier: number, later: number];

export interface Constraint {
  /** At least one of the options must hold, so a constraint without options cannot be met. */
  readonly options: readonly Before[];
  /** If this is set, the constraint applies only once the options that were chosen imply this pair. */
  readonly when?: Before;
}

/** A transitive partial order. For each event, by its index ("row"), it has a bit set of the events that follow it. */
type Order = bigint[];

/**
 * Whether an order exists that meets all constraints. Returns null if the search has looked at more than `maxWork`
 * constraints and events without an answer.
 */
export function hasOrder(constraints: readonly Constraint[], maxWork: number): boolean | null {
  const events = [...new Set(constraints.flatMap(({ options, when = [] }) => [...options.flat(), ...when]))];
  const rows = new Map(events.map((event, row) => [event, row]));
  const bits = new Map(events.map((event, row) => [event, 1n << BigInt(row)]));
  const successorsOf = (order: Order, event: number): bigint => order[rows.get(event) ?? 0] ?? 0n;
  const bit = (event: number): bigint => bits.get(event) ?? 0n;
  const holds = (order: Order, [earlier, later]: Before): boolean => (successorsOf(order, earlier) & bit(later)) !== 0n;
  let work = 0;

  /** The order with one more pair, and with all pairs that follow from it. */
  const extended = (order: Order, [earlier, later]: Before): Order => {
    work += order.length;
    const from = bit(earlier);
    const added = bit(later) | successorsOf(order, later);
    return order.map((following, row) =>
      events[row] === earlier || (following & from) !== 0n ? following | added : following,
    );
  };

  /** Whether `order` can be extended so that it meets the `open` constraints. */
  const search = (order: Order, open: readonly Constraint[]): boolean | null => {
    // The possible options of the first constraint that has several, to branch on.
    let choice: readonly Before[] | undefined;
    // Add the forced pairs until the order no longer changes.
    for (let previousOrder: Order | undefined; previousOrder !== order;) {
      previousOrder = order;
      choice = undefined;
      const unmet: Constraint[] = [];
      for (const constraint of open) {
        if (++work > maxWork) return null;
        if (constraint.options.some((option) => holds(order, option))) continue;
        unmet.push(constraint);
        if (constraint.when !== undefined && !holds(order, constraint.when)) continue;

        const possible = constraint.options.filter(
          ([earlier, later]) => earlier !== later && !holds(order, [later, earlier]),
        );
        if (possible[0] === undefined) return false;
        if (possible.length === 1) order = extended(order, possible[0]);
        else choice ??= possible;
      }
      open = unmet;
    }

    if (choice === undefined) return true;
    for (const option of choice) {
      const found = search(extended(order, option), open);
      if (found !== false) return found;
    }
    return false;
  };

  return search(
    events.map(() => 0n),
    constraints,
  );
}
