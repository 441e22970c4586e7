// The plan: everything that decides a run, fully resolved and serialisable. Names carry the units.
// Its type lies this low because simulations, executors and reports read it.
import type { Floors, IsolationLevel } from "../checker/index.js";
import type { JsonValue } from "../history/index.js";
import type { Fault } from "../nemesis/index.js";

export interface Plan {
  readonly version: 1;
  readonly name: string;
  readonly system: string;
  /** The command of a program on standard input and output. `system` is then only its name. */
  readonly program?: string;
  /** The shell command of a client that speaks JSON lines. It replaces the system's own client. */
  readonly client?: string;
  /** The compose file that starts the nodes. */
  readonly compose?: string;
  /** These replace the lists of the file's `x-minos`. Commas separate the names. */
  readonly targets?: string;
  readonly serve?: string;
  readonly exclude?: string;
  readonly allow?: string;
  /** The exact version of a system of the catalogue. */
  readonly system_version?: string;
  /** The exact versions, or the images, that replace the nodes in turn. Commas separate them. */
  readonly upgrade_to?: string;
  /** The settings that were chosen for it, as `NAME=VALUE,NAME=VALUE`. A later one wins. */
  readonly settings?: string;
  /** The values for `System.thresholds`, as `NAME=NUMBER,NAME=NUMBER`. */
  readonly thresholds?: string;
  /** Content hash of the system's build. */
  readonly build: string | null;
  /** A label: the lie that the clients tell, to test the checker. Absent: they are honest. */
  readonly canary?: string;
  /** A label: `on` if the run counts the synced copies of each write. */
  readonly synced_copies?: string;
  /** What the run does when a violation is seen; absent: it ends soon. */
  readonly on_violation?: "continue" | "freeze";
  /** The backend's name. */
  readonly on: string;
  readonly nodes: number;
  readonly replication: number;
  readonly seed: number;
  readonly workload: { readonly name: string; readonly options: { readonly [name: string]: JsonValue } };
  /** The level that transactions must satisfy; absent: the workload has none. */
  readonly isolation?: IsolationLevel;
  readonly nemesis: {
    readonly name: string;
    readonly options: { readonly [name: string]: JsonValue };
    /** The schedule that the seed drew, so that a plan file replays without the generator. */
    readonly faults: readonly Fault[];
  };
  readonly time_limit_ms: number;
  /** Mean arrivals per second over all threads; open loop. */
  /** `max`: as many operations as the system takes. */
  readonly rate_per_s: number | "max";
  readonly concurrency: number;
  readonly keys: number;
  readonly operation_timeout_ms: number;
  /** After the final heal every group must serve within this bound. */
  readonly recovery_bound_ms: number;
  readonly floors: Floors;
  /** Floors of the preset that do not apply, each with the reason for the verdict. */
  readonly floors_not_asked?: { readonly [floor: string]: string };
  readonly checker: { readonly time_ms: number; readonly memory_mb: number };
}

/** The `settings` of a plan for these names and values; undefined if there are none. */
export const settingsText = (pairs: readonly (readonly [string, string])[]): string | undefined =>
  pairs.length === 0 ? undefined : pairs.map((pair) => pair.join("=")).join(",");
