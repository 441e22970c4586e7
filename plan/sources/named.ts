// Builds the `SystemSource` (`run/prepare/source.ts`) of a system that `--system` names. That is the store that comes
// with Minos, a real system from Minos' catalogue such as etcd, or the path of a user's module.
import { plural, UsageError } from "../../common/index.js";
import { systemOfPlan } from "../../reports/index.js";
import type { Plan, SystemChoice, SystemSource } from "../../run/index.js";
import { store } from "../../system/index.js";
import { entryNamed, realSystem } from "../../system/source.js";
import { systemOfModule } from "./module.js";
import { isPath, pathFrom } from "./paths.js";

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

export function namedSource(choice: SystemChoice): SystemSource {
  const { system: name = "store", settings } = choice;
  const common = {
    name,
    options: {},
    commands: [],
    paths: {},
    relocate: () => ({}),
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

  if (name === "store") return { ...common, needs: [], load: withoutVersions(() => store({ settings })) };
  if (!isPath(name)) return { ...common, load: async () => realSystem(await entryNamed(name), choice) };
  return {
    ...common,
    load: withoutVersions(() => systemOfModule(name, choice)),
    bringsNames: true,
    paths: { system: name },
    relocate: (root) => ({ system: pathFrom(root, name) }),
    file: name,
  };
}
