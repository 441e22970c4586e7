// `environment.json`: the versions and hashes of a run, and each option with its origin.
import { arch, cpus, platform, release, totalmem } from "node:os";
import { packageInfo } from "../common/index.js";
import { type BootReport } from "../cluster/index.js";
import type { PreparedTest } from "./prepare/test.js";

/** Where an option's value came from. */
export type Origin = "default" | "system" | "plan" | "flag" | "seed" | "derived";
export type Provenance = Readonly<Record<string, { readonly value: unknown; readonly from: Origin }>>;

export type Environment = Readonly<ReturnType<typeof describeEnvironment>>;

export function describeEnvironment({ system, on }: PreparedTest, boot: BootReport | null, provenance: Provenance) {
  return {
    version: 1,
    minos: packageInfo().version,
    node: process.version,
    os: { platform: platform(), release: release(), arch: arch() },
    machine: { processors: cpus().length, memory_mb: Math.round(totalmem() / 2 ** 20) },
    system: { name: system.name, version: system.version, build: system.buildHash },
    virtual_time: on.isVirtual === true,
    cluster: boot?.details ?? {},
    boot_ms: boot === null ? null : Math.round(boot.bootMs),
    /** Unix time of the run clock's zero (steady clock); null before the load and in simulation. */
    clock_zero_unix_ms: null as number | null,
    // Stored runs have the options under this key.
    options: provenance,
  };
}
