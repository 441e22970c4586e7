// The table of test-strength requirements. A run that finds no violation is valid only if it could have found one, so
// it must keep some minimums and limits, such as a number of completed operations. Otherwise it is unknown.
//
// One row declares each requirement: how it is measured, its default for a planned test, and the cause that a miss
// suggests. A plan lists the values under `requirements`. Plans, their schemas, verdicts, the report and
// docs/verdict.md#test-strength all follow from these rows.
import type { Cause } from "../common/causes.js";
import { roundedRatio } from "../common/values.js";
import * as measure from "./measurements.js";
import { runnerLag } from "./runner-lag.js";
import { fromExtensions } from "../../common/index.js";

/** What is known of a test before it runs. The defaults depend on nothing else. */
export interface PlannedTest {
  readonly timeLimitMs: number;
  readonly ratePerS: number;
  /** Minos chose the rate and the minimum of operations for a client that it does not know, and that may be slow. */
  readonly isRateGuessed: boolean;
  /** The number of operations that the load offers to the nodes that serve. */
  readonly operations: number;
  /** The number of operations that each node must complete if faults leave it enough time. */
  readonly operationsPerNode: number;
  /** The minimums that a workload with a fixed script, for example, states itself. These replace the computed ones. */
  readonly scripted?: { readonly completedOperations: number; readonly operationsPerNode: number } | undefined;
  /** The number of workloads that run at the same time. */
  readonly workloadCount: number;
  readonly hasTransactions: boolean;
  /** Whether gets and puts are judged by a model that allows stale reads, but orders operations on different keys. */
  readonly ordersAcrossKeys: boolean;
  /** Whether the workload needs reads to reveal a lost write. */
  readonly needsReads: boolean;
  /** The kind of each planned fault, such as "partition". */
  readonly faults: readonly string[];
  /** The number of faults that force an election. */
  readonly deposingFaults: number;
  /**
   * Whether trials follow each other back to back. The system is then down for much of the time, and the time limit
   * ends the run before most of the planned faults have begun.
   */
  readonly isBackToBack: boolean;
  /** Whether faults may overlap. A fault is then skipped while another one holds its targets. */
  readonly faultsOverlap: boolean;
  /** Whether the requirements with `isOfPresets` apply to this test. */
  readonly hasPresetRequirements: boolean;
  /** Whether the run is simulated in virtual time. */
  readonly isVirtual: boolean;
  readonly electsLeaders: boolean;
  readonly electionTimeoutMs: number;
  readonly operationTimeoutMs: number;
  /** Whether the load rests between bursts in some trial. */
  readonly hasBursts: boolean;
  /** Whether elections are so slow that only a few fit into the run. */
  readonly fitsFewElections: boolean;
  /** Whether every node gets clients. */
  readonly allNodesServe: boolean;
  /** Whether the clients choose their nodes by themselves. */
  readonly clientsRoute: boolean;
  /**
   * Whether the system promises to answer again after a fault. If not, any number of operations may be indeterminate.
   */
  readonly mustRecover: boolean;
}

/** One of the workloads of a run that has several. The facts of `PlannedTest` are those of this workload. */
export interface PlannedShare extends Pick<PlannedTest, "hasTransactions" | "ordersAcrossKeys" | "needsReads"> {
  /** The workload's parts of the run's rate and of its threads, each from 0 to 1. */
  readonly rateShare: number;
  readonly threadShare: number;
}

/**
 * A minimum for a measure, or a limit if the requirement's name begins with `max_`. In a verdict, the measure's id is
 * that name without the prefix.
 */
export interface Requirement {
  /** The unit, name and meaning of the requirement's measure. */
  readonly description: readonly [unit: string, name: string, meaning: string];
  /** Computes the measure. Null for those that corruptions.ts computes from damaged copies of the history. */
  readonly measure: ((run: measure.MeasuredRun) => number) | null;
  /**
   * The value for a plan that sets none. A function returns undefined if the requirement does not apply to the test.
   */
  readonly default: number | ((test: PlannedTest) => number | undefined);
  /** Why a run misses the requirement, unless diagnosis.ts finds a deeper cause. A function may add evidence. */
  readonly cause: Cause | ((run: measure.MeasuredRun) => measure.Diagnosis);
  /**
   * The requirement applies only to long runs on real nodes whose faults come from a preset, a named nemesis such as
   * `standard`. A preset or a workload that cannot meet the requirement lists it in its field `requirementsBeyond`, and
   * the requirement is then waived.
   */
  readonly isOfPresets?: true;
  /** The default applies only to a workload that calls the function of this name. */
  readonly ofFunction?: string;
  /** For a requirement of presets: why this test cannot meet it, or false if it can. */
  readonly waiver?: (test: PlannedTest) => string | false;
  /** The requirement cannot be measured if the clients choose their nodes. */
  readonly isPerNode?: true;
  /** The minimum counts successes over the whole load, so it falls by the share that outages took (outages.ts). */
  readonly excusesOutages?: true;
  /**
   * Set if each of several workloads must meet the requirement by itself. Takes the plan's value, and returns the value
   * for one workload, or undefined if the requirement does not apply to it.
   */
  readonly ofWorkload?: (value: number, share: PlannedShare) => number | undefined;
  /** For a requirement of presets: `ofWorkload` lowers it with the rate, so even a slow workload must meet it. */
  readonly followsRate?: true;
}

/** A workload's part of a required count is never below this, unless the whole run needs less. */
const minCountOfWorkload = 5;
/** In no workload may more than this share of the operations be indeterminate, unless the plan allows that. */
const maxInfoShareOfWorkload = 0.5;

// Each of the next two is an `ofWorkload`.
const unchanged = (value: number): number => value;
export const byRateShare = (count: number, { rateShare }: PlannedShare): number =>
  Math.max(Math.min(count, minCountOfWorkload), Math.floor(count * rateShare));

/** The default limit for the longest time that Minos itself may wait for a processor. */
export const maxRunnerLagMs = 2000;

/**
 * The completed operations that a run with back-to-back trials needs: 5 % of those offered, but at most 20 for
 * each fault.
 */
const operationsBetweenTrials = ({ operations, faults }: PlannedTest): number =>
  Math.max(1, Math.min(Math.floor(operations / 20), 20 * faults.length));

/** The reason for waiving a requirement that counts operations by node. */
export const nodeIsUnknown = "the clients choose their nodes by themselves";
// Each of the next two is a `waiver`: it returns the reason why a requirement does not apply, or false.
const withoutNodes = (test: PlannedTest) => test.clientsRoute && nodeIsUnknown;
const withoutLeaders = (test: PlannedTest) => !test.electsLeaders && "the system does not say that it elects leaders";

/** Every plan has these requirements. */
export const requiredRequirements = {
  completed_operations: {
    description: ["operations", "completed operations", "an operation counts if its outcome is ok"],
    measure: ({ history }) => history.count((index) => history.outcome(index) === "ok"),
    default(test) {
      if (test.isBackToBack) return operationsBetweenTrials(test);
      // A quarter of the offered operations must succeed, or 5 % if the rate may be too high for the client.
      const offeredPerCompleted = test.isRateGuessed ? 20 : 4;
      return test.scripted?.completedOperations ?? Math.max(1, Math.floor(test.operations / offeredPerCompleted));
    },
    cause: "too-short",
    excusesOutages: true,
    ofWorkload: byRateShare,
  },
  confirmed_faults: {
    description: ["faults", "confirmed faults", "a fault counts if Minos saw it take effect, and saw it end"],
    measure: ({ faults }) => faults.filter((fault) => fault.confirmedOn !== null && fault.confirmedOff !== null).length,
    default({ isBackToBack, faultsOverlap, faults }) {
      // With back-to-back trials, the time limit ends the run before most have begun. Overlapping faults take each
      // other's targets, so many are skipped. In both cases, only some of the planned faults are required.
      if (isBackToBack) return Math.min(faults.length, 3);
      return faultsOverlap ? Math.ceil(faults.length / 4) : faults.length;
    },
    cause: "too-short",
  },
  operations_per_node: {
    description: [
      "operations",
      "fewest completed operations on a node",
      "a node that is never asked cannot give a wrong answer",
    ],
    measure: ({ history, nodes }) => Math.min(...nodes.map((node) => measure.servedBy(history, node))),
    default(test) {
      if (test.clientsRoute) return 0;
      // With back-to-back trials, the minimum of each node falls by the same factor as that of the whole run.
      if (test.isBackToBack)
        return Math.ceil((test.operationsPerNode * operationsBetweenTrials(test)) / test.operations);
      return test.scripted?.operationsPerNode ?? test.operationsPerNode;
    },
    cause: measure.whyNodeIsIdle,
    isPerNode: true,
    excusesOutages: true,
    ofWorkload: byRateShare,
  },
  max_info_share: {
    description: [
      "share",
      "share of indeterminate operations",
      "such an operation can explain almost any answer; those made while the faults left no quorum do not count",
    ],
    measure: measure.infoShare,
    default({ isBackToBack, mustRecover, workloadCount }) {
      if (isBackToBack) return 0.5;
      // Each further workload adds about half as many threads as the first one has, and no rate.
      return mustRecover ? Math.min(maxInfoShareOfWorkload, (workloadCount + 1) / 20) : 1;
    },
    cause: measure.whyIndeterminate,
    // While the system hangs, each thread times out again and again, whatever its rate. So a workload with many threads
    // for its rate has a larger share of indeterminate operations than the run has.
    ofWorkload: (limit, { threadShare, rateShare }) =>
      Math.max(limit, Math.min(maxInfoShareOfWorkload, roundedRatio(limit * threadShare, rateShare))),
  },
  max_runner_lag_ms: {
    description: ["ms", "runner lag", "this is the longest time that Minos itself waited for a processor"],
    measure: ({ history }) => runnerLag(history.others).worstMs,
    default({ mustRecover, timeLimitMs }) {
      if (mustRecover) return maxRunnerLagMs;
      // In this case a stall of the runner (the Minos process) may last half of the run. The limit is never below one
      // second, and never above two.
      const halfOfRunMs = Math.max(maxRunnerLagMs, timeLimitMs) / 2;
      return Math.min(maxRunnerLagMs, halfOfRunMs);
    },
    cause: "runner-starved",
  },
} as const satisfies Record<string, Requirement>;

/** The requirements of test strength that are measured only if the plan sets or waives them. */
export const optionalRequirements = {
  completed_share: {
    description: [
      "share",
      "completed share",
      "this compares the completed operations with what the rate and the median latency allowed between the faults",
    ],
    measure: measure.completedShare,
    // If Minos has guessed the rate, it asks for few `completed_operations`, so that a slow system can pass. A fast
    // system that is down most of the time would then pass too. This requirement prevents that.
    default({ isRateGuessed, isBackToBack, scripted, operations, timeLimitMs, ratePerS }) {
      if (!isRateGuessed || isBackToBack || scripted) return undefined;
      // A quarter must succeed of that part of the load which goes to nodes that serve.
      const shareOfferedToServers = operations / ((timeLimitMs / 1000) * ratePerS);
      return shareOfferedToServers / 4;
    },
    cause: "too-short",
  },
  mean_concurrency: {
    description: [
      "operations",
      "mean concurrency on contended keys",
      "this is the number of operations in flight on one key at a time",
    ],
    measure: measure.meanConcurrency,
    default: 2,
    cause: "load-shows-little",
    isOfPresets: true,
    ofWorkload: unchanged,
  },
  contended_transactions: {
    description: [
      "operations",
      "contended transactions",
      "a committed transaction of several steps counts if it read a key while another tried to write it",
    ],
    measure: ({ history }) => measure.contendedTransactions(history),
    // Transactions that never touch a key at the same time test no isolation. So one in 200 of the offered transactions
    // must compete with another one, and at least five must.
    default({ hasTransactions, isBackToBack, mustRecover, timeLimitMs, ratePerS }) {
      if (!hasTransactions) return undefined;
      if (isBackToBack) return 5;
      return mustRecover ? Math.max(5, Math.floor(((timeLimitMs / 1000) * ratePerS) / 200)) : undefined;
    },
    cause: "load-shows-little",
    excusesOutages: true,
    ofWorkload: (count, share) => (share.hasTransactions ? byRateShare(count, share) : undefined),
  },
  in_flight_at_fault: {
    description: [
      "operations",
      "fewest operations in flight when a fault began",
      "a fault that interrupts nothing tests nothing; if a run has more than ten faults, only the ten busiest count",
    ],
    measure: measure.fewestInFlight,
    default: 1,
    cause: "faults-met-no-load",
    isOfPresets: true,
  },
  called_during_fault: {
    description: [
      "operations",
      "fewest operations invoked during a fault",
      "a series of faults counts as one fault, and so do faults that overlap on the same nodes",
    ],
    measure: measure.fewestCalled,
    default: 10,
    cause: "faults-met-no-load",
    isOfPresets: true,
  },
  loaded_step_share: {
    description: [
      "share",
      "share of the faults' starts and heals that met an operation",
      "a load of bursts tests only these moments; an operation counts if it is in flight within 250 ms of one",
    ],
    measure: measure.loadedStepShare,
    default: ({ hasBursts }) => (hasBursts ? 0.75 : undefined),
    cause: "faults-met-no-load",
  },
  reads_after_fault: {
    description: [
      "operations",
      "fewest completed reads after a fault",
      "only a read reveals a lost write; the read must come before the next sequence begins",
    ],
    measure: measure.fewestReadsAfter,
    default: ({ isBackToBack, needsReads }) => (isBackToBack && needsReads ? 1 : undefined),
    cause: "load-shows-little",
    ofWorkload: (count, { needsReads }) => (needsReads ? count : undefined),
  },
  leader_changes_open: {
    description: ["changes", "leader changes with operations in flight", "a new leader could lose these operations"],
    measure: measure.leaderChangesUnderLoad,
    // Three leader changes are required, or fewer if the run has too few faults or too little time for elections.
    default: (test) => Math.min(3, test.fitsFewElections ? Math.max(1, test.deposingFaults) : test.faults.length),
    cause: measure.whyLeaderStayed,
    isOfPresets: true,
    waiver: withoutLeaders,
  },
  leaders_deposed: {
    description: ["faults", "faults that deposed a leader", "without a new leader, no election is tested"],
    measure: measure.leadersDeposed,
    default: (test) =>
      !test.isVirtual && test.electsLeaders && test.deposingFaults > 0 && !test.isBackToBack ? 1 : undefined,
    cause: measure.whyLeaderStayed,
  },
  sent_to_deposed: {
    description: [
      "operations",
      "operations sent to a deposed leader",
      "an operation counts if it was sent within a second after a new leader took over",
    ],
    measure: measure.sentToDeposed,
    default: 5,
    cause: measure.whyFewSentToDeposed,
    isOfPresets: true,
    waiver: (test) =>
      withoutLeaders(test) || withoutNodes(test) || (!test.allNodesServe && "a node that gets no clients may lead"),
    isPerNode: true,
  },
  cut_links_proved: {
    description: [
      "share",
      "share of partitioned links that blocked traffic",
      "a link counts if bytes were sent and none arrived, or a connection was refused, in each direction that was cut; without partitions, the share is 1",
    ],
    measure: measure.provedCutShare,
    default: 1,
    cause: "fault-unconfirmed",
    isOfPresets: true,
    waiver: ({ faults }) => !faults.includes("partition") && "the seed drew no fault that cuts links",
  },
  node_share: {
    description: ["share", "smallest share of operations on a node", "a node with few operations is hardly tested"],
    measure: measure.minNodeShare,
    default: 0.05,
    cause: measure.whyNodeIsIdle,
    ofWorkload: unchanged,
    isOfPresets: true,
    waiver: withoutNodes,
    isPerNode: true,
  },
  max_runner_lag_p99_ms: {
    description: [
      "ms",
      "p99 of the runner's lag",
      "in 99 % of the samples, Minos waited no longer than this for a processor",
    ],
    measure: ({ history }) => runnerLag(history.others).p99Ms,
    // The nodes and the runner share the processors, so the runner's lag is often as large as an operation's latency.
    // The lag only has to stay well below an election timeout, so the limit is half of one. The limit is never below
    // 250 ms, which is the value for the key-value store that comes with Minos.
    // A run with bursts shares its machine with others, whose work must not make its operations time out either.
    default({ hasPresetRequirements, hasBursts, electionTimeoutMs, operationTimeoutMs }) {
      if (hasBursts) return Math.max(250, Math.min(electionTimeoutMs, operationTimeoutMs) / 2);
      return hasPresetRequirements ? Math.max(250, electionTimeoutMs / 2) : undefined;
    },
    cause: "runner-starved",
  },
  exposing_read_share: {
    description: [
      "share",
      "share of reads that could detect a stale value",
      "a read counts if Minos would have found a violation had the read returned the previous value",
    ],
    measure: null,
    default: 0.3,
    cause: "load-shows-little",
    ofWorkload: unchanged,
    isOfPresets: true,
  },
  exposing_reads_near_faults: {
    description: [
      "reads",
      "reads near faults that could detect a stale value",
      "a read counts if it came during a fault, or within five election timeouts after it",
    ],
    measure: null,
    default: 50,
    cause: "load-shows-little",
    ofWorkload: byRateShare,
    followsRate: true,
    isOfPresets: true,
  },
} as const satisfies Record<string, Requirement>;

/** An extension adds the name of each of its requirements as a key, by declaration merging. */
export interface RequirementsOfExtensions {}

const ownRows = { ...requiredRequirements, ...optionalRequirements };
export type RequirementName = keyof typeof ownRows | keyof RequirementsOfExtensions;
export type RequirementUnit = (typeof ownRows)[keyof typeof ownRows]["description"][0];

/**
 * All requirements by their names. The first one that a run misses is the reason of its verdict. So those of the
 * extensions, which are about the load, come before those about the faults.
 */
export const requirementTable = fromExtensions(
  (extensions: readonly { requirements?: Readonly<Record<string, Requirement>> }[]) => {
    const own = Object.entries<Requirement>(ownRows);
    const added = extensions.flatMap(({ requirements = {} }) => Object.entries(requirements));
    const firstAboutFaults = own.findIndex(([, row]) => row === ownRows.in_flight_at_fault);
    return Object.fromEntries(own.toSpliced(firstAboutFaults, 0, ...added)) as Readonly<
      Record<RequirementName, Requirement>
    >;
  },
);

/** What `requirements` of a test or a plan file may name. */
export const requirementNames = () => Object.keys(requirementTable()) as readonly RequirementName[];

/** The minimums and limits of a plan. A run that misses one is unknown (docs/verdict.md#test-strength). */
export type Requirements = Readonly<
  Record<keyof typeof requiredRequirements, number> & Partial<Record<RequirementName, number>>
>;
/** The requirements that a preset or a workload cannot meet, each with the reason. */
export type RequirementsBeyond = Readonly<Partial<Record<RequirementName, string>>>;

/** The id of a requirement's measure, which is its name without the prefix `max_`. */
export type MeasureOfRequirement<Name = RequirementName> = Name extends `max_${infer Id}` ? Id : Name;
export const measureIdOf = (name: RequirementName) => name.replace(/^max_/, "") as MeasureOfRequirement;

/** The requirement of a measure, if it has one. */
export function requirementOfMeasure(id: string): Requirement | undefined {
  const name = requirementNames().find((candidate) => measureIdOf(candidate) === id);
  return name === undefined ? undefined : requirementTable()[name];
}
