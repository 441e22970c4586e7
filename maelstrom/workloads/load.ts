// What Maelstrom's workloads share. Their keys and values are those that its programs expect.
import type { Effect } from "../../checker/index.js";
import type { ClientRequest } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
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
} from "../../workloads/index.js";
import { explained } from "../checkers/checkers.js";
import type { Calls } from "../cluster/calls.js";

export interface ProgramLoad {
  readonly source: (random: Random) => TaskSource;
  readonly readShare: number;
  /** The load ends with a few of these requests, all through the first node. */
  readonly endsWith?: ClientRequest;
  /** Default: none. */
  readonly finalReads?: WorkloadRun["finalReads"];
}

export interface ProgramWorkload extends Workload {
  /** Turns each of its functions into a message. */
  readonly calls: Calls;
  /** How long a client waits. Default: Maelstrom's 5,000. */
  readonly timeoutMs: number;
  /** Each node is told its neighbours after `init`. */
  readonly needsTopology: boolean;
  /** Its nodes get time to converge after the load, and must then show all that they acknowledged. */
  readonly converges: boolean;
}

interface About
  extends
    Pick<ProgramWorkload, "name" | "description" | "checker" | "calls">,
    Partial<Pick<ProgramWorkload, "timeoutMs" | "needsTopology" | "converges" | "dependsOnAnswers">>,
    Pick<Workload, "reads" | "overwrites" | "notTested"> {
  readonly options?: readonly OptionDeclaration[];
  /** What counts as the effect of each function that no other workload has. */
  readonly effects?: Readonly<Record<string, Effect>>;
  /** Requests start in pairs, because a fast program would never see two at once. */
  readonly overlaps?: boolean;
}

/** The checkers of these models require their own evidence, so a few answers are enough. */
export const minCompleted = ({ ratePerS, timeLimitMs }: Pick<WorkloadOptions, "ratePerS" | "timeLimitMs">): number =>
  Math.max(2, Math.min(20, Math.floor((ratePerS * timeLimitMs) / 10_000)));

export function programWorkload(
  {
    options = [],
    effects = {},
    overlaps = false,
    calls,
    timeoutMs = 5_000,
    needsTopology = false,
    converges = false,
    ...about
  }: About,
  begin: (loadContext: LoadContext) => ProgramLoad,
): ProgramWorkload {
  const requirements = (asked: WorkloadOptions) => ({ completedOperations: minCompleted(asked), operationsPerNode: 0 });
  const table = [...options, ...shapeOptions, { ...burstOption, default: overlaps ? 2 : 1 }];
  const signatures = new Map(Object.entries(effects).map(([name, effect]) => [name, { effect }]));
  const head = { ...about, functions: Object.keys(calls), signatures, checker: explained(about.checker), requirements };
  const workload = generatedWorkload(head, table, (loadContext) => {
    const { source, readShare, endsWith, finalReads: last = () => finalReads([], [], 0) } = begin(loadContext);
    const allWrite = { ...loadContext, options: { ...loadContext.options, allThreadsWrite: true } };
    const load = new TaskLoad(source, allWrite, about.name, readShare, loadContext.numberOption("burst"));
    return {
      load: endsWith === undefined ? load : endingWith(endsWith, load, loadContext.options),
      keys: () => [],
      finalReads: last,
    };
  });
  return { ...workload, calls, timeoutMs, needsTopology, converges, hasOwnFinalReads: true };
}

/** With more, a node that polls seq-kv now and then would stay behind much more often than in Maelstrom. */
const lastRequests = 4;

/**
 * Only the last writes can be missing from an old view, and Maelstrom's load ends with some by chance.
 * They belong to the load, because a request after the heal could make up for a lost message.
 */
function endingWith(request: ClientRequest, load: Generator, options: WorkloadOptions): Generator {
  const { timeLimitMs, ratePerS, nodes } = options;
  const fromMs = timeLimitMs - Math.min(timeLimitMs / 10, (lastRequests * 1000) / Math.min(ratePerS, 1000));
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

/** Maelstrom's `--max-writes-per-key`. Public commands give millions, so that no key is ever replaced. */
export const retireAfter = wholeNumber(
  "retire_after",
  32,
  [1, Number.MAX_SAFE_INTEGER],
  "number of writes after which a new key replaces a key",
);

/** Runs generators one after another. Each must be done only when its operations have ended. */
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

/** Each thread sends the request at its place, once. All start at the same time. */
export function atOnce(requests: readonly ClientRequest[]): Generator {
  let sent = 0;
  let ended = 0;
  return {
    next({ nowMs }) {
      const request = requests[sent];
      if (request === undefined) return ended < sent ? { type: "wait", untilMs: null } : { type: "done" };
      return { type: "operation", operation: { ...request, thread: sent++, intendedMs: nowMs, phase: "quiet" } };
    },
    update: () => void (ended += 1),
  };
}

const waitUntil = (untilMs: number): Generator => ({
  next: ({ nowMs }) => (nowMs < untilMs ? { type: "wait", untilMs } : { type: "done" }),
  update: () => undefined,
});

/**
 * Gives the nodes `pauseMs` to converge, and then lets each client read, as Maelstrom does. A read may
 * refresh the view of its node. So the pause has none, and each node's first read comes alone.
 */
export const readsAfterPause =
  ({ nodes, concurrency, operationTimeoutMs }: WorkloadOptions): WorkloadRun["finalReads"] =>
  (pauseMs) => {
    const boundMs = pauseMs + operationTimeoutMs;
    const threads = Array.from({ length: concurrency }, (_, thread) => String(thread));
    const others = finalReads([getOf(null)], threads, boundMs, new Set(threads.slice(0, nodes.length)));
    return inTurn(waitUntil(pauseMs), finalReads([getOf(null)], nodes, boundMs), others);
  };
