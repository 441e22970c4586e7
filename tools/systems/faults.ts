// The table of faults by real system. It comes from the code that refuses plans, on a machine that has
// all optional tools. `minos systems` prints a stored copy, because a description needs its client installed.
import { completeSystem, type Backend, type System } from "../../cluster/index.js";
import { whyUnable, type ScheduleLimits } from "../../nemesis/index.js";
import { scheduleLimits } from "../../run/index.js";
import { catalogue, type CatalogueEntry } from "../../system/index.js";
import type { FaultSupport } from "../../cli/fault-support.js";
import { equippedBackends } from "../fault-table.js";
import { merged, table } from "../table.js";

/** The system with its default settings. Its server need not be installed. */
export function describedWithDefaults(entry: CatalogueEntry): Promise<System> {
  const settings = Object.entries(entry.settings).map(([name, { values }]) => [name, values[0]] as const);
  return entry
    .describe({ version: entry.server.pinnedVersion, path: null }, Object.fromEntries(settings))
    .then(completeSystem);
}

/** The limits of a long run of the system, with its default settings and size. */
export async function limitsOf(entry: CatalogueEntry, on: Backend): Promise<ScheduleLimits> {
  const described = await describedWithDefaults(entry);
  const { nodes = 3, replication = nodes, operation_timeout_ms = 500 } = described.defaults ?? {};
  // Equal reasons of several systems then have equal texts.
  const system = { ...described, name: "the system" };
  return scheduleLimits({ system, on, plan: { nodes, replication, operation_timeout_ms, time_limit_ms: 600_000 } });
}

async function supportOf(entry: CatalogueEntry): Promise<FaultSupport> {
  const local = await limitsOf(entry, equippedBackends.local);
  const docker = await limitsOf(entry, equippedBackends.docker);
  const rows = [...local.kinds.keys()].map(
    (kind) => [kind, { local: whyUnable(kind, local), docker: whyUnable(kind, docker) }] as const,
  );
  return Object.fromEntries(rows);
}

export const supportBySystem: readonly (readonly [system: string, FaultSupport])[] = await Promise.all(
  (await catalogue()).map(async (entry) => [entry.name, await supportOf(entry)] as const),
);

/** The text of system/faults.json, with one line for each kind. */
export function faultsJson(): string {
  const linesOf = (kinds: FaultSupport) =>
    Object.entries(kinds).map(([kind, cell]) => `    "${kind}": ${JSON.stringify(cell)}`);
  return `{\n${supportBySystem.map(([name, kinds]) => `  "${name}": {\n${linesOf(kinds).join(",\n")}\n  }`).join(",\n")}\n}\n`;
}

/** Names some of the systems, or the others if that is shorter. */
function listed(names: readonly string[]): string {
  const others = supportBySystem.map(([name]) => name).filter((name) => !names.includes(name));
  if (others.length === 0) return "all";
  return others.length < names.length ? `all but ${others.join(", ")}` : names.join(", ") || "none";
}

/** The table for docs/systems.md. Kinds that the same systems take share a row. */
export function faultsBySystem(): string {
  const takers = (kind: string, on: "local" | "docker"): string =>
    listed(supportBySystem.filter(([, kinds]) => kinds[kind]?.[on] === null).map(([name]) => name));
  const kinds = Object.keys(supportBySystem[0]?.[1] ?? {});
  const rows = kinds.map((kind) => [`\`${kind}\``, takers(kind, "local"), takers(kind, "docker")]);
  return table(["kinds", "systems on `local`", "systems on `docker`"], merged(rows));
}
