// minos run --dry-run: the roles of the nodes, and the faults that they can take.
import { whyUnable } from "../nemesis/index.js";
import { givenOptions, testOf, workloadNamed } from "../plan/index.js";
import { prepare, scheduleLimits, type CompleteTest } from "../run/index.js";
import { faultLines } from "./commands/systems.js";
import { requestFrom, settingsFrom, type RunFlags } from "./run-options.js";
import type { Terminal } from "./terminal.js";

/** Starts nothing, not even the client. Throws UsageError for options that a run would refuse. */
export async function printDryRun(options: RunFlags, terminal: Terminal): Promise<void> {
  const request = requestFrom(options);
  const test = await testOf(request, settingsFrom(options), true);
  const { plan } = await prepareWithAnyClient(test, givenOptions(request).workload !== undefined);
  const { system, on } = test;
  const limits = await scheduleLimits({ ...test, plan });
  const { nodes } = limits;
  const faults = [...limits.kinds.keys()].map((kind) => [kind, whyUnable(kind, limits)] as const);
  const support = Object.fromEntries(faults.map(([kind, why]) => [kind, { local: why, docker: why }]));
  const roles = on.notes ?? [`nodes on ${on.name}: ${nodes.join(", ")}`];
  for (const line of [...roles, "", ...faultLines(support)]) terminal.out(line);
  if (system.clientCommand !== undefined) terminal.out("\nA client with `status` or admin actions allows more faults.");
  terminal.document({ nodes, servers: system.servers ?? nodes, notes: roles, faults: Object.fromEntries(faults) });
}

/** The client was not asked what it can do, and may choose the workload. So options are wrong only if they suit none. */
function prepareWithAnyClient(test: CompleteTest, isWorkloadGiven: boolean) {
  if (test.system.clientCommand === undefined) return prepare(test);
  const adminActions = { ...test.system.adminActions, any: { on: "any", perform: async () => null } } as const;
  const systems = [test.system, { ...test.system, electsLeaders: true, adminActions }];
  const tries = [test.workload, ...(isWorkloadGiven ? [] : [workloadNamed("list-append")])].flatMap((workload) =>
    systems.map((system) => prepare({ ...test, workload, system: { ...system, functions: workload.functions } })),
  );
  return Promise.any(tries).catch((all: AggregateError) => Promise.reject(all.errors[0] as Error));
}
