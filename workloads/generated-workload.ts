// Shared by all generated workloads: a table of options, spread keys, and final reads.
import { getOrCreate, type WorkloadSetup } from "../checker/index.js";
import type { Random } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import type { Arrival, ArrivalSource } from "./arrivals.js";
import { finalReads, getsOf } from "./final-reads.js";
import type { Generator, GeneratorContext, GeneratorStep, PlannedOperation } from "./generator.js";
import { spreadKeys } from "./keys.js";
import { commonProblems, valueOf, type OwnOption } from "./options.js";
import type { Workload, WorkloadOptions, WorkloadRun } from "./workload.js";

export interface Beginning {
  readonly keys: readonly string[];
  readonly options: WorkloadOptions;
  readonly seed: number;
  /** Reads a numeric option of the workload. */
  readonly own: (name: string) => number;
}

interface Begun {
  readonly load: Generator;
  /** Default: the declared ones, or a `get` of each key, through each node. */
  readonly finalReads?: WorkloadRun["finalReads"];
  readonly declared?: NonNullable<WorkloadSetup["declared"]>;
  /** The final keys, if the load creates new ones. */
  readonly keys?: () => readonly JsonValue[];
}

/** Builds a workload. `more` finds further problems with its options. */
export function generatedWorkload(
  about: Omit<Workload, "ownOptions" | "ownFaults" | "problems" | "create">,
  table: readonly OwnOption[],
  begin: (beginning: Beginning) => Begun,
  more: (own: Beginning["own"]) => readonly string[] = () => [],
): Workload {
  const ownOf = (options: WorkloadOptions) => {
    const known = new Map<string, number>();
    return (name: string) => getOrCreate(known, name, () => Number(valueOf(table, options.own, name)));
  };
  const problems = (options: WorkloadOptions): readonly string[] => {
    const common = commonProblems(about.name, table, options);
    return common.length > 0 ? common : more(ownOf(options));
  };
  return {
    ...about,
    ownOptions: table,
    ownFaults: null,
    problems,
    create(options, seed) {
      const wrong = problems(options);
      if (wrong.length > 0) throw new Error(wrong.join("; "));
      const spread = spreadKeys(options.keys, options.groups, options.groupOfKey);
      const begun = begin({ keys: spread, options, seed, own: ownOf(options) });
      const { load, keys = () => spread, declared } = begun;
      const reads = () => declared?.finalReads ?? getsOf(keys());
      return {
        get keys() {
          return keys();
        },
        load,
        finalReads: begun.finalReads ?? ((boundMs, without) => finalReads(reads(), options.nodes, boundMs, without)),
        setup: {
          keys: spread,
          ...(declared === undefined ? {} : { declared }),
          options: Object.fromEntries(table.map(({ name }) => [name, valueOf(table, options.own, name)])),
        },
      };
    },
  };
}

/** Waives the requirements that count the reads which could detect a stale value. */
export const withoutStaleReads = (reason = "Minos can test the detection of stale values only on a register") => ({
  exposing_read_share: reason,
  exposing_reads_near_faults: reason,
});

/** The next step of a load: an operation from `ahead`, else a due arrival, else a wait. */
export function nextStep(
  arrivals: ArrivalSource,
  endMs: number,
  { nowMs, freeThreads, keepGoing = false }: GeneratorContext,
  choose: (arrival: Arrival) => PlannedOperation,
  ahead: () => PlannedOperation | null = () => null,
): GeneratorStep {
  arrivals.advance(nowMs, keepGoing);
  const timeIsUp = nowMs >= endMs;
  if (timeIsUp && !keepGoing) return { type: "done" };
  const first = ahead();
  if (first !== null) return { type: "operation", operation: first };
  const arrival = arrivals.take(freeThreads);
  if (arrival !== null) return { type: "operation", operation: choose(arrival) };
  const { nextMs } = arrivals;
  return { type: "wait", untilMs: timeIsUp ? nextMs : Math.min(nextMs ?? Infinity, endMs) };
}

/** Each node's first thread only reads, if it has several: writers hang on an isolated leader. */
export const readsOnly = (thread: number, { nodes, concurrency, allThreadsWrite = false }: WorkloadOptions): boolean =>
  !allThreadsWrite && thread < nodes.length && concurrency >= 2 * nodes.length;

/** Picks a node with a free thread uniformly, if possible not the `avoided` one. Prefers its read-only thread. */
export function readerAmong(
  threads: readonly number[],
  avoided: number | undefined,
  nodeOf: (thread: number) => number,
  random: Random,
  options: WorkloadOptions,
): number {
  const nodes: number[] = [];
  for (const thread of threads) {
    const one = nodeOf(thread);
    if (!nodes.includes(one) && nodes.push(one) === options.nodes.length) break;
  }
  const node = random.pick(nodes.filter((one) => one !== avoided || nodes.length === 1));
  const there = threads.filter((thread) => nodeOf(thread) === node);
  return there.find((thread) => readsOnly(thread, options)) ?? random.pick(there);
}
