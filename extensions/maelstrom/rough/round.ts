// The building blocks of rough faults (`rounds.ts`). The load is divided into *rounds*, and each of the patterns in
// `patterns.ts` uses these blocks to fill one round with faults.
//
// Minos does not know the protocol of a Maelstrom program, so "the leader" here means the node that sends most.
// Durations are picked from lists, and not computed with `**`. The last digits of a power differ between releases of
// Node.js, so the same seed would give different faults.
import type { Random } from "../../../common/index.js";
import { roleName, shapeNamed, type ListedFault, type PartitionShape, type Target } from "../../../nemesis/index.js";

/** A part of the load that one pattern fills with faults. */
export interface Round {
  readonly random: Random;
  /** The number of nodes. */
  readonly nodes: number;
  /** The kinds of faults that the round may use; at least one. */
  readonly kinds: readonly string[];
  /** The start and the end of the round, in milliseconds since the load began. */
  readonly fromMs: number;
  readonly toMs: number;
  /** A guess of the time that the program needs to replace a leader. */
  readonly electionMs: number;
  /** The time that one message takes from node to node, which is called a hop. */
  readonly hopMs: number;
}

type FaultTimes = Pick<ListedFault, "at_ms" | "for_ms" | "glitch">;

export const leaderTarget: Target = { by: "leader", group: 0 };

/** No message is delayed by more than this. */
const maxMessageDelayMs = 3_000;

/**
 * Draws a duration in milliseconds, which is at least 1. It is the time of as many elections (`electionMs`) as one of
 * `counts` says, varied by a factor of 0.7 to 1.4.
 */
export const drawElectionsMs = ({ random, electionMs }: Round, ...counts: readonly number[]): number =>
  Math.max(1, Math.round(random.pick(counts) * electionMs * (0.7 + 0.7 * random.unit())));

/** Picks one of these numbers of hops, and returns their time in milliseconds. */
export const drawHopsMs = ({ random, hopMs }: Round, ...counts: readonly number[]): number =>
  random.pick(counts) * hopMs;

/** The times of a fault, which is shortened if it would outlast the round. */
export const timesWithin = ({ toMs }: Round, atMs: number, forMs: number): FaultTimes => ({
  at_ms: atMs,
  for_ms: Math.min(forMs, toMs - atMs),
  glitch: true,
});

/** Fills the round with faults. `drawGapMs` gives the time from the start of a fault to the start of the next. */
export function fillRound(
  round: Round,
  drawFaultAt: (atMs: number) => ListedFault,
  drawGapMs: (previous: ListedFault) => number,
): readonly ListedFault[] {
  const faults: ListedFault[] = [];
  let atMs = round.fromMs;
  while (atMs < round.toMs) {
    const fault = drawFaultAt(atMs);
    faults.push(fault);
    atMs += drawGapMs(fault);
  }
  return faults;
}

/** Draws one of the wanted kinds that the round may use, or undefined. A kind that is listed twice is more likely. */
export const drawAllowedKind = <Kind extends string>(round: Round, ...wanted: readonly Kind[]): Kind | undefined =>
  round.random.shuffle(wanted).find((kind) => round.kinds.includes(kind));

/** Draws whether a cut link loses its messages (`drop`), or delivers them when it heals (`stall`). */
const drawCutMode = ({ random }: Round) => (random.chance(0.7) ? "drop" : "stall");

/** The size of the largest minority, and at least 1. */
export const minoritySize = ({ nodes }: Round): number => Math.max(1, Math.floor((nodes - 1) / 2));

/** Draws a partition with one of these shapes. If the cluster is too small for all of them, it is split in halves. */
export function drawPartition(round: Round, times: FaultTimes, ...shapes: readonly PartitionShape[]): ListedFault {
  const fitsCluster = (shape: PartitionShape): boolean => shapeNamed(shape).minMembers <= round.nodes;
  const shape = round.random.shuffle(shapes).find(fitsCluster) ?? "halves";
  return { kind: "partition", ...times, shape, mode: drawCutMode(round), group: 0, scope: "group" };
}

/**
 * Cuts the leader off from the majority. Mostly the leader's side is just one node short of a majority, and otherwise
 * the leader is alone.
 */
export function cutOffLeader(round: Round, times: FaultTimes): ListedFault {
  const sideSize = round.random.chance(0.7) ? Math.floor(round.nodes / 2) : 1;
  return sideSize === 1 ? drawPartition(round, times, "isolate-leader") : splitCluster(round, times, sideSize);
}

/** A partition into two sides, of which the leader's has `leaderSideSize` nodes. */
export function splitCluster(round: Round, times: FaultTimes, leaderSideSize: number): ListedFault {
  // A role is a placeholder for a node, and the first role is the leader (nemesis/faults/roles.ts). Roles are assigned
  // once for each `series`, so the fault gets a series of its own, and thereby the leader of its own moment.
  const roles = Array.from({ length: round.nodes }, (_, index) => roleName({ group: 0, place: index + 1 }));
  const series = `at ${times.at_ms}`;

  const otherSide = roles.slice(leaderSideSize);
  const links = roles
    .slice(0, leaderSideSize)
    .flatMap((inside) => otherSide.flatMap((outside) => [`${inside}>${outside}`, `${outside}>${inside}`]));
  return { kind: "partition", ...times, series, shape: "custom", mode: drawCutMode(round), links };
}

/** Delays each message by up to twice `meanMs`. So messages overtake each other, and some arrive after the fault. */
export function slowLinks(times: FaultTimes, meanMs: number, target: Target = { by: "all" }): ListedFault {
  const latencyMs = Math.min(meanMs, maxMessageDelayMs / 2);
  return { kind: "latency", ...times, target, latency_ms: latencyMs, jitter_ms: latencyMs - 1 };
}

/** The shapes of the partitions that do not aim at the leader. */
const otherShapes: readonly PartitionShape[] = [
  "isolate-one",
  "halves",
  "bridge",
  "random-graph",
  "one-way-in",
  "one-way-out",
  "majorities-ring",
];

/** Draws a fault of this kind. A little more than half of them target the leader. */
export function drawFaultOfKind(round: Round, kind: string, atMs: number, forMs: number): ListedFault {
  const { random, nodes } = round;
  const times = timesWithin(round, atMs, forMs);
  const targetsLeader = random.chance(0.55);
  if (kind === "partition")
    return targetsLeader ? cutOffLeader(round, times) : drawPartition(round, times, ...otherShapes);

  const target: Target = targetsLeader ? leaderTarget : { by: "random", count: random.integer(1, nodes) };
  if (kind === "packet-loss") return { kind, ...times, target, percent: random.pick([10, 30, 60]) };
  if (kind === "latency") return slowLinks(times, drawElectionsMs(round, 0.1, 0.5, 1, 3), target);
  return { kind, ...times, target };
}

/**
 * Takes the leader out for long enough that the others elect a new one. It prefers a pause or a kill to a partition,
 * so that the links stay free for the cuts of triggers.
 */
export function deposeLeader(round: Round, atMs: number): ListedFault {
  const kind = drawAllowedKind(round, "pause", "kill", "power-cut");
  const times = timesWithin(round, atMs, drawElectionsMs(round, 1.2));
  return kind === undefined ? cutOffLeader(round, times) : { kind, ...times, target: leaderTarget };
}

/**
 * The first fields of a trigger that is armed for the whole round. It fires when a node sends a *rare message*: one of
 * a type that the node has not sent for a while, which often marks a change of its role.
 *
 * The type is named by its rank in the order of first use, and one of `typeRanks` is drawn. A run begins with an
 * election, so the low ranks are typically those of its messages, such as a vote. The rank 0 stands for any type.
 */
export const onRareMessage = (round: Round, ...typeRanks: readonly number[]) =>
  ({
    on: { place: round.random.pick(typeRanks), quiet_ms: drawElectionsMs(round, 0.45) },
    what: "sent",
    target: "sender",
    from_ms: round.fromMs,
    to_ms: round.toMs,
    skips: 0,
    mode: drawCutMode(round),
    // The trigger may fire three times as often as the round has room for elections.
    times: Math.ceil((3 * (round.toMs - round.fromMs)) / round.electionMs),
  }) as const;
