// Lays out the operations of the timeline. A lane holds the operations of one thread, one key or one node. Operations
// that overlap in time need separate rows, so each goes into the first row of its lane that is free at its call:
//
//   key "a"   ████   ██████  ███     row 0
//               ██████   ████        row 1
//   key "b"   ███  █████  ██         row 2
//
// Each row has prefix sums over its operations. One pixel may cover thousands of operations. To draw it, a search finds
// the first and the last of them, and the difference of two sums gives their total duration or their failures.
//
// The word "row" has a second meaning in the viewer: a variable `row` that is a number is the index of an operation.
import { countWhile } from "../../../../common/count-while.js";
import { isOnKey, outcomeFail, outcomeInfo, outcomeOpen, type Operations } from "../../../encoding/columns.js";
import { byName } from "../../../order.js";
import type { LaneKind, View } from "../view.js";
import { asInFile } from "../format.js";

export interface Row {
  /** The indices of the row's operations, in order of call. */
  readonly operations: Int32Array;
  /** Entry n is the total duration of the row's first n operations. */
  readonly busyNs: Float64Array;
  /** Entry n is the number of failures among the first n operations. */
  readonly fails: Uint32Array;
  /** Entry n is the number of indeterminate outcomes among the first n operations. */
  readonly infos: Uint32Array;
  readonly top: number;
  readonly height: number;
}

export interface Lane {
  readonly label: string;
  /** Replaces the label in a narrow window. */
  readonly shortLabel?: string;
  /** The muted text beside the label: a thread's node, or the number of operations of a key or a node. */
  readonly detail: string;
  /** The index of the node to which all of the lane's operations went, or -1 if there is no single one. */
  readonly node: number;
  readonly top: number;
  readonly height: number;
}

export interface Layout {
  readonly lanes: readonly Lane[];
  readonly height: number;
  /** For each operation, the index of its row in `rows`, or -1 if the filter hides it. */
  readonly rowOf: Int32Array;
  readonly rows: readonly Row[];
}

/** A lane gets at most this many rows. Further overlapping operations are drawn on top of each other in the last. */
const maxRowsPerLane = 48;

/** When the bar of an operation ends: at the operation's end, or at `endNs`, the end of the run, if it never ended. */
export function occupiedUntil(operations: Operations, row: number, endNs: number): number {
  const end = operations.endNs[row] ?? Number.NaN;
  return Number.isNaN(end) ? endNs : end;
}

/** Counts the operations that were called before `ns`: all of them, or only those in the sorted list `among`. */
export function calledBefore({ count, callNs }: Operations, ns: number, among?: Int32Array): number {
  return countWhile(among?.length ?? count, (index) => (callNs[among?.[index] ?? index] ?? 0) < ns);
}

/** The first `max` operations called in view that pass the key filter. */
export function operationsInView(
  operations: Operations,
  { fromNs, toNs, key }: Pick<View, "fromNs" | "toNs" | "key">,
  max = Number.POSITIVE_INFINITY,
): readonly number[] {
  const found: number[] = [];
  for (let row = 0; row < operations.count && found.length < max; row++) {
    const callNs = operations.callNs[row] ?? 0;
    if (callNs >= fromNs && callNs <= toNs && isOnKey(operations, row, key)) found.push(row);
  }
  return found;
}

/** A row while operations are still being assigned to it. */
class RowBuilder {
  readonly operations: number[] = [];
  freeFromNs = Number.NEGATIVE_INFINITY;
}

/** A key's JSON text without the quotes of a string. */
export function plainKey(text: string): string {
  return text.startsWith('"') ? (JSON.parse(text) as string) : asInFile(text);
}

function laneLabel(operations: Operations, kind: LaneKind, lane: number): string {
  if (kind === "process") return `thread ${lane}`;
  return kind === "key" ? plainKey(operations.keys[lane] ?? "") : (operations.nodes[lane] ?? "no node");
}

/** The column that says to which lane each operation belongs. */
function laneColumn(operations: Operations, kind: LaneKind): Int32Array {
  if (kind === "process") return operations.thread;
  return kind === "key" ? operations.key : operations.node;
}

/** The lanes that have operations, sorted by name. The lane -1, "no node", comes first. */
function sortedLanes(operations: Operations, kind: LaneKind): readonly number[] {
  const name = (lane: number): string => (lane === -1 ? "" : laneLabel(operations, kind, lane));
  return [...new Set(laneColumn(operations, kind))].sort((a, b) => byName(name(a), name(b)));
}

/** The height of a row, and the padding of a lane, in pixels. The more lanes there are, the thinner their rows. */
function heights(kind: LaneKind, lanes: number): { readonly row: number; readonly pad: number } {
  if (kind !== "process") return { row: lanes <= 40 ? 11 : 8, pad: 7 };
  if (lanes <= 20) return { row: 22, pad: 0 };
  return { row: lanes <= 40 ? 16 : 11, pad: 0 };
}

function prefixSums(
  operations: Operations,
  members: Int32Array,
  endNs: number,
): Pick<Row, "busyNs" | "fails" | "infos"> {
  const busyNs = new Float64Array(members.length + 1);
  const fails = new Uint32Array(members.length + 1);
  const infos = new Uint32Array(members.length + 1);
  for (let index = 0; index < members.length; index++) {
    const operation = members[index] ?? 0;
    const outcome = operations.outcome[operation] ?? 0;
    const spent = occupiedUntil(operations, operation, endNs) - (operations.callNs[operation] ?? 0);
    busyNs[index + 1] = (busyNs[index] ?? 0) + spent;
    fails[index + 1] = (fails[index] ?? 0) + (outcome === outcomeFail ? 1 : 0);
    infos[index + 1] = (infos[index] ?? 0) + (outcome === outcomeInfo || outcome === outcomeOpen ? 1 : 0);
  }
  return { busyNs, fails, infos };
}

function detailOf(operations: Operations, kind: LaneKind, builders: readonly RowBuilder[], node: number): string {
  if (kind === "process") return operations.nodes[node] ?? "";
  return String(builders.reduce((sum, row) => sum + row.operations.length, 0));
}

/** The index of the node to which all operations of a lane went, or -1 if there is no single one. */
function nodeOf(operations: Operations, builders: readonly RowBuilder[]): number {
  const first = builders[0]?.operations[0];
  if (first === undefined) return -1;
  const node = operations.node[first] ?? -1;
  for (const row of builders)
    for (const operation of row.operations) if (operations.node[operation] !== node) return -1;
  return node;
}

/** Lays out all operations, or only those on `key` unless that is null. `endNs` is the end of the run. */
export function layOut(operations: Operations, kind: LaneKind, key: number | null, endNs: number): Layout {
  const laneOf = laneColumn(operations, kind);
  const order = sortedLanes(operations, kind);

  // Put each operation into the first free row of its lane.
  const builders = new Map<number, RowBuilder[]>(order.map((lane) => [lane, []]));
  for (let operation = 0; operation < operations.count; operation++) {
    if (!isOnKey(operations, operation, key)) continue;
    const laneRows = builders.get(laneOf[operation] ?? 0);
    if (laneRows === undefined) continue;

    const callNs = operations.callNs[operation] ?? 0;
    const freeIndex = laneRows.findIndex(({ freeFromNs }) => freeFromNs <= callNs);
    const index = freeIndex === -1 ? Math.min(laneRows.length, maxRowsPerLane - 1) : freeIndex;
    const row = laneRows[index] ?? new RowBuilder();
    laneRows[index] = row;
    row.operations.push(operation);
    row.freeFromNs = Math.max(row.freeFromNs, occupiedUntil(operations, operation, endNs));
  }

  // Stack the lanes and their rows from top to bottom.
  // `shown` leaves out the lanes that the filter on the key has emptied.
  const shown = order.filter((lane) => (builders.get(lane)?.length ?? 0) > 0);
  const { row: height, pad } = heights(kind, shown.length);
  const rowOf = new Int32Array(operations.count).fill(-1);
  const rows: Row[] = [];
  const lanes: Lane[] = [];
  let top = 0;
  for (const lane of shown) {
    const laneRows = builders.get(lane) ?? [];
    const node = nodeOf(operations, laneRows);
    const laneTop = top;
    top += pad / 2;
    for (const builder of laneRows) {
      const members = Int32Array.from(builder.operations);
      for (const operation of members) rowOf[operation] = rows.length;
      rows.push({ operations: members, ...prefixSums(operations, members, endNs), top, height });
      top += height;
    }
    top += pad / 2;

    lanes.push({
      label: laneLabel(operations, kind, lane),
      ...(kind === "process" ? { shortLabel: `t${lane}` } : {}),
      detail: detailOf(operations, kind, laneRows, node),
      node,
      top: laneTop,
      height: top - laneTop,
    });
  }
  return { lanes, height: top, rowOf, rows };
}

/** The operation of a row nearest to a moment, within a tolerance, or null when none is that near. */
export function operationAt(
  operations: Operations,
  row: Row,
  ns: number,
  toleranceNs: number,
  endNs: number,
): number | null {
  // `after` is the position of the row's first operation that was not called before `ns`. The nearest operation is
  // either that one or the one before it.
  const after = calledBefore(operations, ns, row.operations);
  let best: number | null = null;
  let bestDistance = toleranceNs;

  for (const index of [after - 1, after]) {
    const operation = row.operations[index];
    if (operation === undefined) continue;
    const from = operations.callNs[operation] ?? 0;
    const to = occupiedUntil(operations, operation, endNs);
    const distance = Math.max(0, from - ns, ns - to);
    if (distance <= bestDistance) {
      best = operation;
      bestDistance = distance;
    }
  }
  return best;
}
