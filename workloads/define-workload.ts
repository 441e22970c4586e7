// Workloads that users define. The user writes a function that chooses the next operation, and names a checker. Minos
// adds the rest of a workload: it decides when operations are due, suggests keys, pins each thread to a node, and
// reads all keys at the end. Definitions may come from JavaScript, so this file also checks what the types promise.
import { createRandom, type Random } from "../common/index.js";
import { transactFunction, transactionFunction, type JsonValue, type Operation } from "../history/index.js";
import { assertChecker, judgesRegisters, linearizable, type Checker } from "../checker/index.js";
import type { ClientRequest, NodeName, Signature } from "../cluster/index.js";
import { generatedWorkload, nextStep, withoutStaleReads, type LoadContext } from "./generated-workload.js";
import type { Generator, GeneratorUpdate } from "./generator.js";
import { arrivalsOf, burstOption, pickerOf, shapeOptions } from "./load-shape.js";
import { builtInSignatures } from "./registry.js";
import type { MissedBugs, Workload } from "./workload.js";

/** What a client may look at when it chooses its next operation. */
export interface Choice {
  /** Random numbers from the run's seed. A workload must not use any other source of randomness. */
  readonly random: Random;
  /**
   * The suggested key. Each key is suggested once, and after that the option `key_distribution` decides. Operations
   * that are due at the same time (the option `burst`) get the same suggestion.
   */
  readonly key: string;
  /**
   * The number of earlier operations on `key`. Write when it is 0, because a read of an unwritten key shows nothing.
   */
  readonly asked: number;
  /** All keys of the run. */
  readonly keys: readonly string[];
  readonly thread: number;
  /** The node that the thread is pinned to. */
  readonly node: NodeName;
  /** The number of earlier operations in the whole run, which is useful for unique values. */
  readonly count: number;
}

/** A request that a workload chooses. `input` is null by default. `key` must be one of the run's keys. */
export interface Chosen {
  readonly function: string;
  readonly input?: JsonValue;
  readonly key?: string;
}

/** Chooses the operations of one run. */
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
  /** The system's functions that the workload calls. A run is unknown unless each succeeds at least once. */
  readonly functions: readonly string[];
  /** The functions that change nothing. If `get` is not among `functions`, this list is required, and may be empty. */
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
   * The bugs that the workload misses, such as `{ "stale-reads": "Reads may be old." }`. Default: none if the checker
   * has a model, and else `lost-writes`. Give `{}` if your checker notices the loss of an acknowledged write.
   */
  readonly notTested?: MissedBugs;
  /**
   * Whether each function reads and changes only what belongs to its key, so that the workload can share a cluster with
   * others. Default: true if Minos' own workloads have all its functions.
   */
  readonly keepsToKeys?: boolean;
}

const knownFields =
  "name description functions reads effects buffered begin finalReads checker notTested keepsToKeys".split(" ");
const workloadNamePattern = /^[a-z][a-z0-9-]*$/;
/** The history's EDN file writes the name of each function as a keyword, which limits its characters. */
const functionNamePattern = /^[a-z][\w-]*$/i;

const whyLostWritesAreUntested =
  "The workload has a checker of its own, and its `notTested` does not say whether that notices a lost write.";

/**
 * Defines a workload of your own (docs/library.md#write-a-workload). You choose each next operation. Minos decides when
 * it starts, suggests its key, and adds the final reads.
 *
 * Throws an Error that says what is wrong with the definition.
 *
 * @example
 * ```ts
 * import { defineWorkload, linearizable } from "minos-suite";
 *
 * const mostlyReads = defineWorkload({
 *   name: "mostly-reads",
 *   functions: ["get", "put"],
 *   begin: () => ({
 *     next: ({ random, asked, count }) =>
 *       asked === 0 || random.chance(0.1) ? { function: "put", input: count } : { function: "get" },
 *   }),
 *   checker: linearizable("cas-register"),
 * });
 * ```
 */
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { name, description = name, functions, reads = ["get"], checker = linearizable("cas-register") } = definition;
  const problem = problemOfDefinition(definition, reads, checker);
  if (problem !== null) throw new Error(`the workload ${name} ${problem}`);

  const readsOf = (keys: readonly JsonValue[]) => finalReadsOf(definition, keys.map(String));
  const traits = {
    name,
    description,
    functions,
    reads,
    checker,
    readsOf,
    keepsToKeys: definition.keepsToKeys ?? functions.every(isKnownToKeepToKey),
    requirementsBeyond: judgesRegisters(checker) ? {} : withoutStaleReads(),
    signatures: new Map(functions.map((functionName) => [functionName, signatureOf(functionName, definition)])),
    notTested: definition.notTested ?? bugsMissedBy(checker),
    // The functions that may replace an earlier write. Minos does not know what a user's function does, so it assumes
    // this of each that is neither a read nor a cas.
    overwrites: functions.filter((functionName) => !reads.includes(functionName) && functionName !== "cas"),
  };

  return generatedWorkload(traits, [...shapeOptions, burstOption], (context) => ({
    load: createLoad(definition, context),
    declared: { functions, reads, finalReads: readsOf(context.keys) },
  }));
}

/** A transaction has its keys in its steps, where Minos does not choose them. */
const isKnownToKeepToKey = (name: string): boolean =>
  builtInSignatures().has(name) && name !== transactionFunction && name !== transactFunction;

/** The requests that each node must answer after the faults. Throws if the definition's own list is unusable. */
function finalReadsOf(definition: WorkloadDefinition, keys: readonly string[]): readonly ClientRequest[] {
  const { name, reads = ["get"] } = definition;
  const [firstRead] = reads;
  const defaultReads = firstRead === undefined ? [] : keys.map((key) => ({ function: firstRead, key }));
  const chosen = definition.finalReads === undefined ? defaultReads : definition.finalReads(keys);

  // Without final reads, a write that the last fault destroyed would go unnoticed.
  const needsReads = keys.length > 0 && reads.length > 0;
  if (!Array.isArray(chosen) || (chosen.length === 0 && needsReads)) {
    throw new Error(
      `"finalReads" of the workload ${name} must return a list of at least one read; if you leave this function out, Minos reads each key`,
    );
  }

  return chosen.map((read: Chosen) => requestOf(definition, read, keys, keys[0] ?? ""));
}

/** The bugs that a checker is taken to miss, unless its workload says otherwise. */
function bugsMissedBy({ model, functions, traits }: Checker) {
  if (model !== undefined && traits?.missedBugs !== undefined) return traits.missedBugs;

  const isUnknownToMinos = model === undefined && functions === undefined;
  return isUnknownToMinos ? { "lost-writes": whyLostWritesAreUntested } : {};
}

/** What the definition says about one of its functions. */
function signatureOf(name: string, { effects = {}, buffered = [] }: WorkloadDefinition): Signature {
  const hadEffect = Object.hasOwn(effects, name) ? effects[name] : undefined;
  return {
    ...(hadEffect === undefined ? {} : { effect: { did: "had an effect", isIn: (operation) => hadEffect(operation) } }),
    ...(buffered.includes(name) ? { buffered: true } : {}),
  };
}

/** Returns the end of a sentence that begins with "the workload NAME", or null if the definition is sound. */
function problemOfDefinition(
  definition: WorkloadDefinition,
  reads: readonly string[],
  checker: Checker,
): string | null {
  const { name, functions, begin, finalReads, effects = {}, buffered = [] } = definition;

  const unknownField = Object.keys(definition).find((field) => !knownFields.includes(field));
  if (unknownField !== undefined)
    return `has the field "${unknownField}"; the known fields are ${knownFields.join(", ")}`;
  if (typeof name !== "string" || !workloadNamePattern.test(name))
    return "needs a name of lowercase letters, digits and dashes";
  if (typeof begin !== "function") return 'has no function "begin"';
  if (finalReads !== undefined && typeof finalReads !== "function") return 'needs a function as "finalReads"';

  const isFunctionName = (text: string): boolean => functionNamePattern.test(text);
  if (!Array.isArray(functions) || functions.length === 0 || !functions.every(isFunctionName))
    return 'needs a list of "functions", with names of letters, digits, - and _';

  const isListed = (functionName: string): boolean => functions.includes(functionName);
  if (!Array.isArray(reads) || !reads.every(isListed))
    return `needs "reads": the list of those among ${functions.join(", ")} that change nothing`;
  if (!Object.entries(effects).every(([functionName, test]) => isListed(functionName) && typeof test === "function"))
    return `needs "effects" to give some of ${functions.join(", ")} a function that takes an operation`;
  if (!Array.isArray(buffered) || !buffered.every(isListed))
    return `needs "buffered" to be a list of some of ${functions.join(", ")}`;
  if (reads.length === 0 && isListed("get")) return 'calls "get", so "reads" must not be empty';

  assertChecker(checker, `the "checker" of the workload ${name}`);
  const unjudged = functions.find((functionName) => checker.functions?.includes(functionName) === false);
  if (unjudged === undefined) return null;
  return `calls "${unjudged}", but its checker judges only ${checker.functions?.join(", ")}; give it another "checker"`;
}

/** Fills in the defaults of what the user's code chose. Throws if the choice does not fit the definition or the run. */
function requestOf(definition: WorkloadDefinition, chosen: Chosen, keys: readonly string[], defaultKey: string) {
  const { name, functions, reads = ["get"] } = definition;
  const { function: functionName, key = defaultKey, input = null, ...otherFields } = chosen;

  const [unknownField] = Object.keys(otherFields);
  if (unknownField !== undefined)
    throw new Error(
      `the workload ${name} chose an operation with the field "${unknownField}", but an operation has only function, input and key`,
    );
  if (!functions.includes(functionName))
    throw new Error(`the workload ${name} chose "${functionName}", which is not one of its functions`);

  const hasUndefinedInput = "input" in chosen && chosen.input === undefined;
  if (hasUndefinedInput && !reads.includes(functionName)) {
    throw new Error(
      `the workload ${name} chose "${functionName}" with the input undefined; give it a value, or null for none`,
    );
  }
  if (!keys.includes(key))
    throw new Error(`the workload ${name} chose the key ${JSON.stringify(key)}, which is not one of the run's keys`);

  return { function: functionName, key, input };
}

/** Creates the generator that asks the user's code for an operation whenever one is due. */
function createLoad(definition: WorkloadDefinition, { keys, options, seed, numberOption }: LoadContext): Generator {
  const load = definition.begin();
  const random = createRandom(seed, definition.name);
  const choices = random.fork("choices");
  const arrivals = arrivalsOf(random.fork("arrivals"), options, numberOption("burst"));
  const pick = pickerOf(options);

  /** By key: how many operations have been chosen for it so far. */
  const countsByKey = new Map(keys.map((key) => [key, 0]));
  /** How many operations have been chosen in all. */
  let count = 0;
  /** The time and the key of the last arrival. */
  let burst: { readonly intendedMs: number; readonly key: string } | null = null;

  // The operations of a burst, which are due at the same time, all get one key. With different keys, they would hardly
  // ever overlap on a key of a fast system.
  const drawKey = (intendedMs: number): string => {
    if (burst?.intendedMs !== intendedMs || numberOption("burst") === 1)
      burst = { intendedMs, key: pick(choices, keys) };
    return burst.key;
  };

  const choose = (thread: number, intendedMs: number) => {
    const node = options.nodes[thread % options.nodes.length];
    if (node === undefined) throw new Error("a workload needs at least one node, but the run has none");

    const unusedKey = keys.find((candidate) => countsByKey.get(candidate) === 0);
    const key = unusedKey ?? drawKey(intendedMs);
    const chosen = load.next({ random: choices, key, asked: countsByKey.get(key) ?? 0, keys, thread, node, count });
    count += 1;

    const request = requestOf(definition, chosen, keys, key);
    countsByKey.set(request.key, (countsByKey.get(request.key) ?? 0) + 1);
    return request;
  };

  return {
    next: (context) =>
      nextStep(arrivals, options.timeLimitMs, context, ({ threads, intendedMs }) => {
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
