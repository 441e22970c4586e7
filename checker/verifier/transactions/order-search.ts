// Searches all orders of a few events for one that meets some constraints. It first takes what a constraint
// forces, and then tries each option of an open constraint. So a plain cycle needs no search.

/** Events are any numbers. */
export type Before = readonly [earlier: number, later: number];

export interface Constraint {
  /** One of these must hold. If there is none, the constraint cannot be met. */
  readonly options: readonly Before[];
  /** The constraint applies only if the chosen options imply this. */
  readonly when?: Before;
}

/** By event: a bit for each event that follows it. */
type Order = bigint[];

/** Returns null if the search takes more than `maxWork` looks at a constraint or an event. */
export function hasOrder(constraints: readonly Constraint[], maxWork: number): boolean | null {
  const events = [...new Set(constraints.flatMap(({ options, when = [] }) => [...options.flat(), ...when]))];
  const rows = new Map(events.map((event, row) => [event, row]));
  const bits = new Map(events.map((event, row) => [event, 1n << BigInt(row)]));
  const after = (order: Order, event: number): bigint => order[rows.get(event) ?? 0] ?? 0n;
  const bit = (event: number): bigint => bits.get(event) ?? 0n;
  const holds = (order: Order, [earlier, later]: Before): boolean => (after(order, earlier) & bit(later)) !== 0n;
  let work = 0;

  const extended = (order: Order, [earlier, later]: Before): Order => {
    work += order.length;
    const from = bit(earlier);
    const added = bit(later) | after(order, later);
    return order.map((following, row) =>
      events[row] === earlier || (following & from) !== 0n ? following | added : following,
    );
  };

  const search = (order: Order, open: readonly Constraint[]): boolean | null => {
    let choice: readonly Before[] | undefined;
    for (let before: Order | undefined; before !== order;) {
      before = order;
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
