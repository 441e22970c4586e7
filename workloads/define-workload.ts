// Workloads that users define. A user chooses the next operation; Minos provides arrivals, keys,
// pinned threads and final reads.
import { createRandom, type Random } from "../common/index.js";
import { type JsonValue, type Operation } from "../history/index.js";
import { assertChecker, judgesRegisters, linearizable, type Checker } from "../checker/index.js";
import type { NodeName, Signature } from "../cluster/index.js";
import { generatedWorkload, nextStep, withoutStaleReads, type Beginning } from "./generated-workload.js";
import type { Generator, GeneratorUpdate } from "./generator.js";
import { arrivalsOf, burstOption, pickerOf, shapeOptions } from "./load-shape.js";
import { limitsOfTransactions } from "./transactions.js";
import type { MissedBugs, Workload } from "./workload.js";

/** What a client may look at when it chooses its next operation. */
export interface Choice {
  /** Seeded. A workload must not use any other source of randomness. */
  readonly random: Random;
  /** The suggested key: first each key once, then by the plan's key distribution. A burst shares one. */
  readonly key: string;
  /** Earlier operations on `key`. Write when it is 0: an unwritten key shows nothing. */
  readonly asked: number;
  readonly keys: readonly string[];
  readonly thread: number;
  /** The node that the thread is pinned to. */
  readonly node: NodeName;
  /** Earlier operations in the whole run; useful for unique values. */
  readonly count: number;
}

/** A request that a workload chooses. `input` is null by default. `key` must be one of the run's keys. */
export interface Chosen {
  readonly function: string;
  readonly input?: JsonValue;
  readonly key?: string;
}

/** One run's load. */
export interface DefinedLoad {
  /** Chooses the next operation from `choice` and earlier answers. Its key is the suggested one by default. */
  next(choice: Choice): Chosen;
  /** Receives each answer, in order of arrival. */
  answered?(update: GeneratorUpdate): void;
}

/** A workload of your own (docs/library.md). */
export interface WorkloadDefinition {
  /** Lowercase letters, digits and dashes. */
  readonly name: string;
  readonly description?: string;
  /** The system's functions that it calls. A run is unknown unless each succeeds at least once. */
  readonly functions: readonly string[];
  /** Those of them that change nothing. Without `get` among the functions, it is required and may be empty. */
  readonly reads?: readonly string[];
  /**
   * By function: whether an `ok` has had an effect, such as `({ output }) => output === true`. A run is unknown if 20
   * calls have none. Default: as for the built-in function of that name, or else each `ok` has one.
   */
  readonly effects?: Readonly<Record<string, (operation: Operation) => boolean>>;
  /** The functions that a client may answer from what it has received earlier, also while its node is down. */
  readonly buffered?: readonly string[];
  /** Called once per run. Keep all state inside, so that the same seed gives the same load. */
  readonly begin: () => DefinedLoad;
  /** What each node must answer after the faults. Default: the first of `reads`, for each key. */
  readonly finalReads?: (keys: readonly string[]) => readonly Chosen[];
  /** `linearizable(model)`, your own checker, or `all` of several. Default: `linearizable("cas-register")`. */
  readonly checker?: Checker;
  /**
   * The bugs that it misses, such as `{ "stale-reads": "Reads may be old." }`. Default: none if the checker
   * has a model, and else `lost-writes`. Give `{}` if your checker notices the loss of an acknowledged write.
   */
  readonly notTested?: MissedBugs;
}

const fields = "name description functions reads effects buffered begin finalReads checker notTested".split(" ");
const ownChecker =
  "The workload has a checker of its own, and its `notTested` does not say whether that notices a lost write.";

/**
 * Creates a workload from your choice of the next operation. Minos adds the times, the keys and the
 * final reads. Throws an Error that says what is wrong with the definition.
 */
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { name, description = name, functions, reads = ["get"], checker = linearizable("cas-register") } = definition;
  const problem = problemOf(definition, reads, checker);
  if (problem !== null) throw new Error(`the workload ${name} ${problem}`);
  const defaultReads = (keys: readonly string[]) =>
    reads.slice(0, 1).flatMap((read) => keys.map((key) => ({ function: read, key })));
  const readsOf = (given: readonly JsonValue[]) => {
    const keys = given.map(String);
    const chosen = definition.finalReads === undefined ? defaultReads(keys) : definition.finalReads(keys);
    // Without them, a loss in the last fault would go unseen.
    if (!Array.isArray(chosen) || (chosen.length === 0 && keys.length > 0 && reads.length > 0))
      throw new Error(
        `"finalReads" of the workload ${name} must return a list of at least one read; without it, each key is read`,
      );
    return chosen.map((one: Chosen) => requestOf(definition, one, keys, keys[0] ?? ""));
  };
  const requirementsBeyond = judgesRegisters(checker) ? {} : withoutStaleReads();
  const about = { name, description, functions, reads, checker, readsOf, requirementsBeyond };
  const evidence = {
    signatures: new Map(functions.map((one) => [one, signatureOf(one, definition)])),
    notTested: definition.notTested ?? missedBy(checker),
    // Minos does not know what the other functions leave of an earlier write.
    overwrites: functions.filter((one) => !reads.includes(one) && one !== "cas"),
  };
  return generatedWorkload({ ...about, ...evidence }, [...shapeOptions, burstOption], (beginning) => ({
    load: loadOf(definition, beginning),
    declared: { functions, reads, finalReads: readsOf(beginning.keys) },
  }));
}

/** The bugs that a checker is taken to miss, unless its workload says otherwise. */
function missedBy({ model, functions }: Checker) {
  if (model === "list-append" || model === "rw-register") return limitsOfTransactions(model).notTested;
  return model === undefined && functions === undefined ? { "lost-writes": ownChecker } : {};
}

function signatureOf(name: string, { effects = {}, buffered = [] }: WorkloadDefinition): Signature {
  const isIn = Object.hasOwn(effects, name) ? effects[name] : undefined;
  return {
    ...(isIn === undefined ? {} : { effect: { did: "had an effect", isIn: (operation) => isIn(operation) } }),
    ...(buffered.includes(name) ? { buffered: true } : {}),
  };
}

/** Checks what the types promise, because a caller in JavaScript has none. */
function problemOf(definition: WorkloadDefinition, reads: readonly string[], checker: Checker): string | null {
  const { name, functions, begin, finalReads = begin, effects = {}, buffered = [] } = definition;
  const stranger = Object.keys(definition).find((field) => !fields.includes(field));
  if (stranger !== undefined) return `has the field "${stranger}"; known are ${fields.join(", ")}`;
  if (typeof name !== "string" || !/^[a-z][a-z0-9-]*$/.test(name))
    return "needs a name of lowercase letters, digits and dashes";
  if (typeof begin !== "function") return 'has no function "begin"';
  if (typeof finalReads !== "function") return 'needs a function as "finalReads"';
  // The history's EDN file writes each name as a keyword.
  if (!Array.isArray(functions) || functions.length === 0 || !functions.every((one) => /^[a-z][\w-]*$/i.test(one)))
    return 'needs a list of "functions", with names of letters, digits, - and _';
  if (!Array.isArray(reads) || !reads.every((read) => functions.includes(read)))
    return `needs "reads": the list of those among ${functions.join(", ")} that change nothing`;
  if (!Object.entries(effects).every(([one, isIn]) => functions.includes(one) && typeof isIn === "function"))
    return `needs "effects" to give some of ${functions.join(", ")} a function that takes an operation`;
  if (!Array.isArray(buffered) || !buffered.every((one) => functions.includes(one)))
    return `needs "buffered" to be a list of some of ${functions.join(", ")}`;
  if (reads.length === 0 && functions.includes("get")) return 'calls "get", so "reads" must not be empty';
  assertChecker(checker, `the "checker" of the workload ${name}`);
  const foreign = functions.find((one) => checker.functions?.includes(one) === false);
  if (foreign === undefined) return null;
  return `calls "${foreign}", but its checker judges only ${checker.functions?.join(", ")}; give it another "checker"`;
}

function requestOf(definition: WorkloadDefinition, chosen: Chosen, keys: readonly string[], defaultKey: string) {
  const { name, functions, reads = ["get"] } = definition;
  const { function: called, key = defaultKey, input = null, ...rest } = chosen;
  const [stranger] = Object.keys(rest);
  if (stranger !== undefined)
    throw new Error(`the workload ${name} chose the field "${stranger}"; known are function, input, key`);
  if (!functions.includes(called))
    throw new Error(`the workload ${name} chose "${called}", which is not one of its functions`);
  if ("input" in chosen && chosen.input === undefined && !reads.includes(called))
    throw new Error(
      `the workload ${name} chose "${called}" with the input undefined; give it a value, or null for none`,
    );
  if (!keys.includes(key))
    throw new Error(`the workload ${name} chose the key ${JSON.stringify(key)}, which is not one of the run's keys`);
  return { function: called, key, input };
}

function loadOf(definition: WorkloadDefinition, { keys, options: given, seed, own }: Beginning): Generator {
  const load = definition.begin();
  const random = createRandom(seed, definition.name);
  const choices = random.fork("choices");
  const arrivals = arrivalsOf(random.fork("arrivals"), given, own("burst"));
  const pick = pickerOf(given);
  const asked = new Map(keys.map((key) => [key, 0]));
  let count = 0;
  /** The operations of a burst get one key. Otherwise they would hardly overlap on a fast system. */
  let burst: { readonly intendedMs: number; readonly key: string } | null = null;
  const keyAt = (intendedMs: number): string => {
    if (burst?.intendedMs !== intendedMs || own("burst") === 1) burst = { intendedMs, key: pick(choices, keys) };
    return burst.key;
  };
  const choose = (thread: number, intendedMs: number) => {
    const node = given.nodes[thread % given.nodes.length];
    if (node === undefined) throw new Error("a run has nodes");
    const key = keys.find((one) => asked.get(one) === 0) ?? keyAt(intendedMs);
    const chosen = load.next({ random: choices, key, asked: asked.get(key) ?? 0, keys, thread, node, count });
    count += 1;
    const request = requestOf(definition, chosen, keys, key);
    asked.set(request.key, (asked.get(request.key) ?? 0) + 1);
    return request;
  };
  return {
    next: (context) =>
      nextStep(arrivals, given.timeLimitMs, context, ({ threads, intendedMs }) => {
        const thread = choices.pick(threads);
        return { thread, ...choose(thread, intendedMs), intendedMs, phase: "load" };
      }),
    update(update) {
      arrivals.completed(update.operation.thread, update.nowMs);
      load.answered?.(update);
    },
    droppedArrivals: () => arrivals.dropped,
  };
}
