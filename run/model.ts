// What a run is judged by.
import { isTransactionModel } from "../checker/index.js";
import type { PreparedTest } from "./test.js";

/** The system's model. A system with transactions has several, so the workload decides then. */
export function modelOf({ workload, system }: Pick<PreparedTest, "workload" | "system">): string {
  return [workload.model, system.model].some(isTransactionModel) ? workload.model : system.model;
}
