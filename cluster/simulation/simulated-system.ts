// Builds a `System` for a system that exists only in simulation.
import { completeSystem, type DeterministicSystem, type System } from "../index.js";
import type { JsonValue } from "../../history/index.js";

export interface SimulatedSystemDescription {
  readonly name: string;
  /** The value of each key before its first write. */
  readonly initialValue: JsonValue;
  /** The functions from docs/workloads.md that its clients support. */
  readonly functions: readonly string[];
  readonly deterministic: DeterministicSystem;
  /** Its nodes' `decisions` return their decided logs, which Minos then checks. */
  readonly hasLog?: boolean;
  /** As in `SystemTiming`; by default one election timeout. */
  readonly loadAfterReturnMs?: number;
  /** Why it cannot run in this size, or null; by default any whole number of groups will do. */
  readonly refuses?: System["refuses"];
  /** The group that serves a key; by default the first one. */
  readonly groupOfKey?: System["groupOfKey"];
}

function onlySimulated(name: string): never {
  throw new Error(`${name} exists in simulation only`);
}

/** Makes a system that exists only in simulation, from nodes without I/O (docs/simulation.md). */
export function simulatedSystem(description: SimulatedSystemDescription): System {
  const { name, initialValue, functions, deterministic, hasLog, refuses, groupOfKey } = description;
  const { electionTimeoutMs } = deterministic;
  const { loadAfterReturnMs = electionTimeoutMs } = description;
  return completeSystem({
    name,
    version: "0",
    initialValue,
    functions,
    peerAddressing: "per-observer",
    ports: { client: 7000, peer: 7001, admin: 7002 },
    timing: { electionTimeoutMs, bootTimeoutMs: 15_000, loadAfterReturnMs },
    refuses:
      refuses ??
      ((nodes, replication) =>
        replication >= 1 && nodes % replication === 0 ? null : `${nodes} nodes do not divide into whole groups`),
    launch: () => onlySimulated(name),
    status: () => onlySimulated(name),
    connect: () => onlySimulated(name),
    ...(hasLog === true ? { decisions: () => onlySimulated(name) } : {}),
    groupOfKey: groupOfKey ?? ((_, groups) => groups[0]?.group ?? 0),
    deterministic: () => Promise.resolve(deterministic),
  });
}
