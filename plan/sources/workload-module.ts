// Adds a workload from a user's module to any system, as in `--workload ./seats.mjs` (docs/library.md).
//
// The path is the workload's name. So a plan, a hunt and a regression need no further field to find the module again.
import { resolve } from "node:path";
import { messageOf, UsageError } from "../../common/index.js";
import { workloadOf, type SystemChoice, type SystemSource } from "../../run/index.js";
import type { Workload, WorkloadDefinition } from "../../workloads/index.js";
import { exportsOf } from "../load-module.js";
import { isModule, pathFrom } from "./paths.js";

/** Extends a source by the modules that the choice names among its workloads. */
export function withWorkloadModules(source: SystemSource, { workload, settings }: SystemChoice): SystemSource {
  const names = (typeof workload === "object" ? workload.name : workload)?.split(",") ?? [];
  const paths = names.filter(isModule);
  if (paths.length === 0) return source;

  return {
    ...source,
    async load(isDryRun) {
      const workloads = await Promise.all(paths.map(workloadIn));
      const system = await source.load(isDryRun);
      return { ...system, parts: { ...system.parts, workloads: [...(system.parts?.workloads ?? []), ...workloads] } };
    },
    build: { ...(source.build ?? { settings }), workload: names.join(",") },
    bringsNames: true,
    needsOwnProcess: true,
    commands: [...source.commands, ...paths],
    needs: [...source.needs, ...paths.map((path) => `the workload ${path}`)],
    relocate(root) {
      if (typeof workload !== "object") return source.relocate(root);
      const name = names.map((part) => pathFrom(root, part)).join(",");
      return { ...source.relocate(root), workload: { ...workload, name } };
    },
  };
}

/** Loads the workload of a module. Rejects with ModuleError if the module's own code throws, and else with UsageError. */
async function workloadIn(path: string): Promise<Workload> {
  const file = resolve(path);
  const exported = await exportsOf(file, `--workload ${path}`);
  // A module that serves a system's module too has its workload in the list `workloads`.
  const candidates = [exported["default"], exported["workloads"]].flat().filter(isWorkload);
  const hint = "docs/library.md#write-a-workload shows how to write a workload";

  const [definition, ...others] = new Set(candidates);
  if (definition === undefined || others.length > 0)
    throw new UsageError(
      `--workload ${path}: the module must export exactly one workload, preferably as its default export`,
      hint,
    );

  try {
    return { ...workloadOf(file, definition), name: path };
  } catch (error) {
    throw new UsageError(`--workload ${path}: ${messageOf(error)}`, hint);
  }
}

const isWorkload = (value: unknown): value is Workload | WorkloadDefinition =>
  ["begin", "create"].some((method) => typeof Reflect.get(Object(value), method) === "function");
