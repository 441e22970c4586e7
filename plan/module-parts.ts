// A user's module exports a system, and may export `workloads`, `faults` and `backends` beside it.
import { resolve } from "node:path";
import type { Backend, System } from "../cluster/index.js";
import { messageOf } from "../history/index.js";
import { kindsWith, type FaultDefinition } from "../nemesis/index.js";
import { sha256Of, systemOf, UsageError, workloadOf, type SystemWithParts } from "../run/index.js";
import type { Workload, WorkloadDefinition } from "../workloads/index.js";
import { exportsOf } from "./load-module.js";
import { backendsOf, workloadsOf } from "./names.js";

/** Rejects with ModuleError if the module throws, else with UsageError. */
export async function systemOfModule(path: string): Promise<SystemWithParts> {
  const file = resolve(path);
  const exported = await exportsOf(file, `--system ${path}`);
  try {
    return withParts(file, exported);
  } catch (error) {
    throw new UsageError(`--system ${path}: ${messageOf(error)}`, "docs/system-module.md shows how a module looks");
  }
}

function withParts(file: string, exported: Readonly<Record<string, unknown>>): SystemWithParts {
  /** One of the `methods` tells a part from other values. */
  const listOf = (name: string, ...methods: readonly string[]): readonly unknown[] => {
    const list = exported[name] ?? [];
    if (!Array.isArray(list)) throw new Error(`its export "${name}" is not a list`);
    const at = list.findIndex((one) =>
      methods.every((method) => typeof Reflect.get(Object(one), method) !== "function"),
    );
    if (at !== -1) throw new Error(`${name}[${at}] has no function "${methods[0]}"`);
    return list;
  };
  const { default: given } = exported;
  if (typeof given !== "object" || given === null || !("deterministic" in given || "launch" in given))
    throw new Error("its default export is not a system");
  const loaded = systemOf(file, given as System);
  const workloads = (listOf("workloads", "begin", "create") as readonly (Workload | WorkloadDefinition)[]).map((one) =>
    workloadOf(file, one),
  );
  const system = {
    ...loaded,
    // Plans identify the module by its path, and its version by its content.
    name: file,
    buildHash: loaded.buildHash ?? sha256Of(file),
    faults: [...(loaded.faults ?? []), ...(listOf("faults", "plan") as readonly FaultDefinition[])],
    parts: { workloads, backends: listOf("backends", "create") as readonly Backend[] },
  };
  // A stored plan must mean one value by each name.
  kindsWith(system.faults);
  for (const [what, all] of Object.entries({ workload: workloadsOf(system), backend: backendsOf(system) })) {
    const twice = all.map(({ name }) => name).find((name, at, names) => names.indexOf(name) !== at);
    if (twice !== undefined) throw new Error(`there is a ${what} called ${twice} already: give yours another name`);
  }
  return system;
}
