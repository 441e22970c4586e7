// The common frame of the workloads that draw their operations from the seed, which are nearly all. Such a workload
// supplies a table of its options and a function that creates the load of one run. `generatedWorkload` adds the
// validation of the options, the choice of keys, and the default final reads. In a sharded system, each key is served
// by one "group" of nodes, and the keys are spread evenly over these groups.
//
// The rest of the file has helpers for the generators of these workloads.
import type { WorkloadSetup } from "../checker/index.js";
import type { Random } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import type { Arrival, ArrivalSource } from "./arrivals.js";
import { finalReads, getsOf } from "./final-reads.js";
import type { Generator, GeneratorContext, GeneratorStep, PlannedOperation } from "./generator.js";
import { spreadKeys } from "./keys.js";
import { commonProblems, valueOf, type OptionDeclaration } from "./options.js";
import type { Workload, WorkloadOptions, WorkloadRun } from "./workload.js";

/** Returns the value of one of the workload's numeric options, or its default. Throws for an unknown name. */
export type NumberOption = (name: string) => number;

/** What a workload gets to create the load of one run. */
export interface LoadContext {
  /** The keys with which the run starts, spread evenly over the groups. */
  readonly keys: readonly string[];
  readonly options: WorkloadOptions;
  readonly seed: number;
  readonly numberOption: NumberOption;
}

/** What a workload creates for one run. */
interface RunParts {
  readonly load: Generator;
  /** By default, the requests in `declared`, or else a `get` of each key, are sent through each node. */
  readonly finalReads?: WorkloadRun["finalReads"];
  /** Tells the checkers which functions the load calls, which of them only read, and which final reads to expect. */
  readonly declared?: NonNullable<WorkloadSetup["declared"]>;
  /** Returns the current keys, for a load that creates new ones. */
  readonly keys?: () => readonly JsonValue[];
}

/**
 * Builds a workload from its fixed traits, the table of its options, and a function that is called once for each run.
 * `crossCheck` finds problems with combinations of options, and is called only if each option is valid by itself.
 */
export function generatedWorkload(
  traits: Omit<Workload, "ownOptions" | "ownFaults" | "problems" | "create">,
  table: readonly OptionDeclaration[],
  createRun: (context: LoadContext) => RunParts,
  crossCheck: (numberOption: NumberOption) => readonly string[] = () => [],
): Workload {
  const numberOptionOf = (options: WorkloadOptions): NumberOption => {
    // Generators ask for options on each operation, so the values are cached.
    const cache = new Map<string, number>();
    return (name) => cache.getOrInsertComputed(name, () => Number(valueOf(table, options.own, name)));
  };

  const problems = (options: WorkloadOptions): readonly string[] => {
    const common = commonProblems(traits.name, table, options);
    return common.length > 0 ? common : crossCheck(numberOptionOf(options));
  };

  return {
    keepsToKeys: true,
    ...traits,
    ownOptions: table,
    ownFaults: null,
    problems,
    create(options, seed) {
      const messages = problems(options);
      if (messages.length > 0) throw new Error(messages.join("; "));

      const initialKeys = spreadKeys(options.keys, options.groups, options.groupOfKey, options.keyPrefix);
      const parts = createRun({ keys: initialKeys, options, seed, numberOption: numberOptionOf(options) });
      const { load, keys = () => initialKeys, declared } = parts;
      const defaultFinalReads: WorkloadRun["finalReads"] = (boundMs, without) =>
        finalReads(declared?.finalReads ?? getsOf(keys()), options.nodes, boundMs, without);

      return {
        get keys() {
          return keys();
        },
        load,
        finalReads: parts.finalReads ?? defaultFinalReads,
        setup: {
          keys: initialKeys,
          ...(declared === undefined ? {} : { declared }),
          options: Object.fromEntries(table.map(({ name }) => [name, valueOf(table, options.own, name)])),
        },
      };
    },
  };
}

/**
 * Waives two of the requirements that a run must meet to count as a strong enough test. Both ask for "exposing" reads,
 * which are reads that could have shown a stale value. The result goes into `Workload.requirementsBeyond`, and `reason`
 * says why the workload cannot meet the two requirements.
 */
export const withoutStaleReads = (reason = "Minos can test the detection of stale values only on a register") => ({
  exposing_read_share: reason,
  exposing_reads_near_faults: reason,
});

/**
 * Returns the next step of a load that ends at `endMs`. `continueTask` may return the next request of a task that has
 * already begun (task-load.ts). Such a request comes first, because it needs no arrival. Otherwise `choose` turns a due
 * arrival (arrivals.ts) into an operation. If nothing is due, the load waits.
 */
export function nextStep(
  arrivals: ArrivalSource,
  endMs: number,
  { nowMs, freeThreads, keepGoing = false, rests = false, extra }: GeneratorContext,
  choose: (arrival: Arrival) => PlannedOperation,
  continueTask: () => PlannedOperation | null = () => null,
): GeneratorStep {
  if (rests) arrivals.rest?.();
  else arrivals.advance(nowMs, keepGoing);

  const timeIsUp = nowMs >= endMs;
  if (timeIsUp && !keepGoing) return { type: "done" };

  const continuation = continueTask();
  if (continuation !== null) return { type: "operation", operation: continuation };

  if (extra !== undefined && freeThreads.length > 0)
    return { type: "operation", operation: choose({ intendedMs: nowMs, threads: freeThreads }) };
  if (rests) return { type: "wait", untilMs: null };

  const arrival = arrivals.take(freeThreads);
  if (arrival !== null) return { type: "operation", operation: choose(arrival) };

  const { nextMs } = arrivals;
  return { type: "wait", untilMs: timeIsUp ? nextMs : Math.min(nextMs ?? Infinity, endMs) };
}

/**
 * Whether a thread only reads. The first thread of each node does, provided that every node has at least two threads.
 * Writes hang on an isolated leader, so without this rule no thread would be left to read a stale value from it.
 */
export function isReadOnlyThread(
  thread: number,
  { nodes, concurrency, allThreadsWrite = false }: WorkloadOptions,
): boolean {
  const isFirstOfNode = thread < nodes.length;
  const nodesHaveSeveralThreads = concurrency >= 2 * nodes.length;
  return !allThreadsWrite && isFirstOfNode && nodesHaveSeveralThreads;
}

/**
 * Picks one of the free `threads` for a read. First draws a node among those with a free thread, if possible not
 * `avoidedNode`. Then takes that node's read-only thread if it is free, or else a random one of its free threads. A
 * node is given by its index in `options.nodes`.
 */
export function pickReader(
  threads: readonly number[],
  avoidedNode: number | undefined,
  nodeOf: (thread: number) => number,
  random: Random,
  options: WorkloadOptions,
): number {
  const nodes: number[] = [];
  for (const thread of threads) {
    const node = nodeOf(thread);
    if (nodes.includes(node)) continue;
    nodes.push(node);
    if (nodes.length === options.nodes.length) break;
  }

  const chosenNode = random.pick(nodes.filter((node) => node !== avoidedNode || nodes.length === 1));
  const threadsOfNode = threads.filter((thread) => nodeOf(thread) === chosenNode);
  return threadsOfNode.find((thread) => isReadOnlyThread(thread, options)) ?? random.pick(threadsOfNode);
}
