import type { JudgeInput } from "../checker/index.js";
import type { StatusSample } from "../cluster/index.js";

/** Converts samples for the checker. The process stands in for a missing incarnation. */
export function judgedStatuses(samples: readonly StatusSample[]): NonNullable<JudgeInput["statuses"]> {
  return samples.map(({ time_ns, node, status, process }) => ({
    timeNs: time_ns,
    node,
    incarnation: status?.incarnation ?? process ?? undefined,
    groups: status?.groups ?? [],
  }));
}
