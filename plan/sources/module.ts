// A user's module exports a system, and may export `settings`, `workloads`, `faults` and `backends` beside it.
import { resolve } from "node:path";
import * as v from "valibot";
import { completeSystem, type Backend, type SystemDescription } from "../../cluster/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import { hideEnvironment } from "../../history/index.js";
import { kindsWith, type FaultDefinition } from "../../nemesis/index.js";
import { actAs, ModuleError, sha256Of, systemOf, workloadOf, type SystemWithParts } from "../../run/index.js";
import type { Workload, WorkloadDefinition } from "../../workloads/index.js";
import { exportsOf } from "../load-module.js";
import { backendsOf, workloadsOf } from "../names.js";
import type { SystemChoice } from "./source.js";
import { chosenSettings, declaredSettings, pairsIn, type DeclaredSettings } from "../settings.js";

type Exports = Readonly<Record<string, unknown>>;

/** Rejects with ModuleError if the module throws, else with UsageError. */
export async function systemOfModule(path: string, choice: SystemChoice = {}): Promise<SystemWithParts> {
  const file = resolve(path);
  hideEnvironment(process.env);
  const exported = await exportsOf(file, `--system ${path}`);
  const orRefusal = <T>(read: () => T): T => {
    try {
      return read();
    } catch (error) {
      throw new UsageError(`--system ${path}: ${messageOf(error)}`, "docs/system-module.md shows how a module looks");
    }
  };
  const declared = orRefusal(() => declaredIn(exported));
  const pairs = pairsIn(choice.settings);
  const own = pairs.filter(([name]) => Object.hasOwn(declared, name));
  const given = await madeWith(file, exported["default"], chosenSettings(path, declared, own));
  const system = orRefusal(() => withParts(file, { ...exported, default: given }));
  if (own.length === pairs.length) return system;
  // The simulated nodes of a module that draws settings get all others.
  if (choice.on === "simulation" && (await system.deterministic?.())?.drawSettings !== undefined) return system;
  if (Object.keys(declared).length > 0) chosenSettings(path, declared, pairs);
  throw new UsageError(
    `${path} has no settings to choose from`,
    'declare them in its export "settings" (docs/system-module.md)',
  );
}

function declaredIn({ settings = {}, default: given }: Exports): DeclaredSettings {
  if (Array.isArray(settings) || !v.is(declaredSettings, settings))
    throw new Error('its export "settings" must give each name a text, or a list of texts');
  if (Object.keys(settings).length > 0 && typeof given !== "function")
    throw new Error('it exports "settings", so its default export must be a function that takes them');
  return settings;
}

/** Calls a default export that is a function. */
async function madeWith(file: string, given: unknown, settings: Readonly<Record<string, string>>): Promise<unknown> {
  if (typeof given !== "function") return given;
  try {
    return await actAs(file, () => Reflect.apply(given, undefined, [settings]) as unknown);
  } catch (error) {
    throw new ModuleError(file, error);
  }
}

function withParts(file: string, exported: Exports): SystemWithParts {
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
  const loaded = systemOf(file, completeSystem(given as SystemDescription));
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
