// `environment.json`: the versions and hashes of a run, and each knob with its origin.
import { arch, cpus, platform, release, totalmem } from "node:os";
import type { BootReport, System } from "../cluster/index.js";
import { packageInfo } from "./package-root.js";
import type { Provenance } from "../plan/resolve-plan.js";

export type Environment = Readonly<ReturnType<typeof describeEnvironment>>;

export function describeEnvironment(system: System, boot: BootReport | null, knobs: Provenance) {
  return {
    version: 1,
    minos: packageInfo().version,
    node: process.version,
    os: { platform: platform(), release: release(), arch: arch() },
    machine: { processors: cpus().length, memory_mb: Math.round(totalmem() / 2 ** 20) },
    system: { name: system.name, version: system.version, build: system.buildHash },
    cluster: boot?.details ?? {},
    boot_ms: boot === null ? null : Math.round(boot.bootMs),
    /** Unix time of the run clock's zero (steady clock); null before the load and in simulation. */
    clock_zero_unix_ms: null as number | null,
    knobs,
  };
}
