// The four session guarantees on one register, and sequential consistency of its gets and puts. The guarantees come
// from Terry and others ("Session Guarantees for Weakly Consistent Replicated Data", 1994). The definitions follow
// Viotti and Vukolić ("Consistency in Non-Transactional Distributed Storage Systems", 2016), as those of jepsen.io do.
//
// All writes have one order. Each read returns the latest write visible to it, or the initial value. No read sees a
// later write of its own session. The guarantees require:
//
//   read your writes     the writes that its session made before are visible to a read;
//   monotonic reads      what was visible to a read is visible to the later reads of its session;
//   monotonic writes     the writes of a session stand in the session's order;
//   writes follow reads  what was visible to a read stands before the later writes of its session.
//
// Fewer visible writes are always better, so each model only orders some pairs of writes. Models hold together iff
// their pairs form no cycle.
import type { WeakerModel } from "../common/consistency.js";
import { getOrCreate } from "../common/values.js";
import { cycleIn, peel, type Edge } from "./graph.js";
import { initialWrite } from "./sessions.js";

/** The source of a read whose value has several writes. Such a read orders nothing. */
export const uncertain = -2;

/** Reads and writes by row, in the order of each process. */
export interface Accesses {
  /** The row of the write whose value a row wrote or read. */
  readonly source: Int32Array;
  /** The row of the write whose value a cas has replaced, or a put that answers `{previous}`. Negative if not known. */
  readonly replaced?: Int32Array;
  readonly isWrite: (row: number) => boolean;
  readonly processOf: (row: number) => number | undefined;
}

/**
 * Takes linear time. `cycle` has the rows that no order of the writes explains, and is empty if there is an order.
 * `pairs` counts the rows that follow one which the model compares them with. `final.write`, which a final read
 * returned, must stand after all acknowledged writes. `by` has the models that the cycle needs.
 */
export function orderWrites(
  { source, replaced, isWrite, processOf }: Accesses,
  models: readonly WeakerModel[],
  final?: { readonly read: number; readonly write: number; readonly acknowledged: Int32Array },
) {
  const count = source.length;
  const sourceOf = (row: number): number => source[row] ?? uncertain;
  // The rows `earlier` and `later` show that the write `from` stands before the write `to`, by the model at `label`.
  const column = (): Int32Array => new Int32Array(count * (3 * models.length + 1));
  const from = column();
  const to = column();
  const earlier = column();
  const later = column();
  const labels = column();
  let size = 0;
  let pairs = 0;
  let label = 0;
  const add = (tail: number, head: number, one: number, other: number): void => {
    if (tail === initialWrite || tail === head) return;
    // Nothing stands before the initial value, so such an edge is a cycle.
    [from[size], to[size]] = [tail, head === initialWrite ? tail : head];
    [earlier[size], later[size], labels[size++]] = [one, other, label];
  };
  for (const model of models) {
    /** By process: its last row that orders later ones, and the writes that a read of its own write must see. */
    const sessions = new Map<number | undefined, { last: number; readonly own: number[] }>();
    const linksKinds = model === "read-your-writes" || model === "writes-follow-reads";
    const beginsWithWrite = model === "read-your-writes" || model === "monotonic-writes";
    for (let row = 0; row < count; row++) {
      const write = sourceOf(row);
      const orders = model === "sequential" || isWrite(row) === beginsWithWrite;
      if (write > row && processOf(write) === processOf(row)) add(write, initialWrite, row, write);
      const old =
        model === "sequential" || model === "writes-follow-reads" ? (replaced?.[row] ?? uncertain) : uncertain;
      if (old >= 0) add(old, row, old, row);
      if (write === uncertain || !(orders || linksKinds)) continue;
      const session = getOrCreate(sessions, processOf(row), () => ({ last: -1, own: [] }));
      const { last, own } = session;
      if (orders) session.last = row;
      if (linksKinds && orders) {
        // The node `count + row` stands for this row and those before it, which saves an edge for each pair.
        add(write, count + row, row, row);
        if (last !== -1) add(count + last, count + row, last, row);
        if (isWrite(row)) own.push(row);
      } else if (last !== -1) {
        pairs += 1;
        if (!linksKinds) add(sourceOf(last), write, last, row);
        else if (isWrite(row) || write < 0 || processOf(write) !== processOf(row)) add(count + last, write, last, row);
        else for (const one of own.splice(0, own.length, write)) add(one, write, one, row);
      }
    }
    label += 1;
  }
  final?.acknowledged.forEach((write) => add(write, final.write, write, final.read));
  const { isLeft } = peel(from.subarray(0, size), to.subarray(0, size));
  const edges = [] as (Edge & { at: number })[];
  for (let at = 0; at < size; at++) if (isLeft(at)) edges.push({ from: from[at] ?? 0, to: to[at] ?? 0, at });
  const ring = cycleIn(edges, initialWrite)?.map(({ at }) => at) ?? [];
  const joints = ring.map((at, place) => {
    const next = ring[(place + 1) % ring.length] ?? at;
    const end = later[at] ?? 0;
    const start = earlier[next] ?? 0;
    return { end, start, goesOn: labels[at] === labels[next] && processOf(end) === processOf(start) && end <= start };
  });
  // The ends of a stretch in one session are enough. If it is the whole cycle, it needs a step between them.
  const ends = joints.filter(({ goesOn }) => !goesOn);
  const inside = joints.find(({ goesOn }) => goesOn);
  const cycle = [...ends, ...(inside && ends.length === 1 ? [inside] : [])].flatMap(({ end, start }) => [end, start]);
  return { cycle, pairs, by: models.filter((_, one) => ring.some((at) => labels[at] === one)) };
}
