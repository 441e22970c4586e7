// minos run --dry-run: prints the roles of the nodes and the faults that they support, without starting a node.
import { groupBy } from "../checker/index.js";
import { whyUnable } from "../nemesis/index.js";
import { givenOptions, testOf } from "../plan/index.js";
import { prepare, scheduleLimits, type CompleteTest } from "../run/index.js";
import { firstTransactionWorkload } from "../workloads/index.js";
import { faultLines } from "./fault-support.js";
import { requestFrom, clusterSettingsFrom, type RunFlags } from "./run-options.js";
import type { Terminal } from "./terminal.js";

/** Starts only the client, to ask what it can do. Throws UsageError for whatever a run would refuse before its start. */
export async function printDryRun(options: RunFlags, terminal: Terminal): Promise<void> {
  const request = requestFrom(options);
  const test = await testOf(request, clusterSettingsFrom(options), true);
  // Only a compose file or manifests can do without a client, for which the empty command then stands.
  const lacksClient = test.system.clientCommand === "";
  const isWorkloadGiven = givenOptions(request).workload !== undefined;
  const { plan } = await (lacksClient ? prepareWithAnyClient(test, isWorkloadGiven) : prepare(test));

  const { system, on } = test;
  const limits = await scheduleLimits({ ...test, plan });
  const { nodes } = limits;
  const faults = [...limits.kinds.keys()].map((kind) => [kind, whyUnable(kind, limits)] as const);
  // `faultLines` expects the reasons of two backends. A dry run has only one backend, so its reason is given for both.
  const support = Object.fromEntries(faults.map(([kind, why]) => [kind, { local: why, docker: why }]));

  const roles = on.notes ?? [`nodes on ${on.name}: ${nodes.join(", ")}`];
  const objects = on.describeObjects?.();
  for (const line of objects === undefined ? [] : [...objects, ""]) terminal.out(line);
  for (const line of [...roles, ...tierLines(system.services), "", ...faultLines(support)]) terminal.out(line);
  if (lacksClient) terminal.out("\nA client with `status` or admin actions allows more faults.");
  terminal.document({
    nodes,
    servers: system.servers ?? nodes,
    notes: roles,
    objects,
    faults: Object.fromEntries(faults),
  });
}

/** One line for each tier, which is a set of nodes that can stand in for each other. A system of one tier gets none. */
function tierLines(tierByNode: Readonly<Record<string, string>> = {}): readonly string[] {
  const tiers = groupBy(Object.keys(tierByNode), (node) => tierByNode[node]);
  return [...tiers].map(([tier, nodes]) => `${`tier ${tier}`.padEnd(18)}  ${nodes.join(", ")}`);
}

/**
 * Prepares a test whose client is yet to be written. That client may even decide the workload. So this tries the test
 * with several abilities that the client might have, and rejects only if none fits the options.
 */
function prepareWithAnyClient(test: CompleteTest, isWorkloadGiven: boolean) {
  // The most able client reports a leader, and has an admin action (a task of maintenance that a fault can ask of a
  // node). The action `any` is a placeholder that is never performed.
  const adminActions = { ...test.system.adminActions, any: { on: "any", perform: async () => null } } as const;
  const withAllAbilities = { ...test.system, electsLeaders: true, adminActions };
  const systems = [test.system, withAllAbilities];
  // Unless the user has chosen the workload, the client may turn out to be one for transactions.
  const alternative = isWorkloadGiven ? undefined : firstTransactionWorkload();
  const workloads = alternative === undefined ? [test.workload] : [test.workload, alternative];

  const attempts = workloads.flatMap((workload) =>
    systems.map((system) => prepare({ ...test, workload, system: { ...system, functions: workload.functions } })),
  );
  return Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0] as Error));
}
