// What Maelstrom's workloads share. Their keys and values are those that its programs expect.
import type { Random } from "../../history/index.js";
import {
  burstOption,
  finalReads,
  generatedWorkload,
  getOf,
  shapeOptions,
  TaskLoad,
  type Beginning,
  type OwnOption,
  type TaskSource,
  type Workload,
  type WorkloadOptions,
  type WorkloadRun,
} from "../../workloads/index.js";
import { withCauses } from "../checkers/checkers.js";
import type { Calls } from "../cluster/calls.js";

export interface ProgramLoad {
  readonly source: (random: Random) => TaskSource;
  readonly readShare: number;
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
}

interface About
  extends
    Pick<ProgramWorkload, "name" | "description" | "checker" | "calls">,
    Partial<Pick<ProgramWorkload, "timeoutMs" | "needsTopology">> {
  readonly options?: readonly OwnOption[];
  /** Requests start in pairs, because a fast program would never see two at once. */
  readonly overlaps?: boolean;
}

export function programWorkload(
  { options = [], overlaps = false, calls, timeoutMs = 5_000, needsTopology = false, ...about }: About,
  begin: (beginning: Beginning) => ProgramLoad,
): ProgramWorkload {
  // The checkers of these models demand their own evidence, so a few answers are enough.
  const floors = ({ ratePerS, timeLimitMs }: WorkloadOptions) => ({
    completedOperations: Math.max(2, Math.min(20, Math.floor((ratePerS * timeLimitMs) / 10_000))),
    operationsPerNode: 0,
  });
  const table = [...options, ...shapeOptions, { ...burstOption, default: overlaps ? 2 : 1 }];
  const head = { ...about, functions: Object.keys(calls), checker: withCauses(about.checker), floors };
  const workload = generatedWorkload(head, table, (beginning) => {
    const { source, readShare, finalReads: last = () => finalReads([], [], 0) } = begin(beginning);
    const allWrite = { ...beginning, options: { ...beginning.options, allThreadsWrite: true } };
    const load = new TaskLoad(source, allWrite, about.name, readShare, beginning.own("burst"));
    return { load, keys: () => [], finalReads: last };
  });
  return { ...workload, calls, timeoutMs, needsTopology };
}

/**
 * Gives the nodes `pauseMs` to converge, as Maelstrom does, and then reads through each.
 * One more read through each, halfway, shows whether values were still spreading.
 */
export const readsAfterPause =
  ({ nodes, operationTimeoutMs }: WorkloadOptions): WorkloadRun["finalReads"] =>
  (pauseMs) => {
    const reads = finalReads([getOf(null)], nodes, pauseMs + operationTimeoutMs);
    const unread = new Set(nodes.keys());
    return {
      ...reads,
      next(context) {
        const { nowMs, freeThreads } = context;
        if (nowMs >= pauseMs) return reads.next(context);
        if (nowMs < pauseMs / 2) return { type: "wait", untilMs: pauseMs / 2 };
        const thread = freeThreads.find((one) => unread.has(one));
        if (thread === undefined) return { type: "wait", untilMs: pauseMs };
        unread.delete(thread);
        return { type: "operation", operation: { ...getOf(null), thread, intendedMs: nowMs, phase: "quiet" } };
      },
      update: (update) => (update.operation.phase === "final-read" ? reads.update(update) : undefined),
    };
  };
