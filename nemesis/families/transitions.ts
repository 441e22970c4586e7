// The families that provoke a transition of the system, and interrupt it: an election, a catch-up, the transfer of a
// snapshot, a start or a shutdown. The code that retries, aborts or resumes these runs hardly ever, so its bugs last.
//
//   stretch     |------------------ slow links or disk ------------------|
//   provoke        |---- n3 is out ----|
//   transition                          |-- n3 catches up --x
//   interrupt                                               |-- a fault --|
//
// `interruptions.ts` draws the first and the last line. No code here is for one particular system. All times are in
// elections, and role 1 is the leader at the start (`common/sequence-builder.ts`).
import { groupsThreshold } from "../../cluster/index.js";
import { minStepMs, type Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { hasMinority, newSequence, type TrialContext } from "./common/family.js";
import { currentLeader, cutStep, type SequenceBuilder, type WeightedOutages } from "./common/sequence-builder.js";
import {
  adminActionsOf,
  drawAllowed,
  fromMs,
  interrupt,
  linksAround,
  named,
  stopsOf,
  stretchByDisk,
  stretchByLinks,
} from "./interruptions.js";
import { bulkLoadOf } from "./common/bulk-load.js";

/** The provoking step begins this long after the stretch, which can so be confirmed first. */
export const stretchFirstMs = 250;

/** Whether a sequence may take out one leader after the other, although the last one may not have caught up yet. */
export const canLoseEachLeader = (context: TrialContext): boolean => {
  const { needsSurvivor, electsLeaders } = context.limits.system;
  return hasMinority(context) && needsSurvivor !== true && electsLeaders !== false;
};

/** Ways to take the leader out. Closed connections and an orderly stop start an election without a timeout. */
const leaderOutages: WeightedOutages = [
  ["reset", 4],
  ["terminate", 2],
  ["kill", 1],
  ["pause", 2],
  ["drop", 1],
  ["stall", 1],
];

/** Takes the leader out while the votes travel slowly, and hits a candidate or a voter. */
export function duringElection(context: TrialContext): readonly Sequence[] {
  if (!canLoseEachLeader(context)) return [];
  const sequence = newSequence(context);
  const [leader = "", ...followers] = sequence.roles;
  const startAt = fromMs(sequence, stretchFirstMs);

  const links = followers.flatMap((from) => followers.filter((to) => to !== from).map((to) => `${from}>${to}`));
  const latencyMs = stretchByLinks(sequence, links, startAt + 2);
  const outage = sequence.outageStep(sequence.drawOutageKind(leaderOutages), leader);
  sequence.add(startAt, 2.5, { ...outage, until: "new-leader" });

  interrupt(sequence, { during: "election", startAt, maxDelayMs: 3 * latencyMs, role: leader, peerChance: 0.4 });
  return sequence.finish();
}

/** Lets a node miss some writes, and interrupts its catch-up, up to three times in a row. */
export function duringCatchUp(context: TrialContext): readonly Sequence[] {
  if (!hasMinority(context)) return [];
  return afterAbsence(newSequence(context), "catch-up", context.random.integer(20, 40));
}

/**
 * Lets a node miss so many writes that it may need a snapshot, and interrupts the transfer, up to three times in a row.
 */
export function duringSnapshotTransfer(context: TrialContext): readonly Sequence[] {
  const { sent, receiving, received } = context.limits.system.snapshotLines ?? {};
  if (!hasMinority(context) || (sent ?? receiving ?? received) === undefined) return [];

  return afterAbsence(newSequence(context), "snapshot-transfer", Math.ceil(logUniform(context.random, 60, 300)));
}

/** A node is absent until it has missed its writes, but a slow load gets no longer than this for each, or in all. */
const maxAbsenceMs = { perWrite: 40, total: 5_000 };

function afterAbsence(
  sequence: SequenceBuilder,
  during: "catch-up" | "snapshot-transfer",
  missedWrites: number,
): readonly Sequence[] {
  const { random, roles, limits } = sequence;
  const [leader = "", role = ""] = roles;
  const startAt = fromMs(sequence, stretchFirstMs);
  const absentFor = fromMs(sequence, Math.min(maxAbsenceMs.total, missedWrites * maxAbsenceMs.perWrite));
  const faultCount = limits.system.needsSurvivor === true ? 1 : random.integer(1, 3);
  const lastAt = startAt + absentFor + 1.5 * faultCount;

  // Slow links stretch each round trip, and a slow disk stretches the storing of what has come.
  const links = linksAround(sequence, role);
  const latencyMs = stretchByLinks(sequence, links, lastAt);
  if (random.chance(during === "snapshot-transfer" ? 0.7 : 0.4)) stretchByDisk(sequence, role, lastAt);

  // A paused or stalled node would get all that it has missed from the buffers of its connections.
  const absence = drawAllowed(sequence, [
    [cutStep(links, "reset"), 4],
    [cutStep(links, "drop"), 1],
    [{ kind: "kill", target: named(role) }, 1.5],
    [{ kind: "terminate", target: named(role) }, 1],
  ]);
  if (absence === null) return [];

  // Some systems take a snapshot after so many writes, and others after so many bytes.
  const bulkLoad =
    during === "snapshot-transfer" && random.chance(0.3) ? bulkLoadOf(limits, named(leader), "one-key") : null;
  if (bulkLoad !== null && drawAllowed(sequence, [[bulkLoad, 1]]) !== null) {
    sequence.add(startAt, absentFor, absence);
    sequence.add(startAt, absentFor, bulkLoad);
  } else {
    sequence.add(startAt, absentFor, { ...absence, until: "writes", write_count: missedWrites, linger_ms: minStepMs });
  }

  // An admin action such as a compaction may drop the log that the node needs.
  const adminAction = drawAllowed(sequence, adminActionsOf(sequence, leader, 1));
  if (adminAction !== null && random.chance(0.3)) sequence.add(startAt + 0.1 * absentFor, 0.3 * absentFor, adminAction);

  // The first sign of a catch-up is the handshake of a connection, which is some round trips before the data.
  const maxDelayMs = during === "catch-up" ? 4 * latencyMs : latencyMs / 4;
  // The transfers of several groups begin one after the other. Within one round trip, most have begun and none is over.
  const hasSeveralGroups = limits.system.thresholds?.[groupsThreshold] !== undefined;
  const minDelayMs = during === "snapshot-transfer" && hasSeveralGroups ? Math.ceil(1.4 * latencyMs) : 0;
  const delays = { minDelayMs, maxDelayMs };

  // The absence may end early, and the first interruption waits for that anyway.
  let nextAt = startAt + 0.1 * absentFor;
  for (let count = 0; count < faultCount; count += 1) {
    // After a fault of the source, the node may catch up at once from another one. So that fault tends to come last.
    const peerChance = count === faultCount - 1 ? 0.7 : 0.15;
    nextAt = interrupt(sequence, { during, startAt: nextAt, ...delays, role, peerChance, maxLength: 0.5 });
  }
  return sequence.finish();
}

/**
 * Ends a node's process, and gives it another fault while it starts or just after that. So different faults follow each
 * other on one node, such as a kill and then a power cut before the node has synced what it found in the page cache.
 */
export function duringStart(context: TrialContext): readonly Sequence[] {
  const sequence = newSequence(context);
  const { random, roles } = sequence;
  const role = random.pick(roles);

  const stop = drawAllowed(sequence, stopsOf(sequence, role));
  if (stop === null) return [];
  let nextAt = fromMs(sequence, logUniform(random, 200, 1_000));
  sequence.add(0, nextAt, stop);

  const faultCount = context.limits.system.needsSurvivor === true ? 1 : random.integer(1, 2);
  for (let count = 0; count < faultCount; count += 1) {
    const during = count === 0 && roles.length > 1 && random.chance(0.3) ? "catch-up" : "start";
    nextAt = interrupt(sequence, {
      during,
      startAt: nextAt,
      maxDelayMs: 1_000,
      role,
      peerChance: 0.15,
      maxLength: 0.4,
    });
  }
  return sequence.finish();
}

/** Each further stop costs only a part of a start, so a sequence has several. */
const stopsPerStart = 3;

/**
 * Tells a follower to stop while it is still starting, several times in a row, as happens when a deployment is rolled
 * back. Its shutdown then meets parts of the server that are only half set up.
 */
export function stopsDuringStart(context: TrialContext): readonly Sequence[] {
  const sequence = newSequence(context);
  const stop = drawAllowed(sequence, [[{ kind: "terminate", target: named(sequence.roles.at(-1) ?? "") }, 1]]);
  if (stop === null) return [];

  const length = fromMs(sequence, minStepMs);
  sequence.add(0, length, stop);
  for (let count = 1; count <= stopsPerStart; count += 1) {
    const waitMs = Math.ceil(logUniform(sequence.random, 60, 600));
    sequence.add(count * length, length, { ...stop, when: "start", wait_ms: waitMs });
  }
  return sequence.finish();
}

/** A system has this long for an orderly stop, unless it states another time. */
const defaultStopTimeoutMs = 10_000;

/** Stops a node in an orderly way, mostly the leader, and interrupts its shutdown or the handover of its lead. */
export function duringShutdown(context: TrialContext): readonly Sequence[] {
  const sequence = newSequence(context);
  const { random, roles, limits } = sequence;
  const [leader = ""] = roles;
  const role = random.chance(0.75) ? leader : random.pick(roles);
  const startAt = fromMs(sequence, stretchFirstMs);
  const length = sequence.between(0.3, 0.8);

  const stretchesLinks = roles.length > 1 && random.chance(0.6);
  const latencyMs = stretchesLinks
    ? stretchByLinks(sequence, linksAround(sequence, role), startAt + 1)
    : stretchByDisk(sequence, role, startAt + 1);
  const stop = drawAllowed(sequence, [[{ kind: "terminate", target: named(role) }, 1]]);
  if (stop === null) return [];
  sequence.add(startAt, length, stop);

  // The fault may hold the shutdown up, and must leave the node most of its time for that.
  const { stopTimeoutMs = defaultStopTimeoutMs } = limits.system.timing;
  const maxLength = Math.min(0.6, fromMs(sequence, stopTimeoutMs / 16));
  const hitsHandover = role === leader && canLoseEachLeader(context) && random.chance(0.25);
  const during = hitsHandover ? "election" : "shutdown";
  interrupt(sequence, { during, startAt, maxDelayMs: latencyMs, role, peerChance: 0.35, maxLength });
  return sequence.finish();
}

/** The outages of `successiveLeaders`. Those in which only a part of the node stands still matter most with leases. */
const repeatedOutages = (hasLeases: boolean): WeightedOutages => [
  ...leaderOutages,
  ["pause-program", hasLeases ? 60 : 1],
  ["slow-call", hasLeases ? 3 : 1],
];

/**
 * Gives the same fault to up to five leaders in a row. Either each is out only until it is replaced, and its successor
 * follows while it catches up. Or the outages overlap, so that a leader comes back while its successor is out:
 *
 *   first leader    |------- out -------|
 *   second leader               |------- out -------|
 *   third leader                            |------- out -------|
 */
export function successiveLeaders(context: TrialContext): readonly Sequence[] {
  if (!canLoseEachLeader(context)) return [];
  const sequence = newSequence(context);
  const { random, limits } = sequence;
  const hasLeases = limits.system.timing.leaseMs !== undefined;

  const outage = sequence.outageStep(sequence.drawOutageKind(repeatedOutages(hasLeases)), currentLeader);
  const overlaps = random.chance(hasLeases ? 0.9 : 0.25);
  // A change of the leader that waits for a lease is so slow that a further trial is worth more than a third outage.
  const leaderCount = overlaps ? random.integer(2, hasLeases ? 2 : 3) : random.integer(3, 5);
  const length = Math.max(sequence.between(1.8, 2.8), fromMs(sequence, 2 * (limits.system.timing.leaseMs ?? 0)));

  for (let count = 0; count < leaderCount; count += 1) {
    // The new leader gets some time for writes of its own.
    const delay = { wait_ms: sequence.toMs(logUniform(random, 0.01, 0.3)) };
    const when = count === 0 ? {} : ({ when: overlaps ? "new-leader" : "catch-up", ...delay } as const);
    sequence.add(0, length, { ...outage, ...when, ...(overlaps ? {} : ({ until: "new-leader" } as const)) });
  }
  return sequence.finish();
}
