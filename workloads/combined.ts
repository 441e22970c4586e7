// Several workloads at the same time on one cluster, so that each fault is tried against all of them.
//
// `combineWorkloads` returns an ordinary `Workload`. Each of its parts gets a share of the threads and of the rate, and
// keys of its own. With three nodes, `register,set` looks like this:
//
//                threads   keys               judged by
//   register     0 to 11   k100, k101, …      the checker of register, on these keys only
//   set          12 to 17  k110, k111, …      the checker of set, on these keys only
//
// A part sees its threads numbered from 0, so it cannot tell that it is not alone. The keys keep the form that a single
// workload has, a `k` and a number, because a client may rely on that. No key of one part begins with a key of another,
// so a client that watches or lists a prefix never sees a foreign write.
import { byWorkload, isolationLevels, type WorkloadSetup } from "../checker/index.js";
import { UsageError } from "../common/index.js";
import { hasKeyPrefix, isOfWorkload, type JsonValue } from "../history/index.js";
import { getsOf } from "./final-reads.js";
import type { Generator, GeneratorStep } from "./generator.js";
import { hasTransactions, hasWatchers, type Workload, type WorkloadOptions, type WorkloadRun } from "./workload.js";

/** What one workload gets of a run that has several. */
export interface WorkloadShare {
  readonly workload: Workload;
  /** The options as the workload sees them, with its own rate, threads and keys. */
  readonly options: WorkloadOptions & { readonly keyPrefix: string };
  /** The number that its thread 0 has in the run. It is a multiple of the number of nodes. */
  readonly firstThread: number;
  /** The workload's part of the run's rate, from 0 to 1. */
  readonly rateShare: number;
}

/**
 * How the load is divided. The first workload is the one that the user or the system cares most about. A workload that
 * calls the same functions as an earlier one gets least, because it reaches little other code of the system. One with
 * watchers gets more than the others, because only half of its threads write.
 */
const weights = { first: 4, withWatchers: 3, withOtherFunctions: 2, withSameFunctions: 1 };
/** A node needs two threads of a workload, so that one can read while the other hangs in a write. */
const minThreadsPerNode = 2;
/** The prefixes have two digits, from `k10` on, so that none begins with another. */
const firstPrefixNumber = 10;
const maxWorkloads = 90;

/** The workloads that a workload consists of. A single one consists of itself. */
export const partsOf = (workload: Workload): readonly Workload[] => workload.parts ?? [workload];

export const keyPrefixOf = (partIndex: number): string => `k${firstPrefixNumber + partIndex}`;

/** The share of the load that each of these workloads gets, relative to the others. */
export function weightsOf(parts: readonly Workload[]): readonly number[] {
  return parts.map((part, index) => {
    if (index === 0) return weights.first;
    if (hasWatchers(part)) return weights.withWatchers;

    const { functions } = part;
    const isRepetition = parts.slice(0, index).some((earlier) => earlier.functions.join() === functions.join());
    return isRepetition ? weights.withSameFunctions : weights.withOtherFunctions;
  });
}

/**
 * The threads for each node that these workloads get by default. `ofSingle` is the number that a single workload would
 * get. None gets more than that, because a system may keep its promise only for few clients.
 */
export function defaultThreadsPerNode(parts: readonly Workload[], ofSingle: number): number {
  return weightsOf(parts).reduce((sum, weight) => sum + Math.min(ofSingle, minThreadsPerNode * weight), 0);
}

/** Divides the threads of one node. Each workload gets its minimum first, and the rest follows the weights. */
function divideThreads(threadCount: number, partWeights: readonly number[]): readonly number[] {
  const minimum = Math.min(minThreadsPerNode, Math.floor(threadCount / partWeights.length));
  const counts = partWeights.map(() => minimum);

  for (let left = threadCount - minimum * counts.length; left > 0; left -= 1) {
    const needs = partWeights.map((weight, index) => weight / ((counts[index] ?? 0) + 1));
    const neediest = needs.indexOf(Math.max(...needs));
    counts[neediest] = (counts[neediest] ?? 0) + 1;
  }
  return counts;
}

const isFields = (value: JsonValue | undefined): value is WorkloadOptions["own"] =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The own options of one part. A plan has them under the part's name, as in `{ set: { read_share: 0.6 } }`. */
export function ownOptionsOf({ name }: Workload, ofAll: WorkloadOptions["own"] = {}): WorkloadOptions["own"] {
  const own = ofAll[name];
  return isFields(own) ? own : {};
}

/** Whether a workload is judged by an isolation level, and not by a consistency model of single operations. */
export const needsLevel = (workload: Workload): boolean =>
  hasTransactions(workload) || workload.checker.level !== undefined;

/** A plan has one `consistency`. An isolation level is meant for transactions, and any other model for the rest. */
export function consistencyOfPart(workload: Workload, ofPlan: string | undefined): string | undefined {
  const isLevel = isolationLevels.some((level) => level === ofPlan);
  return isLevel === needsLevel(workload) ? ofPlan : undefined;
}

/** A plan's options of a workload, with further defaults for the workload, or for each of its parts. */
export function withDefaultOptions(
  workload: Workload,
  given: WorkloadOptions["own"],
  defaultsOf: (part: Workload) => WorkloadOptions["own"],
): WorkloadOptions["own"] {
  if (workload.parts === undefined) return { ...defaultsOf(workload), ...given };

  const options = { ...given };
  for (const part of workload.parts) {
    const own = { ...defaultsOf(part), ...ownOptionsOf(part, given) };
    // A value that is no set of options stays, so that `problems` can refuse it.
    if (Object.keys(own).length > 0 && isFields(given[part.name] ?? {})) options[part.name] = own;
  }
  return options;
}

/** Divides a run among its workloads. The result depends only on the plan, so a stored plan repeats it. */
export function sharesOf(parts: readonly Workload[], options: WorkloadOptions): readonly WorkloadShare[] {
  const nodeCount = options.nodes.length;
  const partWeights = weightsOf(parts);
  const totalWeight = partWeights.reduce((sum, weight) => sum + weight, 0);
  const threadsPerNode = divideThreads(Math.floor(options.concurrency / nodeCount), partWeights);

  let nextThread = 0;
  return parts.map((workload, index) => {
    const firstThread = nextThread;
    // The last workload also gets the threads that do not fill a round of the nodes.
    const isLast = index === parts.length - 1;
    nextThread = isLast ? options.concurrency : firstThread + nodeCount * (threadsPerNode[index] ?? 0);

    const rateShare = (partWeights[index] ?? 0) / totalWeight;
    const ofPart = {
      keyPrefix: keyPrefixOf(index),
      // A workload that prefers few keys still gets one in each group.
      keys: Math.min(options.keys, Math.max(workload.prefers?.keys ?? Infinity, options.groups.length)),
      consistency: consistencyOfPart(workload, options.consistency),
      concurrency: nextThread - firstThread,
      ratePerS: options.ratePerS * rateShare,
      own: ownOptionsOf(workload, options.own),
    };
    return { workload, firstThread, rateShare, options: { ...options, ...ofPart } };
  });
}

/** Why a workload cannot share a cluster with any other, or null if it can. */
export function whyAlone({ name, ownFaults, requirements, keepsToKeys }: Workload): string | null {
  if (ownFaults != null || requirements !== undefined) return `${name} follows a script of its own`;
  return keepsToKeys === true ? null : `${name} may touch other keys than those that Minos gives it`;
}

/**
 * Runs several workloads at the same time on one cluster. Each gets its own keys and threads, a share of the rate, and
 * its own checker and requirements. The first one gets the largest share. Throws UsageError if one of them cannot share
 * a cluster (docs/workloads.md#several-workloads-at-once).
 *
 * @example
 * ```ts
 * import { combineWorkloads, local, run, store, workloads } from "minos-suite";
 *
 * const workload = combineWorkloads([workloads.register, workloads.listAppend]);
 * const { verdict } = await run({ system: await store(), on: local(), workload });
 * console.log(verdict.workloads);
 * ```
 */
export function combineWorkloads(workloads: readonly Workload[]): Workload {
  const parts = workloads.flatMap(partsOf);
  const [first] = parts;
  if (first === undefined || parts.length > maxWorkloads)
    throw new UsageError(`a run needs from 1 to ${maxWorkloads} workloads`);
  if (parts.length === 1) return first;
  assertCanShare(parts);

  const names = parts.map(({ name }) => name);
  return {
    name: names.join(","),
    description: `The workloads ${names.join(", ")} at the same time.`,
    parts,
    checker: byWorkload(parts),
    ...traitsOfAll(parts),
    ownOptions: [],
    ownFaults: null,
    readsOf: (keys, options) =>
      sharesOf(parts, options).flatMap((share) =>
        (share.workload.readsOf ?? getsOf)(keysIn(keys, share), share.options),
      ),
    problems: (options) => problemsOf(parts, options),
    create: (options, seed) => createRun(sharesOf(parts, options), seed),
  };
}

function assertCanShare(parts: readonly Workload[]): void {
  for (const [index, part] of parts.entries()) {
    if (parts.findIndex(({ name }) => name === part.name) !== index)
      throw new UsageError(`the workload ${part.name} is named twice`);

    const why = whyAlone(part);
    if (why === null) continue;
    const hint =
      "test it in a run of its own; docs/workloads.md#several-workloads-at-once says which workloads can run together";
    throw new UsageError(`the workload ${why}, so it cannot share a cluster`, hint);
  }
}

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)];

/** The functions of a workload that change nothing. */
const readFunctionsOf = ({ functions, reads, signatures }: Workload): readonly string[] =>
  reads ?? functions.filter((name) => name === "get" || signatures?.get(name)?.reads !== undefined);

/** What the parts of a run that do not tell its workloads apart must know of them. */
function traitsOfAll(parts: readonly Workload[]) {
  // The run as a whole is spared a requirement only if each of its workloads is.
  const beyondAll = Object.entries(parts[0]?.requirementsBeyond ?? {}).filter(([name]) =>
    parts.every(({ requirementsBeyond = {} }) => name in requirementsBeyond),
  );
  const anyHas = (trait: "createsKeys" | "hasOwnFinalReads" | "dependsOnAnswers") =>
    parts.some((part) => part[trait] === true) ? { [trait]: true } : {};

  return {
    functions: distinct(parts.flatMap(({ functions }) => functions)),
    reads: distinct(parts.flatMap(readFunctionsOf)),
    overwrites: distinct(parts.flatMap(({ overwrites = ["put"] }) => overwrites)),
    signatures: new Map(parts.flatMap(({ signatures = new Map() }) => [...signatures])),
    requirementsBeyond: Object.fromEntries(beyondAll),
    ...anyHas("createsKeys"),
    ...anyHas("hasOwnFinalReads"),
    ...anyHas("dependsOnAnswers"),
  };
}

const keysIn = (keys: readonly JsonValue[], { options }: WorkloadShare): readonly JsonValue[] =>
  keys.filter((key) => hasKeyPrefix(key, options.keyPrefix));

function problemsOf(parts: readonly Workload[], options: WorkloadOptions): readonly string[] {
  const names = parts.map(({ name }) => name);
  const misplaced = Object.keys(options.own).find((name) => !names.includes(name) || !isFields(options.own[name]));
  if (misplaced !== undefined)
    return [`workload option ${misplaced}: put the options of each workload under its name (${names.join(", ")})`];

  const shares = sharesOf(parts, options);
  const needed = (perNode: number): number => perNode * parts.length * options.nodes.length;
  // The workload `watch` needs a watcher and a writer on each node.
  const minConcurrency = needed(parts.some(hasWatchers) ? minThreadsPerNode : 1);
  if (options.concurrency < minConcurrency)
    return [
      `each of the ${parts.length} workloads needs threads of its own: give --concurrency ${minConcurrency} or more`,
    ];

  return shares.flatMap(({ workload, options: ofPart }) =>
    workload.problems(ofPart).map((problem) => `${workload.name}: ${problem}`),
  );
}

interface RunningShare extends WorkloadShare {
  readonly run: WorkloadRun;
}

function createRun(shares: readonly WorkloadShare[], seed: number): WorkloadRun {
  const running = shares.map((share): RunningShare => {
    const { workload, options } = share;
    return { ...share, run: workload.create(options, seed) };
  });

  return {
    get keys() {
      return running.flatMap(({ run }) => run.keys);
    },
    load: sideBySide(running.map((share) => ({ ...share, generator: share.run.load }))),
    finalReads: (boundMs, without) =>
      sideBySide(running.map((share) => ({ ...share, generator: share.run.finalReads(boundMs, without) }))),
    setup: setupOfAll(running),
    parts: running.map(({ run }) => run),
  };
}

/** What the checkers of the whole run must know of the workloads, such as which functions only read. */
function setupOfAll(running: readonly RunningShare[]): WorkloadSetup {
  const setups = running.flatMap(({ run }) => run.setup ?? []);
  const { functions, reads } = traitsOfAll(running.map(({ workload }) => workload));
  const passive = distinct(setups.flatMap(({ declared }) => declared?.passive ?? []));

  // The final reads are required of each workload by itself, so none is listed here.
  const declared = { functions, reads, passive, finalReads: [] };
  return { keys: setups.flatMap(({ keys }) => keys), options: {}, declared };
}

interface Lane extends WorkloadShare {
  readonly generator: Generator;
}

/** Drives one generator for each workload, each on its own threads. The result is done when all of them are. */
function sideBySide(lanes: readonly Lane[]): Generator {
  const unfinished = new Set(lanes);
  const owns = ({ firstThread, options }: Lane, thread: number): boolean =>
    thread >= firstThread && thread < firstThread + options.concurrency;

  return {
    next(context): GeneratorStep {
      let untilMs = Infinity;
      for (const lane of unfinished) {
        const { workload, firstThread, generator, options } = lane;
        const ownThreads = context.freeThreads.filter((thread) => owns(lane, thread));
        if (ownThreads.length === 0) continue;

        const step = generator.next({ ...context, freeThreads: ownThreads.map((thread) => thread - firstThread) });
        if (step.type === "done") unfinished.delete(lane);
        if (step.type === "wait") untilMs = Math.min(untilMs, step.untilMs ?? Infinity);
        if (step.type !== "operation") continue;

        const { operation } = step;
        if (!isOfWorkload(operation, options.keyPrefix))
          throw new Error(`the workload ${workload.name} chose a key that does not begin with ${options.keyPrefix}`);
        return { type: "operation", operation: { ...operation, thread: operation.thread + firstThread } };
      }

      if (unfinished.size === 0) return { type: "done" };
      return { type: "wait", untilMs: untilMs === Infinity ? null : untilMs };
    },

    update(update) {
      const { operation } = update;
      const lane = lanes.find((candidate) => owns(candidate, operation.thread));
      lane?.generator.update({ ...update, operation: { ...operation, thread: operation.thread - lane.firstThread } });
    },

    droppedArrivals: () => lanes.reduce((sum, { generator }) => sum + (generator.droppedArrivals?.() ?? 0), 0),
  };
}
