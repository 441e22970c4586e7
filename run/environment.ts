// The file `environment.json` of a run: the versions of Minos and of the system, the machine, and where the value of
// each option came from. The plan says what was run, and this file says under which conditions.
import { arch, cpus, platform, release, totalmem } from "node:os";
import { packageInfo } from "../common/index.js";
import { type BootReport } from "../cluster/index.js";
import type { PreparedTest } from "./prepare/test.js";

/**
 * Where an option's value came from: the default of Minos, the `System` object that describes the system under test, a
 * plan file, a flag, a draw from the seed, or other options.
 */
export type Origin = "default" | "system" | "plan" | "flag" | "seed" | "derived";
/** The value and the origin of each option, by the option's name. */
export type Provenance = Readonly<Record<string, { readonly value: unknown; readonly from: Origin }>>;

export interface Environment {
  /** The version of this file's format. */
  readonly version: number;
  /** The versions of Minos and of Node.js. */
  readonly minos: string;
  readonly node: string;
  readonly os: { readonly platform: NodeJS.Platform; readonly release: string; readonly arch: string };
  readonly machine: { readonly processors: number; readonly memory_mb: number };
  /** The system under test. `build` is the hash of its code, if it has one. */
  readonly system: { readonly name: string; readonly version: string; readonly build: string | null };
  readonly virtual_time: boolean;
  /** What the backend has reported of the boot. */
  readonly cluster: BootReport["details"];
  /** The ids of the images that were built elsewhere, by their names. */
  readonly images?: BootReport["images"];
  /** Null until the cluster has booted. */
  readonly boot_ms: number | null;
  /** The Unix time at which the history's clock was 0. Null before the load, and in virtual time. */
  readonly clock_zero_unix_ms: number | null;
  /**
   * Each option with its value and its origin. This field is not called `options`, because Minos masks no secrets in a
   * field of that name when it writes a file.
   */
  readonly provenance: Provenance;
}

/** The environment of a run. Before the boot, `boot` is null. */
export function describeEnvironment(
  { system, on }: PreparedTest,
  boot: BootReport | null,
  provenance: Provenance,
): Environment {
  return {
    version: 1,
    minos: packageInfo().version,
    node: process.version,
    os: { platform: platform(), release: release(), arch: arch() },
    machine: { processors: cpus().length, memory_mb: Math.round(totalmem() / 2 ** 20) },
    system: { name: system.name, version: system.version, build: system.buildHash },
    virtual_time: on.isVirtual === true,
    cluster: boot?.details ?? {},
    ...(boot?.images && { images: boot.images }),
    boot_ms: boot === null ? null : Math.round(boot.bootMs),
    clock_zero_unix_ms: null,
    provenance,
  };
}
