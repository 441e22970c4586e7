// The test-strength requirements (`requirements` in a plan) that a valid run must meet. One row declares each.
// Plans, their schemas, verdicts, the report and docs/test-strength.md follow from these rows.
import type { Cause } from "../common/causes.js";
import * as measure from "./measurements.js";
import { runnerLag } from "./runner-lag.js";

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
  /** A scripted load states its own minimums. */
  readonly scripted?: { readonly completedOperations: number; readonly operationsPerNode: number } | undefined;
  readonly hasTransactions: boolean;
  readonly needsReads: boolean;
  /** The kind of each planned fault. */
  readonly faults: readonly string[];
  /** The number of faults that force an election. */
  readonly deposingFaults: number;
  /** Under paced faults, a system is down for much of the time, and the time limit drops most of a long list. */
  readonly isPaced: boolean;
  /** Overlapping faults are skipped while others hold their targets. */
  readonly faultsOverlap: boolean;
  readonly hasPresetRequirements: boolean;
  readonly isVirtual: boolean;
  readonly electsLeaders: boolean;
  readonly electionTimeoutMs: number;
  readonly fitsFewElections: boolean;
  readonly allNodesServe: boolean;
  readonly clientsRoute: boolean;
  /** Whether the system promises to answer. If not, only the runner's lag tells a slow system from a stalled run. */
  readonly mustRecover: boolean;
}

/** A minimum, or a limit if its key begins with `max_`. In a verdict, its id is the key without that prefix. */
export interface Requirement {
  /** The unit, name and meaning of its measure. */
  readonly description: readonly [unit: string, name: string, meaning: string];
  /** Null: `corruptions.ts` measures it while it judges altered copies of the history. */
  readonly measure: ((run: measure.MeasuredRun) => number) | null;
  /** Undefined: the test has no such requirement. */
  readonly default: number | ((test: PlannedTest) => number | undefined);
  /** Why a run misses it, unless `causesBehind` finds a deeper cause. A function may add its evidence. */
  readonly cause: Cause | ((run: measure.MeasuredRun) => measure.Diagnosis);
  /** It applies only to long runs of a preset on real nodes. A preset or a workload may waive it in `requirementsBeyond`. */
  readonly isOfPresets?: true;
  /** For a requirement of presets: why this test cannot meet it, or false. */
  readonly waiver?: (test: PlannedTest) => string | false;
  /** It cannot be measured if the clients choose their nodes. */
  readonly isPerNode?: true;
}

export const maxRunnerLagMs = 2000;

const pacedOperations = ({ operations, faults }: PlannedTest): number =>
  Math.max(1, Math.min(Math.floor(operations / 20), 20 * faults.length));

export const nodeIsUnknown = "the clients choose their nodes by themselves";
const withoutNodes = (test: PlannedTest) => test.clientsRoute && nodeIsUnknown;
const withoutLeaders = (test: PlannedTest) => !test.electsLeaders && "the system does not say that it elects leaders";

/** Every plan has these. */
export const requiredRequirements = {
  completed_operations: {
    description: ["operations", "completed operations", "operations with the outcome ok"],
    measure: ({ history }) => history.count((index) => history.outcome(index) === "ok"),
    default: (test) =>
      test.isPaced
        ? pacedOperations(test)
        : (test.scripted?.completedOperations ??
          Math.max(1, Math.floor(test.operations / (test.isRateGuessed ? 20 : 4)))),
    cause: "too-short",
  },
  confirmed_faults: {
    description: ["faults", "confirmed faults", "observed to take effect, and observed to end"],
    measure: ({ faults }) => faults.filter((one) => one.confirmedOn !== null && one.confirmedOff !== null).length,
    default: ({ isPaced, faultsOverlap, faults: { length } }) =>
      isPaced ? Math.min(length, 3) : Math.ceil(length / (faultsOverlap ? 4 : 1)),
    cause: "too-short",
  },
  operations_per_node: {
    description: ["operations", "fewest completed operations on a node", "an unused node cannot give a wrong answer"],
    measure: ({ history, nodes }) => Math.min(...nodes.map((node) => measure.servedBy(history, node))),
    default(test) {
      if (test.clientsRoute) return 0;
      if (test.isPaced) return Math.ceil((test.operationsPerNode * pacedOperations(test)) / test.operations);
      return test.scripted?.operationsPerNode ?? test.operationsPerNode;
    },
    cause: measure.whyNodeIsIdle,
    isPerNode: true,
  },
  max_info_share: {
    description: ["share", "share of indeterminate operations", "an info operation can explain almost any answer"],
    measure: measure.infoShare,
    default: ({ isPaced, mustRecover }) => (isPaced ? 0.5 : mustRecover ? 0.1 : 1),
    cause: measure.whyIndeterminate,
  },
  max_runner_lag_ms: {
    description: ["ms", "runner lag", "the longest time that Minos itself waited for a processor"],
    measure: ({ history }) => runnerLag(history.others).worstMs,
    default: ({ mustRecover, timeLimitMs }) =>
      mustRecover ? maxRunnerLagMs : Math.min(maxRunnerLagMs, Math.max(maxRunnerLagMs, timeLimitMs) / 2),
    cause: "runner-starved",
  },
} as const satisfies Record<string, Requirement>;

/** These are measured only if the plan sets or waives them. */
export const optionalRequirements = {
  completed_share: {
    description: ["share", "completed share", "of what the rate and the median latency allowed between the faults"],
    measure: measure.completedShare,
    // The lower minimum of completed operations must admit a slow system, and not one that seldom serves.
    default: ({ isRateGuessed, isPaced, scripted, operations, timeLimitMs, ratePerS }) =>
      isRateGuessed && !isPaced && !scripted ? operations / ((timeLimitMs / 1000) * ratePerS) / 4 : undefined,
    cause: "too-short",
  },
  mean_concurrency: {
    description: ["operations", "mean concurrency on contended keys", "operations in flight on one key at a time"],
    measure: measure.meanConcurrency,
    default: 2,
    cause: "no-contention",
    isOfPresets: true,
  },
  contended_transactions: {
    description: [
      "operations",
      "contended transactions",
      "committed transactions of several steps that read a key while another tried to write it",
    ],
    measure: ({ history }) => measure.contendedTransactions(history),
    // Transactions that never meet need no isolation. One in 200 must, and at least five.
    default({ hasTransactions, isPaced, mustRecover, timeLimitMs, ratePerS }) {
      if (!hasTransactions) return undefined;
      if (isPaced) return 5;
      return mustRecover ? Math.max(5, Math.floor(((timeLimitMs / 1000) * ratePerS) / 200)) : undefined;
    },
    cause: "no-contention",
  },
  in_flight_at_fault: {
    description: [
      "operations",
      "fewest operations in flight when a fault began",
      "a fault that interrupts nothing tests nothing; of more than ten faults, the best ten count",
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
      "a series of faults, or faults that overlap on the same nodes, count as one",
    ],
    measure: measure.fewestCalled,
    default: 10,
    cause: "faults-met-no-load",
    isOfPresets: true,
  },
  reads_after_fault: {
    description: [
      "operations",
      "fewest completed reads after a fault",
      "before the next fault began; only a read reveals a lost write",
    ],
    measure: measure.fewestReadsAfter,
    default: ({ isPaced, needsReads }) => (isPaced && needsReads ? 1 : undefined),
    cause: "not-settled",
  },
  leader_changes_open: {
    description: ["changes", "leader changes with operations in flight", "a new leader could lose these operations"],
    measure: measure.leaderChangesUnderLoad,
    default: (test) => Math.min(3, test.fitsFewElections ? Math.max(1, test.deposingFaults) : test.faults.length),
    cause: measure.whyLeaderStayed,
    isOfPresets: true,
    waiver: withoutLeaders,
  },
  leaders_deposed: {
    description: ["faults", "faults that deposed a leader", "without a new leader, no election is tested"],
    measure: measure.leadersDeposed,
    default: (test) =>
      !test.isVirtual && test.electsLeaders && test.deposingFaults > 0 && !test.isPaced ? 1 : undefined,
    cause: measure.whyLeaderStayed,
  },
  sent_to_deposed: {
    description: ["operations", "operations sent to a deposed leader", "within a second after a new leader took over"],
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
      "in each cut direction, bytes were sent and none arrived, or a connection was refused; 1 without partitions",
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
    isOfPresets: true,
    waiver: withoutNodes,
    isPerNode: true,
  },
  max_runner_lag_p99_ms: {
    description: ["ms", "p99 of the runner's lag", "in 99 % of the samples, Minos waited no longer for a processor"],
    measure: ({ history }) => runnerLag(history.others).p99Ms,
    // Nodes and runner share the processors, so the lag is often as large as the latency. It only has to stay well
    // below an election timeout. 250 ms is the store's limit, and systems with shorter timeouts get it too.
    default: (test) => (test.hasPresetRequirements ? Math.max(250, test.electionTimeoutMs / 2) : undefined),
    cause: "runner-starved",
  },
  exposing_read_share: {
    description: [
      "share",
      "share of reads that could detect a stale value",
      "the history is checked again with that read returning the previous value",
    ],
    measure: null,
    default: 0.3,
    cause: "reads-show-little",
    isOfPresets: true,
  },
  exposing_reads_near_faults: {
    description: [
      "reads",
      "reads near faults that could detect a stale value",
      "during a fault, or within five election timeouts after it",
    ],
    measure: null,
    default: 50,
    cause: "reads-show-little",
    isOfPresets: true,
  },
} as const satisfies Record<string, Requirement>;

const rows = { ...requiredRequirements, ...optionalRequirements };
export type RequirementName = keyof typeof rows;
export type RequirementUnit = (typeof rows)[RequirementName]["description"][0];
export const requirementTable: Readonly<Record<RequirementName, Requirement>> = rows;
/** What `requirements` of a test or a plan file may name. */
export const requirementNames = Object.keys(rows) as readonly RequirementName[];

/** The minimums and limits of a plan. A run that misses one is unknown (docs/test-strength.md). */
export type Requirements = Readonly<
  Record<keyof typeof requiredRequirements, number> & Partial<Record<RequirementName, number>>
>;
/** The requirements that a preset or a workload cannot meet, each with the reason. */
export type RequirementsBeyond = Readonly<Partial<Record<RequirementName, string>>>;

export type MeasureOfRequirement<Name = RequirementName> = Name extends `max_${infer Id}` ? Id : Name;
export const measureIdOf = (name: RequirementName) => name.replace(/^max_/, "") as MeasureOfRequirement;

/** The requirement of a measure, if it has one. */
export const requirementOfMeasure: ReadonlyMap<string, Requirement> = new Map(
  requirementNames.map((name) => [measureIdOf(name), requirementTable[name]]),
);
