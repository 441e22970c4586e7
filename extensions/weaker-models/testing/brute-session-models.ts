// The oracle for the four session guarantees and for causal consistency of gets and puts. It follows the definitions of
// ../README.md, and tries every order of each key's writes. It builds no graph, shares no code with the engine or the
// verifier, and is only for a handful of operations.
import type { GuaranteeName } from "../../../checker/common/isolation.js";

/** A read or a write that has happened. Writes that no other transaction may see are left out. */
export interface Access {
  readonly session: number;
  /** The number of its transaction or operation, in the order of the calls. */
  readonly transaction: number;
  readonly key: number;
  readonly isWrite: boolean;
  readonly callNs: number;
  /** Infinity for an indeterminate operation, which precedes nothing in its session. */
  readonly returnNs: number;
  /** For a read: the writes that it returned, of which a register has at most one. Null for a dirty read. */
  readonly shows: readonly Access[] | null;
}

export interface Execution {
  /** The accesses of a session are in their order. */
  readonly accesses: readonly Access[];
  readonly isList: boolean;
  readonly hasClock: boolean;
  /** Whether a list, version numbers or a final read show that the first of two writes of a key is the older one. */
  readonly isShownOlder: (write: Access, otherWrite: Access) => boolean;
}

type Model = GuaranteeName | "causal";
type Order = readonly Access[];

function permutations(items: Order): readonly Order[] {
  if (items.length === 0) return [[]];
  return items.flatMap((first) => permutations(items.filter((item) => item !== first)).map((rest) => [first, ...rest]));
}

export function satisfiesSessionModel(execution: Execution, model: Model): boolean {
  const { accesses, isList, hasClock, isShownOlder } = execution;
  const writes = accesses.filter(({ isWrite }) => isWrite);
  const reads = accesses.filter(({ isWrite, shows }) => !isWrite && shows !== null);

  const isBefore = (earlier: Access, later: Access): boolean => {
    if (earlier.session !== later.session || accesses.indexOf(earlier) >= accesses.indexOf(later)) return false;
    return earlier.transaction === later.transaction ? !earlier.isWrite : earlier.returnNs !== Infinity;
  };
  const writtenBefore = (access: Access): Order => writes.filter((write) => isBefore(write, access));
  const readBefore = (access: Access): Order =>
    reads.filter((read) => isBefore(read, access)).flatMap(({ shows }) => shows ?? []);

  const followsWrites = model === "causal" || model === "monotonic-writes" || model === "read-your-writes";
  const followsReads = model === "causal" || model === "writes-follow-reads";
  const dependenciesOf = (start: Order): Order => {
    const direct = (write: Access) => [
      ...(followsWrites ? writtenBefore(write) : []),
      ...(followsReads ? readBefore(write) : []),
    ];
    const all = new Set(start.flatMap(direct));
    for (const write of all) for (const dependency of direct(write)) all.add(dependency);
    return [...all];
  };
  const mustSee = (read: Access): Order => {
    const own = [...writtenBefore(read), ...readBefore(read)];
    const required = {
      "read-your-writes": () => writtenBefore(read),
      "monotonic-reads": () => readBefore(read),
      "monotonic-writes": () => dependenciesOf(readBefore(read)),
      "writes-follow-reads": () => dependenciesOf(readBefore(read)),
      causal: () => [...own, ...dependenciesOf(own)],
    };
    return required[model]().filter(({ key }) => key === read.key);
  };

  // No read returns a later write of its own session, and no write depends on itself.
  if (reads.some((read) => read.shows?.some((write) => isBefore(read, write)))) return false;
  if (writes.some((write) => dependenciesOf([write]).includes(write))) return false;
  const isReordered = (write: Access): boolean =>
    dependenciesOf([write]).some((dependency) => dependency.key === write.key && isShownOlder(write, dependency));
  if (model !== "read-your-writes" && writes.some(isReordered)) return false;

  /** Whether a read may have seen a write, if the writes of the key have this order. */
  const sees = (order: Order, { shows }: Access, write: Access): boolean => {
    if (shows === null || shows.includes(write)) return true;
    const [source] = shows;
    if (isList || source === undefined || isShownOlder(source, write)) return false;
    return order.indexOf(source) > order.indexOf(write);
  };

  return [...new Set(reads.map(({ key }) => key))].every((key) => {
    const writesOfKey = writes.filter((write) => write.key === key);
    const dependencies = new Map(writesOfKey.map((write) => [write, dependenciesOf([write])]));
    const keepsDependencies = (order: Order): boolean =>
      order.every((write, index) => order.slice(index + 1).every((later) => !dependencies.get(write)?.includes(later)));
    const orders = isList ? [[]] : permutations(writesOfKey).filter(keepsDependencies);
    const readsOfKey = reads.filter((read) => read.key === key);

    // Without monotonic reads, a session may change its mind about the order from one read to the next.
    if (model === "monotonic-writes" || model === "writes-follow-reads") {
      const hasChanceToSee = (earlier: Access, write: Access): boolean =>
        !hasClock || earlier.returnNs >= write.callNs || earlier.shows?.includes(write) === true;
      return readsOfKey.every((read) => {
        const upToRead = accesses.filter((other) => !other.isWrite && other.key === key && isBefore(other, read));
        return mustSee(read).every((write) =>
          [read, ...upToRead.filter((earlier) => hasChanceToSee(earlier, write))].some((candidate) =>
            orders.some((order) => sees(order, candidate, write)),
          ),
        );
      });
    }

    return [...new Set(readsOfKey.map(({ session }) => session))].every((session) => {
      const demands = readsOfKey
        .filter((read) => read.session === session)
        .flatMap((read) => mustSee(read).map((write) => ({ read, write })));
      return orders.some((order) => demands.every(({ read, write }) => sees(order, read, write)));
    });
  });
}
