// Converts the nodes' statuses for the check that replicas agree. The execution uses this while the statuses come in,
// and the judge uses it at the end of the run.
import type { JudgeInput } from "../checker/index.js";
import type { StatusSample } from "../cluster/index.js";

/**
 * Converts samples into the form that the checker takes. An incarnation tells the processes of one node apart. If the
 * system reports none, the process that Minos has seen stands in for it.
 */
export function judgedStatuses(samples: readonly StatusSample[]): NonNullable<JudgeInput["statuses"]> {
  return samples.map(({ time_ns, node, status, process }) => ({
    timeNs: time_ns,
    node,
    incarnation: status?.incarnation ?? process ?? undefined,
    isReady: status?.ready === true,
    groups: status?.groups ?? [],
  }));
}
