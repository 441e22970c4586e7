// Keeps the speed of a run (cluster/speed.ts) from accusing a correct system.
//
// To a node that runs at speed 4, the machine seems four times as slow. A correct system may then stop serving, let a
// lease run out, or be ended by its own watchdog. So whatever depends on time proves nothing until it shows at normal
// speed, and the verdict is unknown with the cause `needs-normal-speed`:
//
//   what the run has shown                              with a promise        without one
//   a lost write, a stale read, replicas that differ    a violation           unknown
//   a missed time bound, a lease that ends early        unknown               unknown
//   a reason to suspect the system                      unknown, no suspect   unknown, no suspect
//
// The promise is the system's `maxSpeed`. Without it, even a lost write may come from a clock that Minos cannot see,
// such as that of a client which stamps its writes. The checkers of leases and of crashes sort their own violations
// with `needsNormalSpeed`, because only they can tell which ones depend on time.
import { nodeEvents, speedIn, type Excuse, type HistoryEvent, type RunSpeed } from "../history/index.js";
import { causeOf, ownerOf, rowOfCause, unknownReason, type Cause } from "./common/causes.js";
import type { PackedRun } from "./common/packed-run.js";
import type { CheckerResult, JudgedSpeed, UnknownReason, Violation } from "./common/verdict.js";
import { downgrade } from "./downgrade.js";
import { starvedNodes } from "./strength/diagnosis.js";

const cause = "needs-normal-speed";

const whyAt = ({ factor }: RunSpeed): string => `at speed ${factor}, this need not be the system's fault`;

/** The reason that stands for a violation or a suspicion which the speed may have caused. */
export function needsNormalSpeed(
  speed: RunSpeed,
  {
    class: name,
    message,
    timeNs,
    fingerprint,
  }: Pick<Violation, "class" | "message" | "timeNs"> & { fingerprint?: string },
  { dependsOnTime = true } = {},
): UnknownReason {
  const reason = unknownReason(cause, `${whyAt(speed)}: ${message}`);
  return {
    ...reason,
    withheld: { class: name, timeNs, dependsOnTime, ...(fingerprint !== undefined && { fingerprint }) },
  };
}

/** Turns the violations of a result into reasons for an unknown verdict, if the run's speed may have caused them. */
export function downgradeAtSpeed(result: CheckerResult, events: readonly HistoryEvent[]): CheckerResult {
  const speed = speedIn(events);
  if (speed === undefined) return result;

  const excuse: Excuse = { cause, why: whyAt(speed), covers: speed.isPromised ? "lateness" : "everything" };
  const dependsOnTime = result.isBoundByTime === true;
  const advice = `${rowOfCause(cause).advice}; a promise of speed covers only a system with its own client and a built-in checker (docs/faults.md#promise-a-highest-speed)`;
  return downgrade(result, [excuse], (violation) => ({
    ...needsNormalSpeed(speed, violation, { dependsOnTime }),
    ...(!dependsOnTime && { advice }),
  }));
}

/**
 * Puts a reason with the cause `needs-normal-speed` in front if the decisive reason suspects the system. Each such
 * reason says that the system was late or has given up, which the speed alone may explain.
 */
export function withoutSuspicionAtSpeed(
  reasons: readonly UnknownReason[],
  events: readonly HistoryEvent[],
): readonly UnknownReason[] {
  const speed = speedIn(events);
  const [decisive, ...others] = reasons;
  if (speed === undefined || decisive === undefined || ownerOf(decisive) !== "system") return reasons;

  const { advice: _adviceAtNormalSpeed, ...suspicion } = decisive;
  const reason = needsNormalSpeed(speed, { class: causeOf(decisive), message: decisive.message, timeNs: null });
  return [{ ...reason, advice: rowOfCause(cause).advice }, suspicion, ...others];
}

/** The causes that say that the nodes or Minos had too little time for the load. */
const causesOfOverload: ReadonlySet<Cause> = new Set([
  "runner-starved",
  "nodes-starved",
  "runner-busy",
  "clients-busy",
  "operations-time-out",
]);

/** One election without a fault may be an accident, or a late consequence of the last fault. */
const maxUnprovokedElections = 1;

/** The speed of a run, and whether the machine has kept up with it. Undefined at normal speed. */
export function judgedSpeed(run: PackedRun, reasons: readonly UnknownReason[]): JudgedSpeed | undefined {
  const speed = speedIn(run.history.others);
  if (speed === undefined || run.mode !== "run") return speed;

  // A node counts as starved if it waits for half of the time. At speed 4, a wait weighs four times as much.
  const haveNodesStarved = starvedNodes(run, 0, run.history.endNs, 0.5 / speed.factor) !== null;
  const isOverloaded = reasons.some((reason) => causesOfOverload.has(causeOf(reason)));
  const hasLostLeaders = countUnprovokedElections(run) > maxUnprovokedElections;
  return { ...speed, keptUp: !haveNodesStarved && !isOverloaded && !hasLostLeaders };
}

/** Counts the elections that no fault explains, in the group that had the most. They mean that heartbeats came late. */
function countUnprovokedElections({ history, faults, nearFaultNs = 0 }: PackedRun): number {
  const isNearFault = (timeNs: number): boolean =>
    faults.some(
      ({ requested, confirmedOff }) =>
        requested !== null && requested <= timeNs && timeNs <= (confirmedOff ?? Infinity) + nearFaultNs,
    );

  const countByGroup = new Map<number, number>();
  for (const { time, detail } of nodeEvents(history.others, "leader-change"))
    if (!isNearFault(time)) countByGroup.set(detail.group, (countByGroup.get(detail.group) ?? 0) + 1);
  return Math.max(0, ...countByGroup.values());
}
