// Which faults force an election. Schedules and test-strength requirements count them.
import { definitionOf, type Fault, type FaultKinds } from "./index.js";

/** Whether the fault should depose its group's leader. A glitch is too short for that. */
export function unseatsLeader(fault: Fault, kinds: FaultKinds): boolean {
  if (fault.glitch === true) return false;
  return definitionOf(fault, kinds).unseatsLeader?.(fault) ?? false;
}
