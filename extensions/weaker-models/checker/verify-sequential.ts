// Checks the answers about one order of the operations of all keys: sequential consistency (Lamport, 1979), and ordered
// sequential consistency (Lev-Ari, Bortnikov, Keidar and Shraer, 2017). It works on the operations as the clients
// recorded them, so it also notices a mistake in their translation into transactions.
//
// Operations are named by their position in order of call.
import { itemAt, sessionOf, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { part, registerSpecification, text } from "../../../checker/index.js";

/** The operations of all keys in order of call, and the value of each key before them. */
interface Registers {
  readonly operations: ReadonlyList<Operation>;
  readonly initial: JsonValue;
}

interface Rules {
  /** Whether an operation that ended before a write began must precede that write. */
  readonly writesFollowRealTime: boolean;
  /** The positions of the reads that must follow the acknowledged writes of their key. */
  readonly finalRows: readonly number[];
}

const { step: stepRegister } = registerSpecification(null);

/** The value of a key after an operation, or undefined if the answer is illegal. */
function step(value: JsonValue, operation: Operation): JsonValue | undefined {
  if (operation.function !== "delete") return stepRegister(value, operation);

  const status = operation.outcome === "ok" ? part(operation.output, "status") : undefined;
  if (status !== undefined && (status === "not-found") !== (value === null)) return undefined;
  return stepRegister(value, { ...operation, function: "put" });
}

/** The value that an operation writes if it happens. Undefined for a read, and for a refused cas or delete. */
function writtenBy({ function: name, input, output, outcome }: Operation): JsonValue | undefined {
  if (name === "get" || outcome === "fail") return undefined;

  const status = name !== "put" && outcome === "ok" ? part(output, "status") : undefined;
  if (status === "mismatch" || status === "not-found") return undefined;
  return name === "cas" ? part(input, "new") : input;
}

/** Says what is wrong with a claimed order, or returns null if it is right. */
export function verifySequentialOrder(
  { operations, initial }: Registers,
  rules: Rules,
  order: Int32Array,
): string | null {
  const ranks = new Int32Array(operations.length).fill(-1);
  const finalReads = new Set(rules.finalRows);
  const values = new Map<string, JsonValue>();
  const keysAfterFinalRead = new Set<string>();
  let latestWriteCallNs = -Infinity;

  for (const [rank, position] of order.entries()) {
    const operation = itemAt(operations, position);
    const named = (problem: string): string => `operation ${operation.index} ${problem}`;
    if (ranks[position] !== -1 || operation.outcome === "fail") return named("failed, or stands in it twice");
    ranks[position] = rank;

    const key = text(operation.key);
    const after = step(values.has(key) ? (values.get(key) ?? null) : initial, operation);
    if (after === undefined) return named("has a wrong answer");
    values.set(key, after);

    const isWrite = writtenBy(operation) !== undefined;
    if ((operation.returnNs ?? Infinity) < latestWriteCallNs) return named("follows a write that began after its end");
    if (isWrite && rules.writesFollowRealTime) latestWriteCallNs = Math.max(latestWriteCallNs, operation.callNs);

    if (isWrite && operation.outcome === "ok" && keysAfterFinalRead.has(key)) return named("follows the final read");
    if (finalReads.has(position)) keysAfterFinalRead.add(key);
  }
  return problemOfSessions(operations, ranks);
}

/** Checks that each acknowledged operation has a rank, and precedes the later operations of its session. */
function problemOfSessions(operations: ReadonlyList<Operation>, ranks: Int32Array): string | null {
  const lastAcknowledgedRank = new Map<number, number>();
  for (const [position, rank] of ranks.entries()) {
    const operation = itemAt(operations, position);
    if (rank === -1 && operation.outcome === "ok") return `operation ${operation.index} is missing`;
    if (rank === -1) continue;

    if (rank < (lastAcknowledgedRank.get(sessionOf(operation)) ?? -1))
      return `operation ${operation.index} precedes an earlier one of its session`;
    if (operation.outcome === "ok") lastAcknowledgedRank.set(sessionOf(operation), rank);
  }
  return null;
}

/** A core with more operations than this is not checked. The search keeps a set of them in the bits of one integer. */
const maxCoreSize = 30;
/** The search gives up after it has visited this many states. */
const maxStates = 200_000;

/**
 * Checks that a few operations, the `core`, prove that the history has no order. It tries all orders of the core. The
 * writes outside of the core may take effect at any time and any number of times, so leaving them out proves nothing.
 */
export function verifyNoSequentialOrder(
  { operations, initial }: Registers,
  rules: Rules,
  core: readonly number[],
): "confirmed" | "refuted" | "not checked" {
  if (core.length > maxCoreSize) return "not checked";

  const keys = [...new Set(core.map((position) => text(itemAt(operations, position).key)))];
  const otherValues = valuesWrittenOutside(operations, core, keys);
  const members = core.map((position) => {
    const operation = itemAt(operations, position);
    const key = keys.indexOf(text(operation.key));
    // One outside value that explains the answer is enough for a write, because the write replaces it. A read that only
    // excludes a value leaves the outside value in place, but a later operation may just as well get it anew.
    const outsideValue = otherValues[key]?.find((value) => step(value, operation) !== undefined);
    return {
      operation,
      key,
      outsideValue,
      predecessors: bitsOf(core, (other) => mustPrecede(operations, rules, other, position)),
    };
  });
  const acknowledged = bitsOf(core, (position) => itemAt(operations, position).outcome === "ok");

  const visited = new Set<string>();
  const hasOrder = (placed: number, values: readonly JsonValue[]): boolean => {
    if ((placed & acknowledged) === acknowledged) return true;
    const state = `${placed} ${text(values)}`;
    if (visited.has(state) || visited.size >= maxStates) return false;
    visited.add(state);

    return members.some(({ operation, key, outsideValue, predecessors }, member) => {
      if ((placed & (1 << member)) !== 0 || (placed & predecessors) !== predecessors) return false;
      return [values[key], outsideValue].some((before) => {
        const after = before === undefined ? undefined : step(before, operation);
        return after !== undefined && hasOrder(placed | (1 << member), values.with(key, after));
      });
    });
  };

  if (
    hasOrder(
      0,
      keys.map(() => initial),
    )
  )
    return "refuted";
  return visited.size >= maxStates ? "not checked" : "confirmed";
}

/** For each of these keys, the values that the operations outside of the core may have written. */
function valuesWrittenOutside(operations: ReadonlyList<Operation>, core: readonly number[], keys: readonly string[]) {
  const values = keys.map((): JsonValue[] => []);
  for (let position = 0; position < operations.length; position++) {
    const operation = itemAt(operations, position);
    const written = writtenBy(operation);
    if (written !== undefined && !core.includes(position)) values[keys.indexOf(text(operation.key))]?.push(written);
  }
  return values;
}

function mustPrecede(operations: ReadonlyList<Operation>, rules: Rules, first: number, second: number): boolean {
  const earlier = itemAt(operations, first);
  const later = itemAt(operations, second);
  if (earlier.outcome !== "ok") return false;
  if (first < second && sessionOf(earlier) === sessionOf(later)) return true;

  const endedBefore = (earlier.returnNs ?? Infinity) < later.callNs;
  if (rules.writesFollowRealTime && endedBefore && writtenBy(later) !== undefined) return true;
  return rules.finalRows.includes(second) && writtenBy(earlier) !== undefined && text(earlier.key) === text(later.key);
}

/** The members of the core that pass a test, as a set of bits. */
function bitsOf(core: readonly number[], holds: (position: number) => boolean): number {
  return core.reduce((bits, position, member) => (holds(position) ? bits | (1 << member) : bits), 0);
}
