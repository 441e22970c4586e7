// Random histories of two to four keys, and an oracle for the models that put all their operations into one order. The
// oracle is written from the definitions in docs/models.md and tries every order. It shares no code with the checker.
import type { Random } from "../../../common/index.js";
import type { HistoryEvent, JsonValue, Operation } from "../../../history/index.js";

export const modelsOfOneOrder = ["ordered-sequential", "sequential", "sequential-per-key"] as const;
export type ModelOfOneOrder = (typeof modelsOfOneOrder)[number];

export interface DrawnHistory {
  /** In order of call. They are valid operations of the model `kv`. */
  readonly operations: readonly Operation[];
  /** Only says which calls are final reads. */
  readonly events: readonly HistoryEvent[];
  readonly initial: JsonValue;
}

/** The final reads begin at this time, long after all other operations. */
export const finalNs = 100;

type Fields = { readonly [name: string]: JsonValue };
const fieldsOf = (value: JsonValue): Fields => (typeof value === "object" && value !== null ? (value as Fields) : {});
const sessionIn = (operation: Operation): number => operation.session ?? operation.process;

/** The key's value after an operation, or undefined if its answer is impossible. All values are numbers or null. */
function valueAfter(before: JsonValue, { function: name, input, output }: Operation): JsonValue | undefined {
  if (name === "get") return output === before ? before : undefined;

  const { previous = before, observed = before, status } = fieldsOf(output);
  if (previous !== before || observed !== before) return undefined;
  if (status === "not-found") return before === null ? null : undefined;
  if (name === "put") return input;
  if (name === "delete") return status === "ok" && before === null ? undefined : null;

  const { expected, new: replacement } = fieldsOf(input);
  if (status === "mismatch") return expected === before ? undefined : before;
  return expected === before ? replacement : undefined;
}

function isWrite({ function: name, output }: Operation): boolean {
  const { status = "ok" } = fieldsOf(output);
  return name !== "get" && status === "ok";
}

/** Whether the model holds, by its definition. */
export function holdsByDefinition(
  operations: readonly Operation[],
  initial: JsonValue,
  model: ModelOfOneOrder,
): boolean {
  if (model === "sequential-per-key") {
    const onKeyOf = ({ key }: Operation) => operations.filter((other) => other.key === key);
    return operations.every((operation) => holdsByDefinition(onKeyOf(operation), initial, "sequential"));
  }

  const mustPrecede = (earlier: Operation, later: Operation): boolean => {
    if (earlier.returnNs === null) return false;
    if (sessionIn(earlier) === sessionIn(later) && earlier.index < later.index) return true;
    if (later.callNs >= finalNs && earlier.key === later.key && isWrite(earlier)) return true;
    return model === "ordered-sequential" && isWrite(later) && earlier.returnNs < later.callNs;
  };

  const deadEnds = new Set<string>();
  const hasOrder = (waiting: readonly Operation[], values: Fields): boolean => {
    if (waiting.every(({ outcome }) => outcome === "info")) return true;
    const state = JSON.stringify([waiting.map(({ index }) => index), values]);
    if (deadEnds.has(state)) return false;
    deadEnds.add(state);

    return waiting.some((next) => {
      const key = next.key as string;
      const after = valueAfter(values[key] ?? null, next);
      if (after === undefined || waiting.some((other) => mustPrecede(other, next))) return false;
      return hasOrder(
        waiting.filter((other) => other !== next),
        { ...values, [key]: after },
      );
    });
  };

  const mayHaveHappened = operations.filter((one) => one.outcome === "ok" || (one.outcome === "info" && isWrite(one)));
  return hasOrder(mayHaveHappened, Object.fromEntries(operations.map(({ key }) => [key as string, initial])));
}

/**
 * Draws a history of two to four sessions, which mostly go on after a time-out. The answers come from replicas that
 * apply the writes of each key in one order but lag behind, so that many histories are nearly correct.
 */
export function drawHistory(random: Random): DrawnHistory {
  const keys = ["w", "x", "y", "z"].slice(0, random.integer(2, 4));
  const isUnique = random.chance(0.7);
  const hasMoreFunctions = random.chance(0.35);
  const initial = !isUnique && random.chance(0.3) ? 1 : null;
  const calls = drawCalls(random, keys, hasMoreFunctions);
  if (random.chance(0.4))
    for (const [rank, key] of keys.entries())
      calls.push({ ...blank, process: 99, key, callNs: finalNs + 2 * rank, returnNs: finalNs + 2 * rank + 1 });

  let written = 1;
  const newValue = (): number => (isUnique ? ++written : random.integer(1, 3));
  const staleChance = random.pick([0.3, 0.6, 0.9]);
  /** By key: its values so far. */
  const versions = new Map(keys.map((key): [JsonValue, JsonValue[]] => [key, [initial]]));
  /** By session and key: the position of the newest version that the session knows. */
  const known = new Map<string, number>();

  const operations = calls.map((call, index): Operation => {
    const values = versions.get(call.key) ?? [];
    const view = `${sessionIn(call)} ${call.key as string}`;
    const oldest = random.chance(0.04) ? 0 : (known.get(view) ?? 0);
    const isStale = random.chance(call.function === "get" && call.callNs < finalNs ? staleChance : 0.15);
    const position = isStale ? random.pick([oldest, random.integer(oldest, values.length - 1)]) : values.length - 1;
    const { input, output } = requestAndAnswer(
      random,
      call.function,
      values[position] ?? null,
      newValue,
      hasMoreFunctions,
    );

    const answered = { ...call, index, callEvent: index, input, output };
    const takesEffect = call.outcome === "ok" || (call.outcome === "info" && random.chance(0.7));
    const writes = takesEffect && isWrite(answered);
    if (writes) values.push(call.function === "cas" ? (fieldsOf(input)["new"] ?? null) : input);
    if (call.outcome === "ok") known.set(view, writes ? values.length - 1 : position);
    return call.outcome === "ok" ? answered : { ...answered, output: null };
  });

  const events = operations.map(({ callNs }) => ({ type: "invoke", phase: callNs >= finalNs ? "final-read" : "load" }));
  return { operations, events: events as HistoryEvent[], initial };
}

const blank: Operation = {
  index: 0,
  process: 0,
  function: "get",
  key: null,
  input: null,
  output: null,
  outcome: "ok",
  error: null,
  callNs: 0,
  returnNs: 0,
  node: null,
  callEvent: 0,
  returnEvent: null,
};

/** The operations without their values, in order of call. A call may have the time of its session's last return. */
function drawCalls(random: Random, keys: readonly string[], hasMoreFunctions: boolean): Operation[] {
  const functions = hasMoreFunctions ? ["get", "get", "get", "put", "put", "cas", "cas", "delete"] : ["get", "put"];
  const calls: Operation[] = [];

  for (let session = random.integer(2, 4) - 1; session >= 0; session--) {
    let process = session;
    let callNs = random.integer(0, 4);
    for (let left = random.integer(2, 5); left > 0; left--) {
      const endNs = callNs + random.integer(0, 3);
      const timesOut = random.chance(0.12);
      const ending = timesOut ? { outcome: "info" as const, returnNs: null } : { returnNs: endNs };
      const failure = !timesOut && random.chance(0.04) && { outcome: "fail" as const };
      calls.push({
        ...blank,
        process,
        session,
        function: random.pick(functions),
        key: random.pick(keys),
        callNs,
        ...ending,
        ...failure,
      });

      if (timesOut) process += 10;
      callNs = endNs + random.integer(0, 2);
    }
  }
  return calls.sort((one, other) => one.callNs - other.callNs);
}

/** An operation of this function on a replica that holds `seen`. With `mayReport`, a write may say what it saw. */
function requestAndAnswer(
  random: Random,
  name: string,
  seen: JsonValue,
  newValue: () => number,
  mayReport: boolean,
): Pick<Operation, "input" | "output"> {
  const reports = mayReport && random.chance(0.4);
  if (name === "get") return { input: null, output: seen };
  if (name === "put") return { input: newValue(), output: reports ? { previous: seen } : null };
  if (name === "delete") {
    const status = seen === null ? "not-found" : "ok";
    return { input: null, output: reports ? { previous: seen } : random.pick([null, { status }]) };
  }

  const expected = random.chance(0.7) ? seen : random.integer(1, 4);
  const refusal = { status: "mismatch", ...(reports && { observed: seen }) };
  return { input: { expected, new: newValue() }, output: expected === seen ? { status: "ok" } : refusal };
}
