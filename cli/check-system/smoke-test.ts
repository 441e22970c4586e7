// Plans and judges the smoke test of `minos check-system`. Its purpose is not to test the system, but its description:
// the module, or the compose file and the client, that the user has written (see findings.ts). So the schedule is
// always the same, and has one simple fault at a time. A fault of nodes begins once the system has recovered from the one
// before and has been checked, so nothing waits longer than the system needs:
//
//   no faults | each way to break a client's connection | kill | terminate | pause | partition | pause of all servers
//   | the removal of a member, and its return
import { History, isTransactionModel } from "../../history/index.js";
import { nodesOn, servingOf, unsupportedBySystem, type NodeName, type System } from "../../cluster/index.js";
import { connectionFaults } from "../../nemesis/index.js";
import { backendNamed, defaultWorkloadOf, moduleAdvice, sourceOf, workloadsOf } from "../../plan/index.js";
import type { PlanRequest } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { afterFirstWrite, mergedLogs, noRequirements, readStoredHistory, workloadSets } from "../../run/index.js";
import { reachedByExtensions, type OptionValues, type PreparedTest, type Run } from "../../run/index.js";
import { fittingWorkload, noWorkloadFits, partsOf, allWorkloads, type Workload } from "../../workloads/index.js";
import { sinceLoad } from "../../reports/index.js";
import { readStatuses, workloadsSupportedBy } from "../../campaign/index.js";
import { findingsOf } from "./findings.js";
import { healthyUntilNsIn, patternFindings } from "./patterns.js";
import { requirementTable, type Requirements } from "../../checker/index.js";

/** The rate of operations, unless an application cannot keep up with it (fitted-load.ts). */
export const fullRatePerS = 50;
/** The time without faults at the beginning. */
const quietMs = 3_000;
/** How long each fault of the clients' connections lasts. */
const connectionFaultMs = 2_000;
/** The time from the start of one fault of connections to the start of the next one. */
const connectionFaultEveryMs = 2_500;
/** The system serves for at most this long before a fault of nodes, so that its statuses are seen while it is healthy. */
const maxHealthyMs = 2_000;

export interface SmokeTestOptions {
  readonly ratePerS?: number;
  /** Whether the last fault removes a member and adds it again. Default: false. */
  readonly changesMembers?: boolean;
}

/** Plans the smoke test. `flags` are the user's options, which name `system`. */
export function smokeTestOf(system: System, flags: OptionValues, options: SmokeTestOptions = {}): PlanRequest {
  const { ratePerS = fullRatePerS, changesMembers = false } = options;
  const { electionTimeoutMs } = system.timing;
  // A fault must last long enough for an election, and for some operations to time out.
  const faultMs = Math.max(2_000, 2 * electionTimeoutMs, 3 * (system.defaults?.operation_timeout_ms ?? 0));
  const healthyMs = Math.min(maxHealthyMs, 2 * electionTimeoutMs);

  // Three nodes are enough here, unless the system has fewer or cannot have that size, as when a compose file fixes it.
  const hasFixedSize = sourceOf(flags).fixesNodes || system.refuses(3, 3) !== null;
  const ownSize = system.defaults?.nodes ?? 3;
  const nodes = hasFixedSize ? ownSize : Math.min(ownSize, 3);
  const on = backendNamed(flags.on ?? "auto", system);
  const group = nodesOn(on, flags.replication ?? flags.nodes ?? nodes);
  const allNodes = nodesOn(on, flags.nodes ?? nodes);

  // A simulation, which runs in virtual time, has no connections of clients to break.
  const ofConnections = on.isVirtual === true ? [] : faultsOfConnections(system, allNodes);
  const ofNodes = [...faultsOfNodes(system, group, allNodes), ...(changesMembers ? [removalOf(system, group)] : [])];
  const trials = [
    ...(ofConnections.length === 0
      ? []
      : [{ family: "connections", at_ms: quietMs, sequences: [{ steps: ofConnections }] }]),
    ...ofNodes.map((fault) => ({
      family: fault.kind,
      sequences: [{ quiet_before_ms: healthyMs, steps: [{ ...fault, for_ms: faultMs }] }],
    })),
  ];

  // If the workload that fits is `register`, the consistency model that the user names may call for another one, so
  // `defaultWorkloadOf` decides.
  const fitting = system.defaults?.workload ?? workloadFor(system);
  const workload = fitting === "register" ? defaultWorkloadOf(system, flags.consistency) : fitting;
  const hasTransactions = isTransactionModel(flags.workload ?? workload);

  return {
    flags,
    file: {
      options: {
        name: "check-system",
        nodes,
        replication: nodes,
        rate_per_s: ratePerS,
        // A connection is broken only after some operations have passed through it, so a low rate needs few clients.
        ...(ratePerS < fullRatePerS / 2 && { concurrency: Math.max(2, (system.servers ?? allNodes).length) }),
        keys: system.defaults?.keys ?? 4,
        workload,
        // The run goes on after a violation. Otherwise the later faults would be missing, and their absence would be
        // reported as a flaw of the description.
        on_violation: "continue",
        // The load goes on beyond this limit, for as long as the recoveries have taken.
        time_limit_ms: quietMs + ofConnections.length * connectionFaultEveryMs + ofNodes.length * (healthyMs + faultMs),
      },
      faults: trials.map((trial) => ({ ...trial, required: true })),
      // The smoke test tests the description, so it need not reach the minimums that make a normal run valid.
      requirements: {
        ...noRequirements,
        leaders_deposed: 0,
        ...(hasTransactions ? { contended_transactions: 0 } : {}),
        ...noMinimumsOfFunctions(flags.workload ?? workload),
      },
      workloadOptions: {},
      // Like those of a hunt, the faults of an application wait until one id has gone all the way.
      ...(system.functions.includes("submit") && { nemesisOptions: { [afterFirstWrite]: true } }),
    },
  };
}

/** One fault for each way to break a client's connection. The cluster is healthy then, so only the client is tested. */
function faultsOfConnections(system: System, nodes: readonly NodeName[]) {
  const whyUnsupported =
    unsupportedBySystem(system)["break-connections"] ?? system.unsupportedFaults?.["break-connections"];
  if (whyUnsupported != null) return [];

  return connectionFaults.map((kind, index) => ({
    kind,
    target: { by: "name", nodes },
    ...(index > 0 && { start_ms: index * connectionFaultEveryMs }),
    for_ms: connectionFaultMs,
  }));
}

/** The faults of nodes, without their times. `group` is the first replication group. */
function faultsOfNodes(system: System, group: readonly NodeName[], allNodes: readonly NodeName[]) {
  const [first, ...peers] = group;
  if (first === undefined) throw new UsageError("the system has no node to test");
  const targeting = (node = first) => ({ by: "name", nodes: [node] });

  // A node that serves no clients, such as the database behind an application, must be tried too. So the kill hits
  // such a node if there is one, unless the system has a leader to kill.
  const backingNode = group.find((node) => system.servers?.includes(node) === false);
  const kill = {
    kind: "kill",
    target: system.electsLeaders === true ? { by: "leader", group: 0 } : targeting(backingNode),
  };

  // The partition cuts the first node off from all its peers. A cut between just two nodes might hit no traffic,
  // because two followers may never talk to each other.
  const links = peers.flatMap((peer) => [`${first}>${peer}`, `${peer}>${first}`]);
  const partition = { kind: "partition", shape: "custom", mode: "drop", links };

  // If the client chooses its node by itself, or talks to a proxy, a fault of one node need not affect it. Only
  // stopping all servers then shows that the client really talks to them. They are paused, because killing them all
  // might lose data.
  const servers = allNodes.filter((node) => (system.routesTo ?? system.servers ?? allNodes).includes(node));
  const isIndirect = system.clientsRoute === true || backingNode !== undefined;
  const pausesServers = isIndirect && peers.length > 0 && servers.length > 0;

  return [
    kill,
    { kind: "terminate", target: targeting(peers[0]) },
    { kind: "pause", target: targeting(first) },
    ...(links.length > 0 ? [partition] : []),
    ...(pausesServers ? [{ kind: "pause", target: { by: "name", nodes: servers } }] : []),
  ];
}

/** The removal of a leader is the hardest change for a description, because the node that is asked may be the one to go. */
const removalOf = ({ electsLeaders }: System, group: readonly NodeName[]) => ({
  kind: "member-remove",
  target: electsLeaders === true ? { by: "leader", group: 0 } : { by: "name", nodes: group.slice(-1) },
});

/** The name of a workload that needs only the system's functions. Throws UsageError if there is none. */
function workloadFor(system: System): string {
  const fitting = fittingWorkload(workloadsOf(system), system);
  if (fitting !== undefined) return fitting.name;
  throw noWorkloadFits(system);
}

/**
 * The workloads that a hunt would add to that of this test. They fit the client's functions and the system's promise.
 */
export function otherWorkloadsOf({ system, workload, plan: { consistency } }: PreparedTest): readonly Workload[] {
  const promise = consistency === undefined ? {} : { consistency };
  const supported = workloadsSupportedBy(system, workload, promise);
  const ofHunt = workloadSets(supported, { system, ...promise }).flatMap(partsOf);
  return ofHunt.filter(({ name }) => name !== workload.name);
}

/** Judges the description by its smoke test. `subject` is what the messages call the description. */
export async function judgeDescription(test: PreparedTest, result: Run) {
  const { system, on, workload, plan } = test;
  const { directory, verdict, bootMs } = result;
  const nodes = nodesOn(on, plan.nodes);
  const advice = { ...moduleAdvice, ...sourceOf(plan).advice };

  const { events } = readStoredHistory(directory);
  const healthyUntilNs = healthyUntilNsIn(events);
  const query = { nodes, fromNs: -Infinity, toNs: healthyUntilNs, grep: null, errors: false };
  // Simulated nodes have no logs.
  const ofPatterns =
    on.isVirtual === true ? [] : await patternFindings(system, mergedLogs(directory, query), healthyUntilNs);

  const smokeTest = {
    advice,
    reads: workload.reads,
    otherWorkloads: otherWorkloadsOf(test),
    functionsBeside: reachedByExtensions(History.of(events)).flatMap(({ functions = [] }) => functions),
    system: { ...system, onlyLeaderServes: servingOf(system, nodes).onlyLeaderServes },
    nodes,
    operationTimeoutMs: plan.operation_timeout_ms,
    bootMs,
    events,
    samples: sinceLoad(readStatuses(directory)),
    verdict,
  };
  const findings = findingsOf(smokeTest, ofPatterns);

  return { findings, subject: advice.subject };
}

/** Sets to 0 each requirement that comes with one of the functions of this workload. */
function noMinimumsOfFunctions(workload: string): Partial<Requirements> {
  const functions = allWorkloads().get(workload)?.functions ?? [];
  const rows = Object.entries(requirementTable()).filter(
    ([, { ofFunction }]) => ofFunction !== undefined && functions.includes(ofFunction),
  );
  return Object.fromEntries(rows.map(([name]) => [name, 0]));
}
