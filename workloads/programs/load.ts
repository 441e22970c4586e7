// What Maelstrom's workloads share. Their keys and values are those that its programs expect.
import { withCauses } from "../../checker/index.js";
import type { JsonValue, Random } from "../../history/index.js";
import { finalReads } from "../final-reads.js";
import { generatedWorkload, type Beginning } from "../generated-workload.js";
import { burstOption, shapeOptions } from "../load-shape.js";
import type { OwnOption } from "../options.js";
import { getOf, TaskLoad, type Task, type TaskSource } from "../task-load.js";
import type { Workload, WorkloadOptions, WorkloadRun } from "../workload.js";

export interface ProgramLoad {
  readonly source: (random: Random) => TaskSource;
  readonly readShare: number;
  /** Default: none. */
  readonly finalReads?: WorkloadRun["finalReads"];
}

interface About extends Pick<Workload, "name" | "description" | "checker" | "functions"> {
  readonly options?: readonly OwnOption[];
  /** Requests start in pairs, because a fast program would never see two at once. */
  readonly overlaps?: boolean;
}

export function programWorkload(
  { options = [], overlaps = false, ...about }: About,
  begin: (beginning: Beginning) => ProgramLoad,
): Workload {
  // The checkers of these models demand their own evidence, so a few answers are enough.
  const floors = ({ ratePerS, timeLimitMs }: WorkloadOptions) => ({
    completedOperations: Math.max(2, Math.min(20, Math.floor((ratePerS * timeLimitMs) / 10_000))),
    operationsPerNode: 0,
  });
  const table = [...options, ...shapeOptions, { ...burstOption, default: overlaps ? 2 : 1 }];
  return generatedWorkload({ ...about, checker: withCauses(about.checker), floors }, table, (beginning) => {
    const { source, readShare, finalReads: last = () => finalReads([], [], 0) } = begin(beginning);
    const { seed, own } = beginning;
    const load = new TaskLoad(
      source,
      { ...beginning.options, allThreadsWrite: true },
      about.name,
      seed,
      readShare,
      own("burst"),
    );
    return { load, keys: () => [], finalReads: last };
  });
}

/** A task of one request. */
export const once = (name: string, input: JsonValue = null, key: JsonValue = null): Task => ({
  first: { function: name, key, input },
  after: () => null,
});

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
