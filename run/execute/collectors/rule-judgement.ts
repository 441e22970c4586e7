// Gives the history to the client's own rule while that client still runs, and records its answer for the checker of the
// workload `rule` (workloads/rule/checker.ts).
import type { Collector, CollectorContext } from "./collector.js";

export function collectRuleJudgement({ test, cluster, recording }: CollectorContext): Collector | null {
  if (test.workload.asksRule !== true) return null;

  return {
    async afterFinalReads({ history }) {
      const operations = Array.from(history, (operation) => ({ ...operation, phase: history.phase(operation.index) }));
      const detail = await cluster.clients?.rule?.judge(operations, test.plan.checker.time_ms);
      if (detail !== undefined) recording.record({ type: "runner", what: "rule-judged", detail });
    },
  };
}
