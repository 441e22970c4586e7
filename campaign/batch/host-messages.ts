// What a batch and a host (hosts.ts) tell each other over their IPC channel. The batch gives each run an `id`.
import type { ExitCode, Heartbeat } from "../../run/index.js";

export type ToHost =
  /** `args` are those of the `minos` command. */
  | { readonly type: "start"; readonly id: number; readonly args: readonly string[] }
  /** The run must end as after Ctrl-C. */
  | { readonly type: "interrupt"; readonly id: number }
  /** The run has had its time, so its judge must be killed. */
  | { readonly type: "kill"; readonly id: number };

export type AboutRun =
  | { readonly type: "accepted" }
  /** The run needs a process of its own, and nothing of it has begun. */
  | { readonly type: "declined" }
  | { readonly type: "heartbeat"; readonly heartbeat: Heartbeat }
  /** What the command has printed on standard error. */
  | { readonly type: "stderr"; readonly text: string }
  | { readonly type: "ended"; readonly code: ExitCode; readonly stdout: string }
  /** The process that judged the run has died. */
  | { readonly type: "judge-died"; readonly signal: NodeJS.Signals | null };

export type FromHost =
  | (AboutRun & { readonly id: number })
  /** The average lag of the host's event loop in about the last second. */
  | { readonly type: "lag"; readonly lagMs: number }
  /** The host must get no further run. */
  | { readonly type: "retiring" };

/** How often a host sends its lag. */
export const lagEveryMs = 1_000;
