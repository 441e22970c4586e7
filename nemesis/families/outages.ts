// The families that take nodes out of their group, with faults that overlap.
//
// Many bugs need a second fault before the system has recovered from the first. So these families draw exact sequences
// (docs/faults.md#sequences). Most steps leave the nodes alive, because a restart is slow and wipes the state in
// memory.
//
//   sequence                  what it does                                    the bug that it aims at
//   staleLeader               deposes a leader without letting it know        stale reads
//   churn                     takes nodes out while others still catch up     lost writes, replicas that diverge
//
// The unit of all times in this file is one election: the time that the group needs to replace a leader. Steps name
// nodes by roles, of which the first is the leader at the start of the sequence.
// `common/sequence-builder.ts` explains both.
// No code here is for one particular system, but we tuned the ranges and the chances on the published bugs of
// bench/YARDSTICK.md. Changing the order of the random draws changes the faults that a seed gives.
import { needsLeader } from "../../cluster/index.js";
import { cutModes } from "../faults/partitions.js";
import type { Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { hasMinority, newSequence, type DrawSequences, type TrialContext } from "./common/family.js";
import {
  currentLeader,
  cutStep,
  type OutageKind,
  type SequenceBuilder,
  type UntimedStep,
  type WeightedOutages,
} from "./common/sequence-builder.js";

/**
 * Outages in which only a part of a node hangs, with their weights. `pause`, which stops the whole node, is the
 * fallback for a cluster that can inject neither of the other two.
 */
const partialPauses: WeightedOutages = [
  ["pause", 0.1],
  ["pause-program", 1],
  ["slow-call", 2],
];

/** Outages of a node's processes. Restarts are rare here, because they are slow and the preset `deep` has many. */
const processOutages: WeightedOutages = [
  ["pause", 8],
  ["pause-program", 2],
  ["slow-call", 1],
  ["terminate", 1],
];

/**
 * All outages. `reset` has the highest weight, because the nodes notice closed connections at once, and so begin their
 * elections and catch-ups without waiting for a timeout.
 */
export const allOutages: WeightedOutages = [
  ["reset", 24],
  ["stall", 3],
  ["drop", 2],
  ["one-way", 2],
  ["kill", 1],
  ...processOutages,
];

/** Draws a sequence that takes nodes out of their group. Two members serve only together, so they get none. */
export const withMinority =
  (drawSteps: (sequence: SequenceBuilder) => readonly Sequence[]): DrawSequences =>
  (context) =>
    hasMinority(context) ? drawSteps(newSequence(context)) : [];

/** A step that waits for the first write of a new leader gives up at this time of its sequence. */
const replacedBy = 2.5;

/** Adds a step that lasts until a new leader has acknowledged a write, and then for `lingerMs`. */
function addUntilReplaced(sequence: SequenceBuilder, startAt: number, step: UntimedStep, lingerMs: number): void {
  sequence.add(startAt, replacedBy - startAt, { ...step, until: "first-write", linger_ms: lingerMs });
}

/** A time in which a node can act on what it has just received. */
const drawLingerMs = ({ random }: SequenceBuilder): number => Math.ceil(logUniform(random, 40, 150));

interface Hold extends Pick<PlannedPause, "node" | "peers"> {
  readonly startAt: number;
  /** The first link is released this long after the first write of the new leader. */
  readonly lingerMs: number;
}

/**
 * Holds back all that a leader receives until it has been replaced. Its links are then released one by one in a drawn
 * order, so it acts on the old messages of one peer before it hears from the next. Returns the last link's `linger_ms`.
 */
function holdInboundLinks(sequence: SequenceBuilder, { node, peers, startAt, lingerMs }: Hold): number {
  const gapMs = drawLingerMs(sequence);
  for (const [index, peer] of sequence.random.shuffle(peers).entries())
    addUntilReplaced(sequence, startAt, cutStep([`${peer}>${node}`], "stall"), lingerMs + index * gapMs);
  return lingerMs + (peers.length - 1) * gapMs;
}

/**
 * Cuts the leader off from its peers until it has been replaced, while its clients still reach it. A leader that does
 * not make sure of its majority then answers from its old state, or acknowledges writes that no other node has.
 */
export function isolatedLeader(sequence: SequenceBuilder): readonly Sequence[] {
  const [leader = "", ...peers] = sequence.roles;
  const mode = sequence.random.pick(cutModes);
  const lingerMs = drawLingerMs(sequence);

  if (mode === "stall") {
    const outbound = peers.map((peer) => `${leader}>${peer}`);
    const lastLingerMs = holdInboundLinks(sequence, { node: leader, peers, startAt: 0, lingerMs });
    addUntilReplaced(sequence, 0, cutStep(outbound, mode), sequence.random.integer(lingerMs, 2 * lastLingerMs));
  } else {
    addUntilReplaced(sequence, 0, sequence.outageStep(mode, leader), lingerMs);
  }
  return sequence.finish();
}

/**
 * Lets only the leader's disk, or one of its programs, hang until the leader has been replaced. The rest of it goes on
 * talking, and its timers go on too. So it may expire leases that were renewed elsewhere, or keep a lock that it has
 * lost. A sync that hangs is the usual cause, so every other draw has that.
 */
export function stalledLeader(context: TrialContext): readonly Sequence[] {
  if (!hasMinority(context)) return [];

  const sequence = newSequence(context);
  const [leader = ""] = sequence.roles;
  const length = sequence.between(2, 4);
  const hangsInSync = context.turn % 2 === 0 && sequence.supported([["slow-call", 1]]).length > 0;
  const stall: UntimedStep = hangsInSync
    ? { kind: "slow-call", target: { by: "name", nodes: [leader] }, point: "sync *" }
    : sequence.outageStep(sequence.drawOutageKind(partialPauses), leader);

  sequence.add(0, length, stall);
  return sequence.finish();
}

/**
 * Deposes a node, usually the leader, without letting it know. This is how a hunt provokes a stale read.
 *
 *   time             0            0.5                          2
 *   outbound links   |--- held ---|
 *   process                       |---------- paused ----------|
 *   inbound links     |------- delayed by more than the pause -------|
 *   other nodes                       elect a leader, accept writes
 *
 * 1. The leader's messages are held back. Among them are the heartbeats with which it confirms that it still leads.
 * 2. The leader is paused, and the held messages arrive. The followers answer them, but the answers are delayed.
 * 3. The followers miss the leader and elect a new one, which accepts writes.
 * 4. The old leader resumes. Its inbound links lag by more than the pause, so it first receives old messages, such as
 *    the answers to its heartbeats, and learns of the election only later.
 *
 * The clients' connections stay intact all the time. If the old leader takes the old answers as proof that it still
 * leads, or trusts a lease that expired during the pause, it answers a read from its own state. That read misses the
 * writes of step 3, so it is stale.
 *
 * The read comes from the workload, or from the background reader that stays connected to each server through every
 * fault (run/execute/real/background-readers.ts). The fault
 * `late-answers` provokes the same bug, but waits for each step instead of timing it.
 *
 * Each of the timeline's first three lines has variants. The old leader lives in its past only if all three lines work
 * together, so most sequences vary nothing but the times. In half of the others, the pause ends with the first write of
 * the new leader, and the inbound links are not delayed, but held and then released one by one. That is quicker, but a
 * released link delivers the news of the election together with the old answers.
 */
export function staleLeader(sequence: SequenceBuilder): readonly Sequence[] {
  const { random, roles } = sequence;
  const hasVariants = random.chance(0.35);
  const targetsLeader = !hasVariants || random.chance(0.8);
  const [node = "", ...peers] = targetsLeader ? roles : roles.toReversed();

  const pauseAt = sequence.between(0.36, 0.55);
  const resumeAt = pauseAt + sequence.between(1.4, 1.9);
  const pause = { node, peers, pauseAt, resumeAt, hasVariants };
  disturbOutboundLinks(sequence, pause);

  if (hasVariants && targetsLeader && random.chance(0.5)) {
    const lingerMs = drawLingerMs(sequence);
    holdInboundLinks(sequence, { node, peers, startAt: sequence.between(0.02, 0.1), lingerMs: 2 * lingerMs });
    addUntilReplaced(sequence, pauseAt, sequence.outageStep(sequence.drawOutageKind(processOutages), node), lingerMs);
    return sequence.finish();
  }

  disturbInboundLinks(sequence, pause);

  const disturbsOnlyLinks = hasVariants && !sequence.isEmpty && random.chance(0.2);
  if (!disturbsOnlyLinks) {
    const canPause = sequence.supported([["pause", 1]]).length > 0;
    const kind = canPause && !hasVariants ? "pause" : sequence.drawOutageKind(processOutages);
    const step = sequence.outageStep(kind, node);
    sequence.add(pauseAt, resumeAt - pauseAt, step);
  }
  return sequence.finish();
}

/** The pause in the middle of `staleLeader`, around which the faults of the links are timed. */
interface PlannedPause {
  /** The role of the node that is paused. */
  readonly node: string;
  /** The roles of the other members. */
  readonly peers: readonly string[];
  readonly pauseAt: number;
  readonly resumeAt: number;
  /** Whether the faults may differ from those in the timeline of `staleLeader`. */
  readonly hasVariants: boolean;
}

/**
 * Holds back, delays or cuts what the node sends from the start of the sequence. Seldom it leaves those links intact.
 */
function disturbOutboundLinks(sequence: SequenceBuilder, pause: PlannedPause): void {
  const { node, peers, pauseAt, resumeAt, hasVariants } = pause;
  const { random } = sequence;
  const links = peers.map((peer) => `${node}>${peer}`);
  const variant = hasVariants ? random.pick(["held", "delayed", "cut", "intact"] as const) : "held";

  if (variant === "held") {
    sequence.add(0, pauseAt, cutStep(links, "stall"));
  } else if (variant === "delayed") {
    sequence.add(0, resumeAt, { kind: "link-latency", links, latency_ms: sequence.toMs(pauseAt) });
  } else if (variant === "cut") {
    const length = resumeAt + sequence.between(0, 0.5);
    sequence.add(0, length, cutStep(links, random.pick(cutModes)));
  }
}

/**
 * Delays what the node receives by a little more than its pause, so that it resumes with the messages that were sent
 * just before the pause. Each further peer lags more, so news of the election reaches the node from one peer at a
 * time. Seldom the links are cut instead, or stay intact.
 */
function disturbInboundLinks(sequence: SequenceBuilder, pause: PlannedPause): void {
  const { node, peers, pauseAt, resumeAt, hasVariants } = pause;
  const { random } = sequence;
  const isDelayed = !hasVariants || random.chance(0.6);
  const startAt = sequence.between(0.02, 0.1);
  const extraDelayPerPeer = sequence.between(0.15, 0.3);
  // The mode applies only if the links are not delayed. Null leaves them intact.
  const cutMode = random.pick([...cutModes, "stall", null] as const);

  const pauseLength = resumeAt - pauseAt;
  const shortestDelay = pauseLength + sequence.between(0.05, 0.25);
  // The delay stays on until even the slowest link has delivered what was sent at the start of the pause.
  const delayedFor = shortestDelay + pauseAt + peers.length * extraDelayPerPeer - startAt;

  for (const [index, peer] of random.shuffle(peers).entries()) {
    const links = [`${peer}>${node}`];
    const extraDelay = index * extraDelayPerPeer;
    if (isDelayed) {
      const latencyMs = sequence.toMs(shortestDelay + extraDelay);
      sequence.add(startAt, delayedFor, { kind: "link-latency", links, latency_ms: latencyMs });
    } else if (cutMode !== null) {
      sequence.add(startAt, resumeAt + extraDelay, cutStep(links, cutMode));
    }
  }
}

/**
 * Takes nodes out and lets them return in quick succession, so that each outage begins while the group still recovers
 * from the last one. Elections then happen among nodes whose logs differ, and catch-ups are interrupted. A system that
 * picks the wrong log, or mixes two of them, loses acknowledged writes or lets its replicas diverge.
 *
 * Most of these sequences are `successiveElections`, and the rest are `overlappingOutages`.
 */
export function churn(sequence: SequenceBuilder): readonly Sequence[] {
  const { random } = sequence;
  const { system } = sequence.limits;

  // A sequence uses only one or two kinds of outage, which finds more bugs than always mixing all of them (Groce et
  // al., "Swarm Testing", 2012).
  const supported = sequence.supported(allOutages);
  const kindCount = random.integer(1, 2);
  const kinds = Array.from({ length: kindCount }, () => random.pickWeighted(supported));

  const canLoseEachLeader = system.needsSurvivor !== true && system.electsLeaders !== false;
  if (canLoseEachLeader && random.chance(0.75)) return successiveElections(sequence, kinds);
  return overlappingOutages(sequence, kinds);
}

/** If elections are slow, `successiveElections` has only those that fit into this time, or it would fill a whole run. */
const enoughSuccessiveMs = 30_000;
const minSuccessiveElections = 3;

/**
 * Forces six to ten elections in a row. Each leader is out only until it is replaced. As soon as it begins to catch
 * up, a random node is taken out, and then the new leader. So nodes vote and lead with logs that are half repaired.
 *
 *   first leader    |-- out --| catches up
 *   random node                 |-- out --|
 *   second leader                 |-- out --| catches up
 *   random node                               |-- out --|   and so on
 */
function successiveElections(sequence: SequenceBuilder, kinds: readonly OutageKind[]): readonly Sequence[] {
  const { random, roles } = sequence;
  // A group of five can elect a leader while two nodes are out, so the second outage may last longer there.
  const canMissElection = roles.length >= 5;
  const canReset = sequence.supported([["reset", 1]]).length > 0;
  const fittingCount = Math.max(minSuccessiveElections, Math.floor(enoughSuccessiveMs / sequence.toMs(1)));
  const electionCount = Math.min(fittingCount, random.integer(6, 10));

  let startAt = 0;
  for (let election = 0; election < electionCount; election += 1) {
    // With any other kind than `reset`, each election would first wait for a timeout.
    const leaderOutageKind = random.chance(0.7) && canReset ? "reset" : random.pick(kinds);
    sequence.add(startAt, 2, { ...sequence.outageStep(leaderOutageKind, currentLeader), until: "new-leader" });

    const secondLength = canMissElection ? logUniform(random, 0.15, 0.8) : sequence.between(0.1, 0.2);
    const secondOutage = sequence.outageStep(random.pick(kinds), random.pick(roles));
    sequence.add(startAt, secondLength, { ...secondOutage, when: "catch-up" });

    startAt += logUniform(random, 0.02, 0.2);
  }
  return sequence.finish();
}

/** An outage that `overlappingOutages` has drawn. */
interface Outage {
  /** A role, or `currentLeader`. */
  readonly role: string;
  readonly endAt: number;
}

/**
 * Takes out followers and leaders at random times, for two to four elections. At most a minority is out at once, or
 * seldom one node more. Admin actions of the system, such as a compaction, come in between.
 *
 *   follower A   |------- out -------|      |- out -|
 *   leader         |---------- out ----------|
 *   follower B                        |-out-|        |- out -|
 */
function overlappingOutages(sequence: SequenceBuilder, kinds: readonly OutageKind[]): readonly Sequence[] {
  const { random, roles } = sequence;
  const { system } = sequence.limits;
  const minoritySize = Math.max(1, Math.floor((roles.length - 1) / 2));

  // A node that is back has yet to catch up, and so is no survivor. For a system that needs survivors, the outages
  // therefore hit only one fixed minority.
  const needsSurvivor = system.needsSurvivor === true;
  const candidates = needsSurvivor ? random.shuffle(roles).slice(0, minoritySize) : roles.slice(1);
  const mayLoseMajority = !needsSurvivor && random.chance(0.2);
  const maxOutages = mayLoseMajority ? minoritySize + 1 : minoritySize;
  // This factor stretches the gaps between the outages, and the lengths of the short ones.
  const timeScale = random.pick([0.2, 0.2, 0.35, 0.7]);
  const leaderChance = needsSurvivor ? 0 : random.pick([0.4, 0.6]);
  const lastStartAt = 1.5 + 3 * timeScale;

  /** The outages that may still be going on at the time `now`. */
  let outages: Outage[] = [];
  let lastStepDeposedLeader = false;
  let now = 0;
  while (now < lastStartAt) {
    // If no further node may be out, wait for the next one to return.
    const ongoing = outages.filter(({ endAt }) => endAt > now);
    if (ongoing.length >= maxOutages) now = Math.min(...ongoing.map(({ endAt }) => endAt));
    const hasNodeReturned = outages.some(({ endAt }) => endAt <= now);
    outages = outages.filter(({ endAt }) => endAt > now);

    // The leader is a target only at the start, or while a node that has just returned catches up from it.
    const isOut = (role: string): boolean => outages.some((outage) => outage.role === role);
    const mayTargetLeader = (now === 0 || hasNodeReturned) && !isOut(currentLeader);
    const targetsLeader = mayTargetLeader && random.chance(leaderChance);
    const role = targetsLeader ? currentLeader : random.pick(candidates.filter((candidate) => !isOut(candidate)));
    const kind = random.pick(kinds);

    // In some systems, closed connections end a leadership at once, so a brief reset is enough.
    const isBriefReset = kind === "reset" && now > 0 && random.chance(0.7);
    const lengthForLeader = isBriefReset ? sequence.between(0.2, 0.4) : sequence.between(1.1, 2);
    // If two nodes can be out at once, one of them mostly stays out for long. So it misses the short outages of other
    // nodes, and an election.
    const needsLongOutage = maxOutages > 1 && !outages.some(({ endAt }) => endAt > now + 0.4);
    let length: number;
    if (targetsLeader) length = lengthForLeader;
    else if (needsLongOutage) length = sequence.between(0.6, 1.4);
    else length = timeScale * logUniform(random, 0.4, 2);

    const event = expectedEvent(lastStepDeposedLeader, hasNodeReturned);
    const waitsForEvent = event !== null && random.chance(0.3);
    const step = sequence.outageStep(kind, role);
    sequence.add(now, length, waitsForEvent ? { ...step, when: event } : step);
    outages.push({ role, endAt: now + length });
    lastStepDeposedLeader = targetsLeader && system.electsLeaders !== false;

    if (random.chance(0.3)) addAdminAction(sequence, now + sequence.between(0, 0.2));
    now += timeScale * logUniform(random, 0.1, 0.6);
  }
  return sequence.finish();
}

/** The event that the earlier steps bring about, so that the next step can wait for it. Null if they cause none. */
function expectedEvent(isLeaderDeposed: boolean, hasNodeReturned: boolean): "new-leader" | "catch-up" | null {
  if (isLeaderDeposed) return "new-leader";
  return hasNodeReturned ? "catch-up" : null;
}

/** Adds a step that runs one of the system's admin actions, if it offers any. */
function addAdminAction(sequence: SequenceBuilder, startAt: number): void {
  const { adminActions = [], system } = sequence.limits;
  // An admin action may take a node down, which is too much for a system that needs survivors.
  if (adminActions.length === 0 || system.needsSurvivor === true) return;

  const action = sequence.random.pick(adminActions);
  const target = { by: needsLeader[action.on] ? "leader" : "follower", group: sequence.layout.group } as const;
  sequence.add(startAt, 0.5, { kind: "operation", name: action.name, target });
}
