// What a run in a child process tells the batch that has started it.
//
// The first heartbeat comes when the load begins, and the batch then knows what the run costs. Another one follows each
// fault. Each says how long the run may stay silent, because only the run knows the time limits of its system.
import type { PreparedTest } from "./prepare/test.js";

/** A parent that wants heartbeats gives its own pid to the child in this environment variable. */
export const batchVariable = "MINOS_BATCH_PID";

/** The first argument of a host (campaign/batch/hosts.ts). The second is the pid of its parent, by which a resume knows it. */
export const hostCommand = "host-runs";
/** The first argument of a process that judges the runs of a host. */
export const judgeCommand = "judge-runs";

export interface Heartbeat {
  /** If the run neither ends nor sends another heartbeat within this time, it has exceeded all of its own limits. */
  readonly stuckAfterMs: number;
}

/** A user's module runs in the same process, and could send other messages. */
export const isHeartbeat = (message: unknown): message is Heartbeat =>
  typeof message === "object" && message !== null && "stuckAfterMs" in message;

/** The end of a run waits at most this many times for a boot, a recovery or a lease. A backlog of effects takes ten. */
const maxWaitsAtEnd = 16;
/** A run calls its checkers several times, and each call has the plan's time limit. */
const maxChecks = 4;

/** The heartbeat of a test's run. `freezeForMs` is the time for which a violation may keep its cluster frozen. */
export function heartbeatOf(
  { plan, system }: Pick<PreparedTest, "plan" | "system">,
  freezeForMs: number | null,
): Heartbeat {
  const { bootTimeoutMs, leaseMs = 0 } = system.timing;
  const longestWaitMs = Math.max(bootTimeoutMs, plan.recovery_bound_ms, 2 * leaseMs);
  const endMs = maxWaitsAtEnd * longestWaitMs + maxChecks * plan.checker.time_ms;
  return { stuckAfterMs: plan.time_limit_ms + (freezeForMs ?? 0) + endMs };
}
