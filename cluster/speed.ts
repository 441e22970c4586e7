// Lets a system live faster, so that a run of the same length has more elections, catch-ups and expired leases.
//
// A plan's `speed` divides all time-outs of the system, in one of two ways:
//
// - By settings. The system's `launch` shortens its own time-outs by `context.speed`. This costs nothing.
// - By clock. All nodes get one clock that runs so many times as fast as the machine's (real/interceptor/node-clock.ts).
//   This works for any program, but each timed wait then stops for a tracer.
//
// At speed 4, an election of 4 s takes 1 s, so Minos also makes its faults and its waits a quarter as long. The
// processors, the disks and the network get no faster, and so the nodes see a machine that is four times as slow.
// That is harmless only for a system that is safe under any timing, and trusts no clock outside its nodes. This file
// says how fast a system may run, and checker/speed.ts says what the verdict of such a run may claim.
import type { RunSpeed } from "../history/index.js";
import type { Capabilities } from "./capabilities.js";
import type { ClusterPlan } from "./plan.js";
import { nameInMessages, type System, type SystemTiming } from "./system.js";

/**
 * By default, the load goes on for this long after the last node has returned from a fault. Some bugs show that late:
 * Redis, for example, loses writes 8 s after a deposed primary is back.
 */
export const defaultLoadAfterReturnMs = 10_000;

/** The highest speed of a system that states none. Two processors keep up with a small cluster at this speed. */
const defaultMaxSpeed = 4;

/** Speed does not make Minos ask a node for its status more often than this, because the answers cost the node time. */
const minStatusEveryMs = 150;

/** The highest speed that a test may have. */
export interface SpeedLimit extends RunSpeed {
  /** Why the test may not run faster, as a clause. */
  readonly why: string;
}

/** The speed of a run, and how it comes about. Undefined at normal speed. */
export function speedOf(system: System, { speed = 1 }: Pick<ClusterPlan, "speed"> = {}): RunSpeed | undefined {
  return speed === 1 ? undefined : speedWithFactor(system, speed);
}

/** A system cannot promise anything for a client command, which keeps the machine's clock and may rely on it. */
function speedWithFactor({ shortensTimeouts, maxSpeed = 1, clientCommand }: System, factor: number): RunSpeed {
  const isPromised = factor === 1 || (factor <= maxSpeed && clientCommand === undefined);
  return { factor, by: shortensTimeouts === true ? "settings" : "clock", isPromised };
}

/** What the highest speed depends on, besides the system. */
interface Surroundings {
  readonly isVirtual: boolean;
  readonly capabilities: Pick<Capabilities, "clock" | "clock-rate">;
  /** The parts of the system that run beside its nodes, and so would keep the machine's clock. */
  readonly outsiders: readonly string[];
}

export function speedLimitOf(system: System, surroundings: Surroundings): SpeedLimit {
  const obstacle = whyNoSpeed(system, surroundings);
  if (obstacle !== null) return { ...speedWithFactor(system, 1), why: obstacle };

  const { maxSpeed } = system;
  const name = nameInMessages(system);
  const why = maxSpeed === undefined ? `${name} states no highest speed` : `${name} states that as its highest speed`;
  return { ...speedWithFactor(system, maxSpeed ?? defaultMaxSpeed), why };
}

function whyNoSpeed(system: System, { isVirtual, capabilities, outsiders }: Surroundings): string | null {
  if (isVirtual) return "virtual time runs as fast as it can already";

  const byClock = system.shortensTimeouts !== true;
  for (const capability of byClock ? [capabilities.clock, capabilities["clock-rate"]] : [])
    if (!capability.able) return `the nodes cannot get a faster clock: ${capability.reason}`;

  // A stated `maxSpeed` is a promise that none of the following signs matters.
  if (system.maxSpeed !== undefined) return null;

  const { timing, clockTolerance } = system;
  const name = nameInMessages(system);
  if (timing.leaseMs !== undefined) return `${name} relies on a lease, which may need bounded delays`;
  if (clockTolerance !== undefined && clockTolerance.offsetMs !== Infinity)
    return `${name} relies on the time of day, since it tolerates only a limited error of its clocks`;
  if (byClock && outsiders.length > 0)
    return `${outsiders.join(", ")} would keep the machine's clock, unlike the nodes`;
  return null;
}

/**
 * Returns the system with the times that it has at the plan's speed. The result may be passed in again with any speed.
 * The limits for a boot and for a stop stay as they are, because they protect a slow machine.
 */
export function atSpeed<Described extends System>(
  system: Described,
  { speed = 1 }: Pick<ClusterPlan, "speed">,
): Described {
  const normal = normalTimingOf(system.timing);
  if (speed === 1) return normal === system.timing ? system : { ...system, timing: normal };

  const { electionTimeoutMs, loadAfterReturnMs = defaultLoadAfterReturnMs, leaseMs, statusEveryMs } = normal;
  const shorten = (ms: number): number => Math.ceil(ms / speed);
  const shortenPause = (ms: number): number => Math.max(shorten(ms), Math.min(ms, minStatusEveryMs));

  const timing: SystemTiming = {
    ...normal,
    electionTimeoutMs: shorten(electionTimeoutMs),
    loadAfterReturnMs: shorten(loadAfterReturnMs),
    ...(leaseMs === undefined ? {} : { leaseMs: shorten(leaseMs) }),
    ...(statusEveryMs === undefined ? {} : { statusEveryMs: shortenPause(statusEveryMs) }),
    atNormalSpeed: normal,
  };
  return { ...system, timing };
}

/** The system's times at speed 1. A limit after which Minos gives up follows from these, so that no speed tightens it. */
export const normalTimingOf = (timing: SystemTiming): SystemTiming => timing.atNormalSpeed ?? timing;
