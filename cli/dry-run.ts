// minos run --dry-run: says whether a run could start, with the roles of its nodes and the faults that they support.
import { plural } from "../common/index.js";
import { whyUnable } from "../nemesis/index.js";
import { givenOptions, testOf } from "../plan/index.js";
import { prepare, scheduleLimits, type CompleteTest } from "../run/index.js";
import { firstTransactionWorkload } from "../workloads/index.js";
import { folded, labelled } from "./labelled.js";
import { requestFrom, clusterSettingsFrom, type RunFlags } from "./run-options.js";
import type { Terminal } from "./terminal.js";

/**
 * Starts only the client, to ask what it can do. Throws UsageError for whatever a run would refuse before its start.
 * `typed` has the options that the user has typed, which the next command repeats.
 */
export async function printDryRun(options: RunFlags, typed: readonly string[], terminal: Terminal): Promise<void> {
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

  const roles = on.notes ?? [`nodes on ${on.name}: ${nodes.join(", ")}`];
  const objects = on.describeObjects?.();
  const { colors } = terminal;
  const size = plural(nodes.length, "node");
  const result = lacksClient
    ? `A run would have ${size}, and needs a client, which \`minos init\` writes. A client with \`status\` or admin actions allows more faults.`
    : `A run would have ${size}, and the workload ${plan.workload.name}.`;
  const next = lacksClient
    ? undefined
    : ["minos run", ...typed, ...(options.allowCode ? ["--allow-code"] : [])].join(" ");

  const lines = [
    ...folded(colors.bold(colors.green("✓ accepted")), `${result} Minos has started no node.`),
    // The notes have a column of their own for the role, which would leave too little room here.
    ...listLines(
      "roles",
      roles.map((role) => role.replace(/(?<=\S) {2,}/, ": ")),
    ),
    ...listLines("tiers", describeTiers(system.services)),
    ...listLines("objects", objects ?? []),
    ...supportLines(faults),
    ...(next === undefined ? [] : [labelled("next", next)]),
  ];
  for (const line of lines) terminal.out(line);
  terminal.document({
    nodes,
    servers: system.servers ?? nodes,
    notes: roles,
    objects,
    faults: Object.fromEntries(faults),
    next,
  });
}

/** Each entry begins a line, and only the first has the label. */
const listLines = (label: string, entries: readonly string[]): readonly string[] =>
  entries.flatMap((entry, index) => folded(index === 0 ? label : "", entry));

/** Names the kinds of faults that the nodes support, and counts the others, whose reasons would fill a screen. */
function supportLines(faults: readonly (readonly [kind: string, whyUnsupported: string | null])[]): readonly string[] {
  const supported = faults.filter(([, why]) => why === null).map(([kind]) => kind);
  const otherCount = faults.length - supported.length;
  const others = `${plural(otherCount, "other kind")}, which --json lists with the reason for each`;
  return [
    ...folded("faults", supported.join(", ") || "none"),
    ...(otherCount === 0 ? [] : folded("unsupported", others)),
  ];
}

/** One entry for each tier, which is a set of nodes that can stand in for each other. A system of one tier gets none. */
function describeTiers(tierByNode: Readonly<Record<string, string>> = {}): readonly string[] {
  const tiers = Map.groupBy(Object.keys(tierByNode), (node) => tierByNode[node]);
  return [...tiers].map(([tier, nodes]) => `${tier}: ${nodes.join(", ")}`);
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
