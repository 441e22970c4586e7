// Sets the test-strength requirements of a test: the minimums and limits that a run must keep to be valid.
//
// Each row in checker/strength/requirements.ts gives a default for the planned test. Some requirements hold only if the
// faults come from a preset, such as `standard`, and only if the run is long and fast enough to meet them. If such a
// requirement is waived, the plan keeps the reason. The user's own `requirements` replace any default.
import { allowsStaleReads, consistencyNamed, isWeaker, judgesRegisters, spansKeys } from "../../checker/index.js";
import {
  requiredRequirements,
  requirementNames,
  requirementTable,
  maxRunnerLagMs,
  nodeIsUnknown,
} from "../../checker/index.js";
import type {
  RequirementName,
  Requirements,
  RequirementsBeyond,
  PlannedShare,
  PlannedTest,
  WorkloadFacts,
} from "../../checker/index.js";
import { servingOf } from "../../cluster/index.js";
import {
  faultsOf,
  fitsFewElections,
  isBackToBack,
  kindsWith,
  shortestFaultMs,
  hasBursts,
  unseatsLeader,
  type Schedule,
} from "../../nemesis/index.js";
import { hasTransactions, partsOf, type Workload, type WorkloadOptions } from "../../workloads/index.js";
import { UsageError } from "../../common/index.js";
import type { Plan } from "./plan.js";
import type { RunningWorkload } from "./sharing.js";
import type { CompleteTest } from "./test.js";

/**
 * Requirements that ask for nearly nothing. They are for runs that are one of many, and so need not be strong alone.
 */
export const noRequirements: Requirements = {
  completed_operations: 0,
  confirmed_faults: 0,
  operations_per_node: 0,
  max_info_share: 1,
  max_runner_lag_ms: maxRunnerLagMs,
};

/**
 * A run that is shorter or slower than these two limits cannot meet the requirements of presets. A run with
 * `--rate max` is treated as if its rate were `minRatePerS`.
 */
const minTimeMs = 20_000;
const minRatePerS = 100;
/**
 * With several workloads, the requirements that need many operations are those of each workload. Back-to-back trials
 * waive the rest of them, so such a run keeps the requirements of presets down to this rate.
 */
const minRateOfSeveralPerS = 40;
/** An application does much work for each id that it accepts, and each id is judged by itself. So it needs few of them. */
const minRateOfApplicationPerS = 10;
/** A load of bursts offers about this many operations a second, whatever the rate of its plan. */
const rateOfBurstsPerS = 20;
const tooFewOperations = (limitPerS: number): string => `there are fewer than ${limitPerS} operations/s`;

/**
 * The lowest rate at which a run with back-to-back trials and these workloads keeps the requirements of presets.
 */
export function minBackToBackRatePerS(workloads: readonly Pick<Workload, "awaitsEffects">[]): number {
  if (workloads.length > 1) return minRateOfSeveralPerS;
  return workloads[0]?.awaitsEffects === true ? minRateOfApplicationPerS : minRatePerS;
}

const faultsAreBrief = "each fault is brief, and reads follow it";
const mayLeadAgain = "a restarted leader may lead again";

/** The requirements that no run with back-to-back trials can promise to meet, each with the reason. */
const waivedIfBackToBack: RequirementsBeyond = {
  leader_changes_open: mayLeadAgain,
  sent_to_deposed: mayLeadAgain,
  in_flight_at_fault: faultsAreBrief,
  called_during_fault: faultsAreBrief,
  exposing_read_share: "indeterminate writes stay open, so only the number of exposing reads counts",
};

/** No fault is certain to depose a leader that an operator appoints, so no requirement may count on that. */
type TestOnCluster = CompleteTest & { readonly isLeaderAppointed?: boolean };

export interface PlannedRequirements {
  readonly requirements: Requirements;
  /** Why each requirement of presets is waived. Absent if the faults do not come from a preset. */
  readonly requirements_not_asked?: Record<string, string>;
  /**
   * Whether a load that can come in bursts must do so. Bursts make operations overlap even while the system is fast.
   */
  readonly needsBursts: boolean;
}

/** Throws UsageError for a requirement that the test cannot measure. */
export function requirementsOf(
  test: TestOnCluster,
  loadOptions: WorkloadOptions,
  replication: number,
  schedule: Schedule,
): PlannedRequirements {
  const options = loadOptions.ratePerS === Infinity ? { ...loadOptions, ratePerS: minRatePerS } : loadOptions;
  const { workload, nemesis } = test;
  // Only a preset has `requirementsBeyond`: the requirements that its faults cannot meet, each with the reason.
  const isPreset =
    nemesis?.requirementsBeyond !== undefined && workload.ownFaults == null && workload.requirements === undefined;
  const whyAllWaived = whyNoPresetRequirements(test, options, schedule);
  const hasPresetRequirements = isPreset && whyAllWaived === false;
  const planned = { ...plannedTestOf(test, options, replication, schedule), hasPresetRequirements };
  assertMeasurable(test, planned);

  const waived: Record<string, string> = hasPresetRequirements
    ? {
        ...waivedByModel(test),
        ...workload.requirementsBeyond,
        ...(planned.isBackToBack && waivedIfBackToBack),
        ...nemesis.requirementsBeyond,
      }
    : {};
  const defaults: Partial<Record<RequirementName, number>> = {};
  for (const name of requirementNames()) {
    const { default: byDefault, isOfPresets = false, ofFunction, waiver } = requirementTable()[name];
    if (ofFunction !== undefined && !workload.functions.includes(ofFunction)) continue;

    const whyWaived = isOfPresets && (whyAllWaived || waived[name] || (waiver?.(planned) ?? false));
    const value = typeof byDefault === "number" ? byDefault : byDefault(planned);
    if (whyWaived !== false) waived[name] = whyWaived;
    else if (value !== undefined && (isPreset || !isOfPresets)) defaults[name] = value;
  }

  const requirements: Requirements = { ...noRequirements, ...defaults, ...test.requirements };
  return { requirements, ...(isPreset ? { requirements_not_asked: waived } : {}), needsBursts: hasPresetRequirements };
}

/** The requirements of a run or of one workload, in the form in which the judge takes them. */
type JudgedRequirements = Required<Pick<WorkloadFacts, "requirements" | "waivedRequirements">>;

/**
 * What one of several workloads must meet by itself. This follows from the plan's requirements, so whoever changes
 * those changes them for all workloads.
 */
export function requirementsOfWorkload(
  plan: Plan,
  { workload, options, rateShare }: RunningWorkload,
): JudgedRequirements {
  const share: PlannedShare = {
    rateShare,
    threadShare: options.concurrency / plan.concurrency,
    hasTransactions: hasTransactions(workload),
    ordersAcrossKeys: ordersAcrossKeys(workload, options.consistency),
    needsReads: needsReads(workload),
  };
  const whyTooSlow = options.ratePerS < minRatePerS ? tooFewOperations(minRatePerS) : undefined;

  const requirements: Partial<Record<RequirementName, number>> = {};
  const waivedRequirements: Record<string, string> = {};
  for (const name of requirementNames()) {
    const { ofWorkload, isOfPresets = false, followsRate = false } = requirementTable()[name];
    const ofRun = plan.requirements[name];
    const value = ofRun === undefined ? undefined : ofWorkload?.(ofRun, share);
    if (value === undefined) continue;

    const whyUnreachable = workload.requirementsBeyond?.[name] ?? (followsRate ? undefined : whyTooSlow);
    const whyWaived = isOfPresets ? whyUnreachable : undefined;
    if (whyWaived === undefined) requirements[name] = value;
    else waivedRequirements[name] = whyWaived;
  }
  return { requirements, waivedRequirements };
}

/**
 * What a run with several workloads must meet as a whole. An optional requirement of workloads has no meaning there.
 */
export function requirementsOfWhole(requirements: Partial<Requirements>): Partial<Requirements> {
  const isOfWorkloads = (name: string): boolean =>
    !(name in requiredRequirements) && requirementTable()[name as RequirementName].ofWorkload !== undefined;
  return Object.fromEntries(Object.entries(requirements).filter(([name]) => !isOfWorkloads(name)));
}

const needsReads = ({ requirementsBeyond }: Workload): boolean => requirementsBeyond?.reads_after_fault === undefined;

const ordersAcrossKeys = ({ checker }: Workload, model: string | undefined): boolean =>
  isWeaker(model) && spansKeys(model) && judgesRegisters(checker);

/** The consistency model that the user or the system names, if any. */
function modelOf({ system, consistency }: CompleteTest): string | undefined {
  const stated = consistency ?? system.defaults?.consistency;
  return stated === undefined ? undefined : (consistencyNamed(stated) ?? undefined);
}

/** The requirements that do not apply because the consistency model is weaker than linearizability, and why. */
function waivedByModel(test: CompleteTest): Record<string, string> {
  const model = modelOf(test);
  if (!isWeaker(model)) return {};

  const why = "only linearizability has this measure";
  const waived = { exposing_read_share: why, exposing_reads_near_faults: why };
  const looksBetweenKeys = allowsStaleReads(model) && !hasTransactions(test.workload);
  return looksBetweenKeys
    ? { ...waived, mean_concurrency: "the model allows a read to miss any concurrent write" }
    : waived;
}

/** Why the run cannot meet any requirement of presets, or false if it can. */
function whyNoPresetRequirements(
  { on, workload }: CompleteTest,
  { timeLimitMs, ratePerS }: WorkloadOptions,
  schedule: Schedule,
): string | false {
  if (on.isVirtual === true) return "in virtual time, where a run is one of thousands";
  if (timeLimitMs < minTimeMs) return `the run is shorter than ${minTimeMs / 1000} s`;

  const limitPerS = isBackToBack(schedule) ? minBackToBackRatePerS(partsOf(workload)) : minRatePerS;
  return ratePerS < limitPerS && tooFewOperations(limitPerS);
}

/** The facts about a test from which the rows of the requirements compute their defaults. */
function plannedTestOf(
  test: TestOnCluster,
  options: WorkloadOptions,
  replication: number,
  schedule: Schedule,
): Omit<PlannedTest, "hasPresetRequirements"> {
  const { system, on, workload, load, requirements } = test;
  const { timeLimitMs, ratePerS } = options;
  const { electionTimeoutMs } = system.timing;
  const model = modelOf(test);
  const kinds = kindsWith(system.faults);
  const faults = faultsOf(schedule);
  const deposing = faults.filter((fault) => fault.for_ms >= shortestFaultMs(options) && unseatsLeader(fault, kinds));
  const nodes = options.groups.flatMap(({ members, spares = [] }) => [...members, ...spares]);
  const { servers, clientsRoute, onlyLeaderServes } = servingOf(system, nodes);

  const offeredPerS = hasBursts(schedule) ? Math.min(ratePerS, rateOfBurstsPerS) : ratePerS;
  // If only leaders serve, only their share of the load is expected to succeed, and a follower may complete nothing.
  const operations = (timeLimitMs / 1000) * (offeredPerS / (onlyLeaderServes ? replication : 1));

  return {
    timeLimitMs,
    ratePerS,
    isRateGuessed:
      system.clientCommand !== undefined && (load?.ratePerS ?? requirements?.completed_operations) === undefined,
    operations,
    // Each node must complete a twentieth of its even share.
    operationsPerNode: onlyLeaderServes ? 0 : Math.max(1, Math.floor(operations / options.nodes.length / 20)),
    scripted: workload.requirements?.(options),
    workloadCount: partsOf(workload).length,
    hasTransactions: hasTransactions(workload),
    ordersAcrossKeys: partsOf(workload).some((part) => ordersAcrossKeys(part, model)),
    needsReads: needsReads(workload),
    faults: faults.map(({ kind }) => kind),
    // No node can replace the leader of a group of one.
    deposingFaults: replication === 1 ? 0 : deposing.length,
    isBackToBack: isBackToBack(schedule),
    faultsOverlap: schedule.type === "overlapping",
    isVirtual: on.isVirtual === true,
    electsLeaders: system.electsLeaders === true && test.isLeaderAppointed !== true,
    electionTimeoutMs,
    operationTimeoutMs: options.operationTimeoutMs,
    hasBursts: hasBursts(schedule),
    fitsFewElections: fitsFewElections({ timeLimitMs, electionTimeoutMs }),
    allNodesServe: nodes.every((node) => servers.includes(node)),
    clientsRoute,
    mustRecover: system.guaranteesRecovery !== false,
  };
}

/** Throws UsageError if the test has a requirement that its run could not measure. */
function assertMeasurable({ requirements = {}, workload }: CompleteTest, planned: PlannedTest): void {
  const perNode = requirementNames().find(
    (name) => requirementTable()[name].isPerNode === true && (requirements[name] ?? 0) > 0,
  );
  if (planned.clientsRoute && perNode !== undefined)
    throw new UsageError(`requirements.${perNode} cannot be measured: ${nodeIsUnknown}`, "leave this requirement out");

  const withoutReads = partsOf(workload).find((part) => needsReads(part) && part.reads?.length === 0);
  if (planned.isBackToBack && withoutReads !== undefined)
    throw new UsageError(
      `these faults wait until the system answers reads again, but the workload ${withoutReads.name} has no reads`,
      "list a function of the workload in its field `reads`, or use --nemesis crash-point",
    );
}
