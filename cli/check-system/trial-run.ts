// The trial run of a description: a few seconds without faults, then the faults of the clients' connections, and one
// fault of each relevant kind for the nodes.
import { isTransactionModel } from "../../history/index.js";
import { nodesOn, servingOf, unsupportedBySystem, type System } from "../../cluster/index.js";
import { connectionFaults } from "../../nemesis/index.js";
import { backendNamed, defaultWorkloadOf, moduleAdvice, sourceOf, workloadsOf } from "../../plan/index.js";
import type { PlanRequest } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { noRequirements, readStoredHistory } from "../../run/index.js";
import type { OptionValues, PreparedTest, Run } from "../../run/index.js";
import { fittingWorkload } from "../../workloads/index.js";
import { sinceLoad } from "../../reports/index.js";
import type { Validity } from "../../checker/index.js";
import { readStatuses } from "../../campaign/index.js";
import { findingsOf } from "./findings.js";

const quietMs = 3_000;
const ofConnection = { forMs: 2_000, gapMs: 500 };

/** Plans the trial run. `flags` are the user's options, which name `system`. */
export function trialRunOf(system: System, flags: OptionValues): PlanRequest {
  const { electionTimeoutMs } = system.timing;
  // Long enough for the rules of schedules, and for the election of a new leader.
  const for_ms = Math.max(2_000, 2 * electionTimeoutMs, 3 * (system.defaults?.operation_timeout_ms ?? 0));
  const gapMs = 4 * electionTimeoutMs;
  const isFixed = sourceOf(flags).fixesNodes || system.refuses(3, 3) !== null;
  const nodes = isFixed ? (system.defaults?.nodes ?? 3) : 3;
  const on = backendNamed(flags.on ?? "auto", system);
  const group = nodesOn(on, flags.replication ?? flags.nodes ?? nodes);
  const [first, ...others] = group;
  if (first === undefined) throw new UsageError(`${system.name} has no node to test`);
  const named = (node = first) => ({ by: "name", nodes: [node] });
  // A node without clients, such as a database, has another role, and must be tried too.
  const behind = group.find((node) => system.servers?.includes(node) === false);
  const all = nodesOn(on, flags.nodes ?? nodes);
  const servers = all.filter((node) => (system.routesTo ?? system.servers ?? all).includes(node));
  // Two followers may never talk to each other, but the first node talks to someone in its group.
  const links = others.flatMap((other) => [`${first}>${other}`, `${other}>${first}`]);
  // The cluster is still healthy then, so a violation points to the client.
  const why = unsupportedBySystem(system)["break-connections"] ?? system.unsupportedFaults?.["break-connections"];
  const ofClients = (on.isVirtual === true || why != null ? [] : connectionFaults).map((kind, index) => ({
    kind,
    target: { by: "name", nodes: all },
    at_ms: quietMs + index * (ofConnection.forMs + ofConnection.gapMs),
    for_ms: ofConnection.forMs,
    glitch: true,
    series: "connections",
  }));
  const nodesFromMs = quietMs + ofClients.length * (ofConnection.forMs + ofConnection.gapMs) + gapMs;
  const faults = [
    { kind: "kill", target: system.electsLeaders === true ? { by: "leader", group: 0 } : named(behind) },
    { kind: "terminate", target: named(others[0]) },
    { kind: "pause", target: named() },
    ...(links.length === 0 ? [] : [{ kind: "partition", shape: "custom", mode: "drop", links }]),
    // Only this shows whether a client that routes, or one of a proxy, talks to these nodes. A kill of all might lose data.
    ...(others.length > 0 && servers.length > 0 && (system.clientsRoute === true || behind !== undefined)
      ? [{ kind: "pause", target: { by: "name", nodes: servers } }]
      : []),
  ].map((fault, index) => ({ ...fault, at_ms: nodesFromMs + index * (for_ms + gapMs), for_ms }));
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
        rate_per_s: 50,
        keys: system.defaults?.keys ?? 4,
        workload,
        // A bug of the system must not leave faults untried, which would count against its description.
        on_violation: "continue",
        time_limit_ms: nodesFromMs + faults.length * (for_ms + gapMs),
      },
      faults: [...ofClients, ...faults],
      // The trial run tests the description, so test strength does not matter.
      requirements: {
        ...noRequirements,
        leaders_deposed: 0,
        ...(hasTransactions ? { contended_transactions: 0 } : {}),
      },
      workloadOptions: {},
    },
  };
}

function workloadFor(system: System): string {
  const { functions } = system;
  const fitting = fittingWorkload(workloadsOf(system), system);
  if (fitting !== undefined) return fitting.name;
  throw new UsageError(
    `no workload can be made of ${functions.length === 0 ? "no functions" : functions.join(", ")}`,
    "export one of your own beside the system: docs/library.md#write-a-workload",
  );
}

/** Judges a trial run. A wrong description makes it unknown, even with a violation. */
export function tryDescription({ system, on, workload, plan }: PreparedTest, result: Run) {
  const { directory, verdict, bootMs } = result;
  const nodes = nodesOn(on, plan.nodes);
  const advice = { ...moduleAdvice, ...sourceOf(plan).advice };
  const findings = findingsOf({
    advice,
    reads: workload.reads,
    system: { ...system, onlyLeaderServes: servingOf(system, nodes).onlyLeaderServes },
    nodes,
    operationTimeoutMs: plan.operation_timeout_ms,
    bootMs,
    events: readStoredHistory(directory).events,
    samples: sinceLoad(readStatuses(directory)),
    verdict,
  });
  const valid: Validity = findings.some(({ kind }) => kind === "wrong") ? "unknown" : verdict.valid;
  return { valid, findings, subject: advice.subject };
}
