// Builds the `SystemSource` (`run/prepare/source.ts`) of a system that `--system` names. That is a system of an
// extension, such as the included store or etcd, or the path of a user's module.
import { fromExtensions, plural, unknownName, UsageError } from "../../common/index.js";
import { systemOfPlan } from "../../reports/index.js";
import type { Plan, SystemChoice, SystemSource } from "../../run/index.js";
import type { NamedSystem, PlanExtension } from "../extension.js";
import { systemOfModule } from "./module.js";
import { isPath, pathFrom } from "./paths.js";

/** The systems that `--system` takes by their names. */
export const namedSystems = fromExtensions((extensions: readonly PlanExtension[]): ReadonlyMap<string, NamedSystem> => {
  const rows = extensions.flatMap(({ systems = [] }) => systems);
  return new Map(rows.map((system) => [system.name, system]));
});

/**
 * Begins the first line that a run prints, as in `etcd 3.5.9, register on local: 3 nodes,`. A `title` of null leaves
 * the system unnamed.
 */
export function describeRun({ workload, on, nodes, replication }: Plan, title: string | null): string {
  const prefix = title === null ? "" : `${title}, `;
  const groups = replication < nodes ? ` in groups of ${replication}` : "";
  return `${prefix}${workload.name} on ${on}: ${plural(nodes, "node")}${groups},`;
}

/**
 * Whether the plan chooses a version or settings. The first line of a run then names them, because the user knows which
 * system runs, but may not know these.
 */
export const isVariant = (plan: Plan): boolean =>
  (plan.system_version ?? plan.upgrade_to ?? plan.settings) !== undefined;

/** The error for a name that no system has. All names come from extensions, so there may be none to suggest. */
function unknownSystem(name: string): UsageError {
  if (namedSystems().size > 0) return unknownName("system", name, namedSystems().keys());

  return new UsageError(
    `unknown system "${name}"; this build of Minos includes no systems`,
    "name your own system with --client, or give the path of its module to --system",
  );
}

export function namedSource(choice: SystemChoice): SystemSource {
  const { system: name = "store" } = choice;
  const common = {
    name,
    options: {},
    commands: [],
    paths: {},
    relocate: () => ({}),
    // On Docker, each run has networks and containers of its own.
    isolatesRuns: async () => choice.on === "docker",
    needs: [`the system ${name}`],
    describe: (plan: Plan) => describeRun(plan, isVariant(plan) ? systemOfPlan(plan) : null),
  };

  // Only the systems of the catalogue have versions, so the others refuse `--system-version`.
  const withoutVersions = (load: SystemSource["load"]) => async () => {
    if (choice.system_version === undefined) return load();
    throw new UsageError(
      `${name} has no versions to choose from`,
      "leave --system-version out; it works only for the systems that `minos systems` lists",
    );
  };

  const known = namedSystems().get(name);
  if (known?.isIncluded)
    return { ...common, label: `the included ${name}`, needs: [], load: withoutVersions(() => known.load(choice)) };
  if (known !== undefined) return { ...common, load: () => known.load(choice) };
  if (!isPath(name)) return { ...common, load: () => Promise.reject(unknownSystem(name)) };

  return {
    ...common,
    load: withoutVersions(() => systemOfModule(name, choice)),
    bringsNames: true,
    needsOwnProcess: true,
    paths: { system: name },
    relocate: (root) => ({ system: pathFrom(root, name) }),
    file: name,
  };
}

/** The error for a system that cannot be simulated. `flags` are the options that name the system. */
export const notSimulated = (name: string, flags: string): UsageError =>
  new UsageError(`${name} cannot be simulated`, `search with real runs instead: minos hunt ${flags}`);
