// Chooses the consistency model that a run requires. The workload's checker, the user and the system's `defaults` may
// each name one, in this order of precedence. A model that the workload cannot check is refused, unless it is only the
// system's default and does not apply to this workload.
import { consistencyModels, consistencyNamed, defaultIsolation, isolationLevelNamed } from "../../checker/index.js";
import { isWeaker, judgesRegisters, problemOfLevel, whyNoLevel } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { consumerIsolations, transactionFunction } from "../../history/index.js";
import {
  consistencyOfPart,
  firstTransactionWorkload,
  hasLogTransactions,
  hasTransactions,
  type Workload,
} from "../../workloads/index.js";
import { UsageError } from "../../common/index.js";
import type { Plan } from "./plan.js";
import type { CompleteTest } from "./test.js";

/**
 * The plan's `convergence`, which says whether replicas must agree in the end. The field is absent if they must. Throws
 * UsageError if it is off under eventual consistency, because nothing would be left to judge.
 */
export function convergenceOf(test: CompleteTest): Pick<Plan, "convergence"> {
  const convergence = test.convergence ?? test.system.defaults?.convergence;
  if (convergence !== "off") return {};

  const consistency = test.consistency ?? test.system.defaults?.consistency;
  if (consistency !== "eventual") return { convergence: "off" };
  throw new UsageError(
    "consistency eventual promises only convergence, so --convergence off would leave nothing to check",
    "leave out --convergence off, or choose another --consistency",
  );
}

/**
 * The model that each of several workloads would have in a run of its own. The user names one model for all of them. If
 * only some have transactions, an isolation level is taken to be meant for those, and `linearizable` for the others.
 */
export function modelsOfParts(
  parts: readonly Workload[],
  system: System,
  requested: string | undefined,
): readonly Plan["consistency"][] {
  const fits = (part: Workload): boolean => isWeaker(requested) || consistencyOfPart(part, requested) !== undefined;
  const requestOf = (part: Workload) => (fits(part) || !parts.some(fits) ? requested : undefined);
  return parts.map((part) => consistencyOf(part, system, requestOf(part)).consistency);
}

/**
 * The plan's `consistency`, which is absent if the workload's checker keeps its own rules. `requested` is the user's
 * choice. Throws UsageError if the model is unknown, or if the workload would require something else.
 */
export function consistencyOf(workload: Workload, system: System, requested?: string): Pick<Plan, "consistency"> {
  const { name, checker, functions, parts } = workload;
  if (parts !== undefined) {
    // Workloads that share a cluster agree on their model (sharing.ts). Linearizability goes without saying.
    const models = modelsOfParts(parts, system, requested).filter((model) => model !== undefined);
    const consistency = models.find((model) => model !== "linearizable") ?? models[0];
    return consistency === undefined ? {} : { consistency };
  }

  const { defaults = {} } = system;
  if ("isolation" in defaults) throw new UsageError("system.defaults.isolation: unknown field", 'write "consistency"');
  if (checker.level !== undefined && requested !== undefined && requested !== checker.level)
    throw new UsageError(
      `--consistency: the checker of the workload ${name} requires ${checker.level}`,
      "leave --consistency out, or choose another --workload",
    );

  const stated = checker.level ?? requested ?? defaults.consistency;
  const model = stated === undefined ? "linearizable" : consistencyNamed(stated);
  if (model === null) throw new UsageError(whyNoLevel(String(stated), consistencyModels));

  // The consumers of logs have only two levels. Any other claim of the system is about its other functions.
  if (hasLogTransactions(workload)) {
    const problem = requested === undefined ? null : problemOfLevel(name, { levels: consumerIsolations }, model);
    if (problem !== null) throw new UsageError(`--consistency: the workload ${problem}`);
    return { consistency: consumerIsolations.find((level) => level === model) ?? consumerIsolations[0] };
  }

  // Transactions need an isolation level.
  if (hasTransactions(workload) || checker.level !== undefined) {
    const level = requested === undefined && model === "linearizable" ? defaultIsolation : isolationLevelNamed(model);
    if (level === null)
      throw new UsageError(
        `the workload ${name} has transactions, so it needs an isolation level: ${whyNoLevel(model)}`,
      );
    return { consistency: level };
  }

  // Models weaker than linearizability are defined only for registers, and only those with one order of all
  // operations also for a cas.
  const allowsFunctions = !functions.includes("cas") || model === "ordered-sequential" || model === "sequential";
  const allowsWeakerModels = judgesRegisters(checker) && allowsFunctions && workload.ownFaults == null;
  if (model === "linearizable" || (isWeaker(model) && allowsWeakerModels)) return stated ? { consistency: model } : {};

  // The model does not fit the workload. If it is only the system's claim, it may simply not apply: a user's checker
  // has its own rules, and what a system claims of its transactions says nothing of its other functions.
  const hasUserChecker = (checker.model ?? checker.functions) === undefined;
  const isAboutOtherFunctions = system.functions.includes(transactionFunction) || !functions.includes("put");
  const isClaimIrrelevant = hasUserChecker || (!isWeaker(model) && isAboutOtherFunctions) || model === defaultIsolation;
  if (requested === undefined && isClaimIrrelevant) return {};

  const mismatch = isWeaker(model) ? "needs a stronger consistency model" : "has no transactions";
  const fittingWorkload = isWeaker(model) ? "read-write" : firstTransactionWorkload()?.name;
  const otherWorkload = fittingWorkload === undefined ? "" : `--workload ${fittingWorkload}, or `;
  const hint = `use ${otherWorkload}another --consistency (docs/models.md#consistency-models)`;
  throw new UsageError(`consistency ${model}: the workload ${name} ${mismatch}`, hint);
}
