// What a run requires of a system, by the consistency model that it promises.
import { consistencyModels, consistencyNamed, defaultIsolation, isolationLevelNamed } from "../../checker/index.js";
import { isWeaker, judgesRegisters, whyNoLevel } from "../../checker/index.js";
import type { Plan, System } from "../../cluster/index.js";
import { transactionFunction } from "../../history/index.js";
import { hasTransactions, type Workload } from "../../workloads/index.js";
import { UsageError } from "../../common/index.js";
import type { CompleteTest } from "./test.js";

/** The plan's `convergence`. Throws UsageError if nothing would be left to judge. */
export function convergenceOf({
  system: { defaults },
  consistency,
  convergence,
}: CompleteTest): Pick<Plan, "convergence"> {
  if ((convergence ?? defaults?.convergence) !== "off") return {};
  if ((consistency ?? defaults?.consistency) !== "eventual") return { convergence: "off" };
  throw new UsageError("consistency eventual promises only convergence", "use --convergence on, or another model");
}

/** The plan's model. Throws UsageError if it is unknown, or if the workload would require something else. */
export function consistencyOf(workload: Workload, system: System, asked?: string): Pick<Plan, "consistency"> {
  const { name, checker, functions } = workload;
  const { defaults = {} } = system;
  if ("isolation" in defaults) throw new UsageError("system.defaults.isolation: unknown field", 'write "consistency"');
  if (checker.level !== undefined && (asked ?? checker.level) !== checker.level)
    throw new UsageError(`--consistency: the checker of the workload ${name} requires ${checker.level}`);
  const given = checker.level ?? asked ?? defaults.consistency;
  const model = given === undefined ? "linearizable" : consistencyNamed(given);
  if (model === null) throw new UsageError(whyNoLevel(String(given), consistencyModels));
  if (hasTransactions(workload) || checker.level !== undefined) {
    const level = asked === undefined && model === "linearizable" ? defaultIsolation : isolationLevelNamed(model);
    if (level === null) throw new UsageError(`the workload ${name} has transactions: ${whyNoLevel(model)}`);
    return { consistency: level };
  }
  const isCovered = judgesRegisters(checker) && !functions.includes("cas") && workload.ownFaults == null;
  if (model === "linearizable" || (isWeaker(model) && isCovered)) return given ? { consistency: model } : {};
  // What a system claims of its transactions says nothing of its other functions, and a user's checker has its own rules.
  const isOfOthers = system.functions.includes(transactionFunction) || !functions.includes("put");
  const isIdle = (checker.model ?? checker.functions) === undefined || (!isWeaker(model) && isOfOthers);
  if (asked === undefined && (isIdle || model === defaultIsolation)) return {};
  const [why, instead] = isWeaker(model) ? ["needs more", "read-write"] : ["has no transactions", "list-append"];
  const hint = `use --workload ${instead}, or another --consistency (docs/models.md#consistency-models)`;
  throw new UsageError(`consistency ${model}: the workload ${name} ${why}`, hint);
}
