// The common frame of Maelstrom's workloads, and a few small generators for their final reads. These workloads are
// separate from those in workloads/ because programs expect Maelstrom's keys and values, such as integers as keys. Each
// is a load of tasks (workloads/task-load.ts), together with the calls that turn its operations into messages.
import type { Effect } from "../../../checker/index.js";
import type { ClientRequest } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import {
  burstOption,
  finalReads,
  generatedWorkload,
  getOf,
  shapeOptions,
  TaskLoad,
  wholeNumber,
  type LoadContext,
  type Generator,
  type OptionDeclaration,
  type TaskSource,
  type Workload,
  type WorkloadOptions,
  type WorkloadRun,
} from "../../../workloads/index.js";
import { explained } from "../checkers/checkers.js";
import type { Calls } from "../cluster/calls.js";

/** What a workload creates for one run. */
export interface ProgramLoad {
  /** Creates the source of the load's tasks (workloads/task-load.ts). */
  readonly source: (random: Random) => TaskSource;
  /** The share of tasks that only read. */
  readonly readShare: number;
  /** If set, the load ends with a few of these requests, all through the first node. */
  readonly endsWith?: ClientRequest;
  /** By default there are no final reads. */
  readonly finalReads?: WorkloadRun["finalReads"];
}

export interface ProgramWorkload extends Workload {
  /** Turns each function of the workload into a message. */
  readonly calls: Calls;
  /** How long a client waits for a reply. Default: 5,000, as in Maelstrom. */
  readonly timeoutMs: number;
  /** Whether each node is told its neighbours after `init`. */
  readonly needsTopology: boolean;
  /** Whether the nodes get time to converge after the load, and must then show all that was acknowledged. */
  readonly converges: boolean;
}

interface Specification
  extends
    Pick<ProgramWorkload, "name" | "description" | "checker" | "calls">,
    Partial<Pick<ProgramWorkload, "timeoutMs" | "needsTopology" | "converges" | "dependsOnAnswers">>,
    Pick<Workload, "reads" | "overwrites" | "notTested"> {
  /** The options that only this workload has. */
  readonly options?: readonly OptionDeclaration[];
  /**
   * What counts as the effect (workloads/effects.ts) of each function that Minos does not know from other workloads.
   */
  readonly effects?: Readonly<Record<string, Effect>>;
  /** If true, requests start in pairs, because a fast program would otherwise never see two at once. */
  readonly overlaps?: boolean;
}

/**
 * The number of operations that a run must complete: a tenth of the planned ones, but from 2 to 20. The checkers of
 * these workloads require their own evidence, so a few answers are enough.
 */
export const minCompleted = ({ ratePerS, timeLimitMs }: Pick<WorkloadOptions, "ratePerS" | "timeLimitMs">): number =>
  Math.max(2, Math.min(20, Math.floor((ratePerS * timeLimitMs) / 10_000)));

/** Builds a workload for programs. `createLoad` is called once for each run. */
export function programWorkload(
  {
    options = [],
    effects = {},
    overlaps = false,
    calls,
    timeoutMs = 5_000,
    needsTopology = false,
    converges = false,
    ...fixedTraits
  }: Specification,
  createLoad: (context: LoadContext) => ProgramLoad,
): ProgramWorkload {
  const table = [...options, ...shapeOptions, { ...burstOption, default: overlaps ? 2 : 1 }];
  const traits = {
    ...fixedTraits,
    functions: Object.keys(calls),
    signatures: new Map(Object.entries(effects).map(([name, effect]) => [name, { effect }])),
    checker: explained(fixedTraits.checker),
    requirements: (planned: WorkloadOptions) => ({ completedOperations: minCompleted(planned), operationsPerNode: 0 }),
  };

  const workload = generatedWorkload(traits, table, (context) => {
    const programLoad = createLoad(context);
    const { source, readShare, endsWith } = programLoad;
    const withoutReadOnlyThreads = { ...context, options: { ...context.options, allThreadsWrite: true } };
    const load = new TaskLoad(source, withoutReadOnlyThreads, traits.name, readShare, context.numberOption("burst"));
    return {
      load: endsWith === undefined ? load : endingWith(endsWith, load, context.options),
      keys: () => [],
      finalReads: programLoad.finalReads ?? (() => finalReads([], [], 0)),
    };
  });
  return { ...workload, calls, timeoutMs, needsTopology, converges, hasOwnFinalReads: true };
}

/**
 * About how many requests `endingWith` replaces. The number is small to keep the test about as hard as Maelstrom's.
 * Some nodes only read seq-kv now and then, and with more such requests they would miss the last writes much more
 * often.
 */
const lastRequests = 4;

/**
 * Replaces the last few operations of a load with this request, sent through the first node. This exposes another node
 * whose view is slightly old, and lacks only the very last writes. Maelstrom's load ends with such writes by chance.
 * The requests belong to the load and not to the final phase, because a write after the faults could make up for a
 * message that a fault dropped, and so hide a bug.
 */
function endingWith(request: ClientRequest, load: Generator, options: WorkloadOptions): Generator {
  const { timeLimitMs, ratePerS, nodes } = options;
  const lengthMs = Math.min(timeLimitMs / 10, (lastRequests * 1000) / Math.min(ratePerS, 1000));
  const fromMs = timeLimitMs - lengthMs;

  return {
    next(context) {
      if (context.nowMs < fromMs) return load.next(context);

      const freeThreads = context.freeThreads.filter((thread) => thread % nodes.length === 0);
      const step = load.next({ ...context, freeThreads });
      return step.type === "operation" ? { ...step, operation: { ...step.operation, ...request } } : step;
    },
    update: (update) => load.update(update),
    droppedArrivals: () => load.droppedArrivals?.() ?? 0,
  };
}

/**
 * Maelstrom's `--max-writes-per-key`. The option has no practical maximum, because published commands set it to
 * millions so that no key is ever replaced.
 */
export const retireAfter = wholeNumber(
  "retire_after",
  32,
  [1, Number.MAX_SAFE_INTEGER],
  "number of writes after which a new key replaces a key",
);

/** Runs generators one after another. Each must say that it is done only when its operations have ended. */
export function inTurn(...generators: Generator[]): Generator {
  return {
    next(context) {
      const step = generators[0]?.next(context);
      if (step === undefined) return { type: "done" };
      if (step.type !== "done") return step;
      generators.shift();
      return this.next(context);
    },
    update: (update) => generators[0]?.update(update),
  };
}

/** Sends all requests at the same time, each once, from the thread with the same index. */
export function atOnce(requests: readonly ClientRequest[]): Generator {
  let sent = 0;
  let ended = 0;
  return {
    next({ nowMs }) {
      const request = requests[sent];
      if (request === undefined) return ended < sent ? { type: "wait", untilMs: null } : { type: "done" };

      const thread = sent;
      sent += 1;
      return { type: "operation", operation: { ...request, thread, intendedMs: nowMs, phase: "quiet" } };
    },
    update() {
      ended += 1;
    },
  };
}

const waitUntil = (untilMs: number): Generator => ({
  next: ({ nowMs }) => (nowMs < untilMs ? { type: "wait", untilMs } : { type: "done" }),
  update: () => undefined,
});

/**
 * The final reads of a workload that converges. Gives the nodes `pauseMs` to converge, and then lets each client read,
 * as Maelstrom does. A read may refresh the view of its node. So there is none during the pause, and each node gets a
 * single read before the other clients follow.
 */
export function readsAfterPause({
  nodes,
  concurrency,
  operationTimeoutMs,
}: WorkloadOptions): WorkloadRun["finalReads"] {
  return (pauseMs) => {
    const boundMs = pauseMs + operationTimeoutMs;
    const firstReads = finalReads([getOf(null)], nodes, boundMs);

    // `finalReads` reads once through each "node" in its list, and maps thread t to the node with the index t. So with
    // one made-up node for each thread, each thread reads once. The threads of `firstReads` are left out.
    const threads = Array.from({ length: concurrency }, (_, thread) => String(thread));
    const otherReads = finalReads([getOf(null)], threads, boundMs, new Set(threads.slice(0, nodes.length)));
    return inTurn(waitUntil(pauseMs), firstReads, otherReads);
  };
}
