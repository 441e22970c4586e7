// Builds a `System` for a protocol that has no real processes, and exists only as deterministic nodes. The user gives
// what a simulation needs, and this file fills in the other fields that a `System` must have.
import { completeSystem, type DeterministicSystem, type System } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";

export interface SimulatedSystemDescription {
  readonly name: string;
  /** The value of each key before its first write. */
  readonly initialValue: JsonValue;
  /** The functions from docs/workloads.md that its clients support. */
  readonly functions: readonly string[];
  /** The nodes and the client, as code without I/O. */
  readonly deterministic: DeterministicSystem;
  /** Set this to true if the nodes' `decisions` return their decided logs. Minos then checks those logs. */
  readonly hasLog?: boolean;
  /** How long the load should go on after a node has returned from a fault. Default: one election timeout. */
  readonly loadAfterReturnMs?: number;
  /** The time within which the system promises to serve again after all faults. Without it, an outage is only a suspect. */
  readonly recoveryBoundMs?: number;
  /** Returns why the system cannot run in a given size, or null. By default, any whole number of groups will do. */
  readonly refuses?: System["refuses"];
  /** The group that serves a key; by default the first one. */
  readonly groupOfKey?: System["groupOfKey"];
}

function throwOnlySimulated(name: string): never {
  throw new Error(`${name} can only be simulated, so run it with --on simulation`);
}

const requireWholeGroups: System["refuses"] = (nodes, replication) =>
  replication >= 1 && nodes % replication === 0 ? null : `${nodes} nodes do not divide into whole groups`;

/**
 * Describes a system that exists only in simulation. You write its nodes and its client as code without I/O
 * (docs/simulation.md). Such a system cannot run as processes or in containers, and an attempt to do so throws.
 *
 * @example
 * ```ts
 * import { simulatedSystem } from "minos-suite";
 * import { deterministic } from "./my-protocol.js";
 *
 * const system = simulatedSystem({ name: "my-protocol", initialValue: null, functions: ["get", "put"], deterministic });
 * ```
 */
export function simulatedSystem(description: SimulatedSystemDescription): System {
  const { name, initialValue, functions, deterministic, hasLog, recoveryBoundMs, refuses, groupOfKey } = description;
  const { electionTimeoutMs } = deterministic;
  const { loadAfterReturnMs = electionTimeoutMs } = description;

  return completeSystem({
    name,
    version: "0",
    initialValue,
    functions,
    peerAddressing: "per-observer",
    // These ports only fill a field that every `System` has. Nothing listens on them.
    ports: { client: 7000, peer: 7001, admin: 7002 },
    timing: { electionTimeoutMs, bootTimeoutMs: 15_000, loadAfterReturnMs },
    // Minos would run a system that has `defaults` as one group of all nodes, unless they name a replication degree.
    ...(recoveryBoundMs !== undefined && { defaults: { replication: 3, recovery_bound_ms: recoveryBoundMs } }),
    refuses: refuses ?? requireWholeGroups,
    launch: () => throwOnlySimulated(name),
    status: () => throwOnlySimulated(name),
    connect: () => throwOnlySimulated(name),
    // Minos checks decided logs only if `decisions` exists. A simulation reads them from the nodes, and never calls it.
    ...(hasLog === true ? { decisions: () => throwOnlySimulated(name) } : {}),
    groupOfKey: groupOfKey ?? ((_, groups) => groups[0]?.group ?? 0),
    deterministic: () => Promise.resolve(deterministic),
  });
}
