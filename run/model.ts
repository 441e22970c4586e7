// What a run is judged by.
import { isTransactionModel } from "../checker/index.js";
import type { System } from "../cluster/index.js";
import type { Plan } from "./plan.js";
import { workloadsOn } from "../plan/resolve-plan.js";

/** The system's model. A system with transactions has several, so the workload decides then. */
export function modelOf({ workload, on }: Pick<Plan, "workload" | "on">, { model }: Pick<System, "model">): string {
  const ofWorkload = workloadsOn(on).get(workload.name)?.model ?? model;
  return [ofWorkload, model].some(isTransactionModel) ? ofWorkload : model;
}
