// The families that aim crashes at exact moments (docs/faults.md#crash-points).
//
// A kill at a random time seldom lands between two writes that belong together. So these faults aim at crash points, at
// the system's admin actions (such as a compaction), and at its recovery. A crash point is a place where a node
// changes a file or writes a log line. Minos holds the call there, and then kills the node.
//
// The field `how` of such a fault says what happens to the call before the kill: it hangs, is held, is released just
// before, or fails with an error. `any` takes the least tried of these (docs/faults.md#crash-points).
import { needsLeader } from "../../cluster/index.js";
import { hasWatchers } from "../../workloads/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { Target } from "../faults/index.js";
import { maxUpMs } from "../faults/kill-again.js";
import { tiersOf } from "../faults/view.js";
import type { Sequence, Step } from "../trial.js";
import { hasMinority, inTurn, single, type TrialContext } from "./common/family.js";
import { cannotLoseMember } from "./common/fit.js";
import { errorDuringAdminAction, type CrashPointFault } from "./disk-errors.js";

/** The timing of a fault that ends as soon as it has taken effect. A killed node starts again at once. */
const instant = { for_ms: 1 } as const;

const leaderOf = ({ group }: TrialContext): Target => ({ by: "leader", group: group.group });
const followerOf = ({ group }: TrialContext): Target => ({ by: "follower", group: group.group });

function crashAtPoint(
  context: TrialContext,
  failure: CrashPointFault["how"],
  overrides: Partial<CrashPointFault> = {},
): Sequence {
  const { random } = context;
  // The target is mostly a follower, because a crash of the leader is followed by an election, which takes longer than
  // the fault.
  const target = random.chance(0.2) ? leaderOf(context) : followerOf(context);
  const mayRelease = failure === "release" || failure === "any";
  const release = mayRelease ? { release_ms: random.integer(10, 60) } : {};
  return single({ kind: "crash-point", ...instant, target, how: failure, ...release, ...overrides });
}

/** A power cut or a kill at the least tried point of normal service. The two take turns. */
export function crashWhileServing(context: TrialContext): readonly Sequence[] {
  // Writing one record may take several calls. To crash between them, some faults let the first calls pass.
  const skip = context.random.pick([0, 0, 1, 1, 2]);
  const cutsPower = context.turn % 2 === 0;
  return [crashAtPoint(context, "any", cutsPower ? { skip, power_cut: true } : { skip })];
}

/** A crash of nodes that are starting or catching up. A slow system gets few turns, so the strongest come first. */
export function crashDuringRecovery(context: TrialContext): readonly Sequence[] {
  const { random } = context;
  const duringStart = (failure: CrashPointFault["how"], overrides: Partial<CrashPointFault> = {}) => [
    crashAtPoint(context, failure, { starting: true, ...overrides }),
  ];
  const duringCatchUp = (behindMs: number) =>
    hasMinority(context) ? duringStart("hold", { target: followerOf(context), behind_ms: behindMs }) : [];
  const failedSync = { target: followerOf(context), point: "sync *", power_cut: true, behind_ms: 300 };

  // After a short outage, a node catches up from the log. After a long one, it may need a snapshot.
  const variants: readonly (() => readonly Sequence[])[] = [
    () => [repeatedKillOfGroup(context)],
    () => duringCatchUp(random.integer(200, 600)),
    () => duringStart("hang"),
    () => (hasMinority(context) ? [crashAtPoint(context, "EIO", failedSync)] : []),
    () => duringCatchUp(random.integer(200, 600)),
    () => [repeatedKillOfGroup(context)],
    () => duringStart("hang", { point: "log *" }),
    () => duringCatchUp(random.integer(2_000, 4_000)),
    () => duringStart("any"),
  ];
  return inTurn(variants, context)?.() ?? [];
}

/** The variants of `crashDuringRecovery` that aim at a crash point. */
export const crashAtPointOfRecovery = (context: TrialContext): readonly Sequence[] =>
  crashDuringRecovery(context).filter(({ steps }) => steps.some(({ kind }) => kind === "crash-point"));

/** The variant of `crashDuringRecovery` that needs no crash point, and so no interceptor. */
export const crashLoop = (context: TrialContext): readonly Sequence[] => [repeatedKillOfGroup(context)];

/** Kills all members three times in a row, each time before they can have elected a leader. */
function repeatedKillOfGroup({ limits, group, random }: TrialContext): Sequence {
  const percentOfTimeout = random.integer(50, 75);
  const upMs = Math.min(maxUpMs, Math.ceil((limits.electionTimeoutMs * percentOfTimeout) / 100));
  return single({
    kind: "kill-again",
    ...instant,
    target: { by: "name", nodes: group.members },
    times: 2,
    up_ms: upMs,
  });
}

/**
 * Runs one admin action, once undisturbed and then with crashes in its middle. The actions take turns in the order in
 * which the system lists them, so a bug that shows early has few possible causes. Once all have had their turn, a crash
 * with the least tried failure is added.
 */
export function crashesDuringAdminAction(context: TrialContext): readonly Sequence[] {
  const { adminActions = [] } = context.limits;
  const action = inTurn(adminActions, context);
  if (action === undefined) return [];

  const { name, on } = action;
  const target = needsLeader[on] ? leaderOf(context) : followerOf(context);
  const failures: CrashPointFault["how"][] = needsLeader[on] ? ["hang"] : ["hang", "release", "release"];
  if (context.turn >= adminActions.length) failures.push("any");

  const crashes = failures.map((failure) => crashAtPoint(context, failure, { target, operation: name }));
  return [whenLeaderCanChange({ kind: "operation", ...instant, target, name }, context), ...crashes];
}

/**
 * A short form of `crashesDuringAdminAction`: the undisturbed action, its first crash, and one of the others. An error
 * of the disk sometimes follows.
 */
export function crashDuringAdminAction(context: TrialContext): readonly Sequence[] {
  const sequences = crashesDuringAdminAction(context);
  const furtherCrashes = context.random.shuffle(sequences.slice(2));
  const errors = context.random.chance(0.4) ? errorDuringAdminAction(context) : [];
  return [...sequences.slice(0, 2), ...furtherCrashes.slice(0, 1), ...errors];
}

/** Among the faults against watchers, one in this many is a catch-up from a snapshot. */
const turnsPerSnapshot = 16;

/**
 * A fault for a workload whose clients watch a stream of changes. A snapshot or a compaction removes old changes that a
 * watcher may still need. The catch-up from a snapshot comes first, because a compaction may end the watches. Most
 * faults are kills after a compaction, because a bug there may show only if the compaction happens to end at one
 * particular write.
 */
export function crashUnderWatchers(context: TrialContext, missedWrites = 300): readonly Sequence[] {
  const { workload, adminActions = [] } = context.limits;
  if (workload === undefined || !hasWatchers(workload)) return [];

  const target = followerOf(context);
  if (context.turn % turnsPerSnapshot === 0)
    return [single({ kind: "left-behind", ...instant, target, writes: missedWrites })];

  const canCompact = adminActions.some(({ name }) => name === "compact");
  return canCompact ? [single({ kind: "kill-after", ...instant, target, operation: "compact" })] : [];
}

/** Watchers that share a run with other workloads need about this long to read what a fault has left. */
const timeToRereadMs = 400;

/**
 * Leaves a follower behind while the others restart. Some systems forget their old log at any restart, and others drop it
 * only at an orderly stop. Watchers mostly get the former, which is quicker.
 */
export function forcedSnapshot(context: TrialContext): readonly Sequence[] {
  const { random, limits } = context;
  const writes = random.pick([70, 70, 250]);
  const underWatchers = crashUnderWatchers({ ...context, turn: 0 }, writes);
  const takesSnapshots = limits.system.snapshotLines !== undefined;
  if (!takesSnapshots || (underWatchers.length > 0 && random.chance(0.7))) return underWatchers;

  return [single({ kind: "left-behind", ...instant, target: followerOf(context), writes, stop: "terminate" })];
}

/** A trial of `compactionsUnderWatchers` has this many kills after a compaction. */
const compactionsPerTrial = 6;

/**
 * Several compactions of `crashUnderWatchers`. Each would hide what the fault before it has damaged, so the watchers
 * first get their time.
 */
export function compactionsUnderWatchers(context: TrialContext): readonly Sequence[] {
  return Array.from({ length: compactionsPerTrial })
    .flatMap(() => crashUnderWatchers({ ...context, turn: 1 }))
    .map((sequence, index) => (index === 0 ? sequence : { ...sequence, quiet_before_ms: timeToRereadMs }));
}

/**
 * Pauses or isolates the leader for long enough that another one is elected, or lets it get its followers' answers only
 * after it has been replaced.
 */
export function leaderOutage(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  if (!hasMinority(context)) return [];

  const { leaseMs } = limits.system.timing;
  const outageMs = 2 * Math.max(leaseMs ?? 0, limits.electionTimeoutMs);
  const timing = { for_ms: outageMs };
  const mode = random.pick(["stall", "drop"] as const);
  const outages: readonly Step[] = [
    { kind: "pause", ...timing, target: leaderOf(context) },
    { kind: "partition", ...timing, shape: "isolate-leader", mode, group: group.group, scope: "group" },
    { kind: "late-answers", for_ms: 100, target: leaderOf(context) },
  ];
  const outage = inTurn(outages, context);
  return outage === undefined ? [] : [whenLeaderCanChange(outage, context)];
}

/**
 * The sequence of a fault that may replace the leader. A system with a lease may serve again after the last fault, but
 * not yet have named the node that would succeed its leader. Until it has, it cannot replace the leader. So such a
 * system first gets a quiet time that is longer than its lease.
 */
function whenLeaderCanChange(step: Step, { limits }: TrialContext): Sequence {
  const { leaseMs } = limits.system.timing;
  return leaseMs === undefined ? single(step) : { ...single(step), quiet_before_ms: 1.5 * leaseMs };
}

/** Throws an Error if the cluster has no crash points, or if a group cannot lose any member. */
export function assertCanCrashAtPoints(limits: ScheduleLimits): void {
  const capability = limits.capabilities["crash-points"];
  if (!capability.able) throw new Error(`--nemesis deep needs crash points: ${capability.reason}`);

  const hasNoTarget = limits.groups.some((group) =>
    tiersOf(group, limits.system.services).every((tier) => cannotLoseMember(limits, tier)),
  );
  if (hasNoTarget)
    throw new Error(
      "--nemesis deep kills nodes, but this system needs some nodes to keep running at all times: give each group three or more nodes",
    );
}
