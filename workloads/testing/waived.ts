// A waived requirement weakens a valid verdict, so the tests of the base and of each extension list those of its workloads.
import type { Workload } from "../workload.js";

/** The requirements of test strength that the workloads waive, by the name of each workload that waives any. */
export function waivedBy(workloads: Readonly<Record<string, Workload>>): Record<string, readonly string[]> {
  const rows = Object.values(workloads).map(
    ({ name, requirementsBeyond = {} }) => [name, Object.keys(requirementsBeyond)] as const,
  );
  return Object.fromEntries(rows.filter(([, requirements]) => requirements.length > 0));
}
