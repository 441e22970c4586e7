// Connects the fault `cells` (fault.ts) to its run. A fault gets only the cluster, and the cells also need the load, the
// history and the clients. So the observer of the application leaves those where the fault finds them.
import { faultsOf } from "../../../nemesis/index.js";
import type { CheckContext, Observer, RunContext } from "../../../run/index.js";
import type { RequestTrace } from "../requests/trace.js";
import type { BenchParts } from "./live/bench.js";
import { FollowedIds } from "./live/followed-ids.js";
import { CellLoad } from "./live/load.js";

/** The parts of each run with cells, by the trace of its cluster. */
export const partsOfRuns = new WeakMap<RequestTrace, BenchParts>();

export interface CellsObserver {
  readonly hooks: Pick<Observer, "wrapLoad" | "see">;
  /** Takes what the checks between trials get. */
  attach(context: CheckContext): void;
}

export function observeCells({ test, cluster, runtime }: RunContext): CellsObserver | null {
  const faults = faultsOf(test.plan.nemesis);
  const trace = cluster.serviceConnections?.trace;
  if (trace === undefined || !faults.some(({ kind }) => kind === "cells")) return null;

  const ids = new FollowedIds(test.system.servers ?? cluster.nodes, () => runtime.nowMs());
  let load: CellLoad | undefined;
  const hooks: CellsObserver["hooks"] = {
    wrapLoad(inner) {
      load = new CellLoad(
        inner,
        ids,
        faults.every(({ kind }) => kind === "cells"),
      );
      return load;
    },
    see(event) {
      if ("process" in event && event.function !== "submit") ids.openReads += event.type === "invoke" ? 1 : -1;
    },
  };

  return {
    hooks,
    attach(context) {
      const workload = context.workloads.find((running) => running.workload.awaitsEffects === true);
      const questions = context.openQuestions?.();
      if (load && workload && questions) partsOfRuns.set(trace, { context, workload, questions, ids, load });
    },
  };
}
