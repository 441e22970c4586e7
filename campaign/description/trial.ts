// The trial run of a description: a few calm seconds, then one fault of each relevant kind.
import { isTransactionModel } from "../../history/index.js";
import { nodeNames, type System } from "../../cluster/index.js";
import { workloadsOf, type KnobValues, type PlanRequest } from "../../plan/index.js";
import { noFloors, UsageError } from "../../run/index.js";

const calmMs = 5_000;

/** Plans the trial. `name` is the user's name for the system, `flags` the other options. */
export function trialOf(name: string, system: System, flags: KnobValues): PlanRequest {
  const { electionTimeoutMs } = system.timing;
  // Long enough for the rules of schedules, and for the election of a new leader.
  const for_ms = Math.max(2_000, 2 * electionTimeoutMs, 3 * (system.defaults?.operation_timeout_ms ?? 0));
  const gapMs = 4 * electionTimeoutMs;
  const leader = system.electsLeaders === true ? { by: "leader", group: 0 } : { by: "name", nodes: ["n1"] };
  const nodes = system.refuses(3, 3) === null ? 3 : (system.defaults?.nodes ?? 3);
  // Two followers may never talk to each other, but n1 talks to someone in its group.
  const others = nodeNames(flags.replication ?? flags.nodes ?? nodes).slice(1);
  const links = others.flatMap((other) => [`n1>${other}`, `${other}>n1`]);
  const faults = [
    { kind: "kill", target: leader },
    { kind: "terminate", target: { by: "name", nodes: [nodes === 1 ? "n1" : "n2"] } },
    { kind: "pause", target: { by: "name", nodes: ["n1"] } },
    ...(links.length === 0 ? [] : [{ kind: "partition", shape: "custom", mode: "drop", links }]),
  ].map((fault, index) => ({ ...fault, at_ms: calmMs + index * (for_ms + gapMs), for_ms }));
  const workload = system.defaults?.workload ?? workloadFor(system);
  const hasTransactions = isTransactionModel(flags.workload ?? workload);
  return {
    flags: { system: name, ...flags },
    file: {
      knobs: {
        name: "check-system",
        nodes,
        replication: nodes,
        rate_per_s: 50,
        keys: system.defaults?.keys ?? 4,
        workload,
        // A bug of the system must not leave faults untried, which would count against its description.
        on_violation: "continue",
        time_limit_ms: calmMs + faults.length * (for_ms + gapMs),
      },
      faults,
      // The trial tests the description, so test strength does not matter.
      floors: { ...noFloors, leaders_deposed: 0, ...(hasTransactions ? { contended_transactions: 0 } : {}) },
      workloadOptions: {},
    },
  };
}

function workloadFor(system: System): string {
  const { functions } = system;
  const fitting = workloadsOf(system).find(
    (workload) => workload.ownFaults === null && workload.functions.every((name) => functions.includes(name)),
  );
  if (fitting !== undefined) return fitting.name;
  throw new UsageError(
    `no workload can be made of ${functions.length === 0 ? "no functions" : functions.join(", ")}`,
    "export one of your own beside the system: docs/own-workload.md",
  );
}
