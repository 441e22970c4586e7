// The patterns of rough faults (docs/maelstrom.md#rough-faults). A pattern fills one round with faults that are hard
// for any protocol with leaders and votes. `round.ts` has the building blocks, and `rounds.ts` deals the patterns to
// the rounds. A pattern that needs a kind of fault which the run may not use falls back to another.
//
// Some patterns add a trigger (nemesis/triggers.ts). Minos does not know the protocol, so it waits for a rare message
// (`round.ts`), such as a vote.
//
// The numbers that `drawElectionsMs`, `drawHopsMs` and `onRareMessage` get are lists from which one is picked, so a
// number that is repeated is more likely. They count, in this order: the times that an election takes, the times that a
// message takes from node to node, and the position of a type of message in the order of first use.
import type { ListedFault, Trigger } from "../../../nemesis/index.js";
import {
  cutOffLeader,
  deposeLeader,
  drawAllowedKind,
  drawElectionsMs,
  drawFaultOfKind,
  drawHopsMs,
  drawPartition,
  fillRound,
  leaderTarget,
  minoritySize,
  onRareMessage,
  slowLinks,
  splitCluster,
  timesWithin,
  type Round,
} from "./round.js";

/** What a pattern draws for one round: at least one fault, and at most one trigger. */
interface RoundSchedule {
  readonly faults: readonly ListedFault[];
  readonly triggers: readonly Trigger[];
}

type Pattern = (round: Round) => RoundSchedule;

/** Random faults of a few kinds that overlap, and perhaps a trigger on any rare message. */
function randomOverlaps(round: Round): RoundSchedule {
  const { random } = round;
  const kinds = random.shuffle(round.kinds).slice(0, random.integer(2, 5));
  const typicalGapInElections = random.pick([0.5, 1, 2]);
  const faults = fillRound(
    round,
    (atMs) => drawFaultOfKind(round, random.pick(kinds), atMs, drawElectionsMs(round, 0, 0.1, 0.5, 1, 2, 2, 4, 10)),
    () => drawElectionsMs(round, typicalGapInElections / 4, typicalGapInElections, 2 * typicalGapInElections),
  );

  const triggerKind = drawAllowedKind(round, "partition", "partition", "pause", "kill", "power-cut");
  if (triggerKind === undefined || random.chance(0.5)) return { faults, triggers: [] };

  const trigger: Trigger = {
    ...onRareMessage(round, 0, 1, 2, 3, 4, 5, 6, 7, 8),
    target: random.pick(["sender", "sender", "receiver"]),
    skips: random.integer(0, 2),
    delay_ms: drawHopsMs(round, 0, 0, 1.5, 4),
    ...(triggerKind === "partition" ? { do: "cut", way: random.pick(["out", "in"] as const) } : { do: triggerKind }),
    for_ms: drawElectionsMs(round, 0, 0.5, 1, 2),
  };
  return { faults, triggers: [trigger] };
}

/** Cuts off one leader after the other, so that an old and a new one both get requests. */
function repeatedLeaderCuts(round: Round): RoundSchedule {
  if (!round.kinds.includes("partition")) return randomOverlaps(round);

  const faults = fillRound(
    round,
    (atMs) => cutOffLeader(round, timesWithin(round, atMs, drawElectionsMs(round, 1.5, 3, 5))),
    (previous) => previous.for_ms + drawElectionsMs(round, 0, 0.3, 1),
  );
  return { faults, triggers: [] };
}

/**
 * Cuts off each node a few messages after it has sent a rare message, as a new leader does. The node that was cut off
 * before it then returns. So leaders take turns, and each leaves log entries that only a minority has.
 */
function handOver(round: Round): RoundSchedule {
  if (!round.kinds.includes("partition")) return restartAfterMessage(round);

  const trigger: Trigger = {
    ...onRareMessage(round, 2, 3, 3, 3, 3, 4, 5),
    delay_ms: drawHopsMs(round, 0, 1.5, 2.5, 4.5, 6.5, 10, 15, 25),
    do: "cut",
    companions: round.random.integer(0, minoritySize(round) - 1),
    for_ms: drawElectionsMs(round, 4),
    until_next: true,
  };
  // One fault brings about the first election, and the trigger causes all further ones.
  return { faults: [deposeLeader(round, round.fromMs)], triggers: [trigger] };
}

/**
 * Restarts each node just after a rare message, which may have been a vote. The leader restarts too, again and again.
 * A fault of the links lets the candidates hear each other late or never, so two of them ask for votes in the same
 * term. A node that has forgotten its vote then votes for both.
 */
function restartAfterMessage(round: Round): RoundSchedule {
  const { random, fromMs, toMs } = round;
  const kind = drawAllowedKind(round, "kill", "power-cut");
  if (kind === undefined) return randomOverlaps(round);

  const leaderRestarts = fillRound(
    round,
    (atMs) => ({ kind, ...timesWithin(round, atMs, drawElectionsMs(round, 0, 0.2, 0.4)), target: leaderTarget }),
    () => drawElectionsMs(round, 3),
  );
  const trigger: Trigger = {
    ...onRareMessage(round, 1, 2, 2, 2, 2, 3, 4),
    delay_ms: drawHopsMs(round, 0, 0.5),
    do: kind,
    for_ms: 1,
  };

  const wholeRound = timesWithin(round, fromMs, toMs - fromMs);
  const linkFault = random.chance(0.7)
    ? drawPartition(round, wholeRound, "quorum-loss", "bridge")
    : slowLinks(wholeRound, drawElectionsMs(round, 0.1, 0.2));
  const faults = round.kinds.includes(linkFault.kind) ? [linkFault, ...leaderRestarts] : leaderRestarts;
  return { faults, triggers: [trigger] };
}

/** Changes leaders while messages are late, so that answers arrive when their request is out of date. */
function lateAnswers(round: Round): RoundSchedule {
  const { random, kinds, fromMs, toMs } = round;
  if (!kinds.includes("partition") || !kinds.includes("latency")) return randomOverlaps(round);

  const leaderChanges = fillRound(
    round,
    (atMs) => deposeLeader(round, atMs),
    () => drawElectionsMs(round, 5),
  );
  if (random.chance(0.3)) {
    const latency = slowLinks(timesWithin(round, fromMs, toMs - fromMs), drawElectionsMs(round, 0.2, 0.4));
    return { faults: [latency, ...leaderChanges], triggers: [] };
  }

  // A node that is about to get a rare message, such as a vote, is cut off with its messages held back. It gets them
  // only when the other nodes have gone on without it.
  const heldForMs = drawElectionsMs(round, 1.5, 3, 4);
  const trigger: Trigger = {
    ...onRareMessage(round, 2, 2, 4),
    target: "receiver",
    delay_ms: 0,
    do: "cut",
    mode: "stall",
    for_ms: heldForMs,
    times: random.pick([1, 1, 3]),
  };
  return { faults: leaderChanges, triggers: [trigger] };
}

/** Makes some messages very late, but too few to cause an election. So a request arrives long after its retry. */
function stragglers(round: Round): RoundSchedule {
  if (!round.kinds.includes("latency")) return randomOverlaps(round);

  const faults = fillRound(
    round,
    (atMs) => slowLinks(timesWithin(round, atMs, drawElectionsMs(round, 0.35)), drawElectionsMs(round, 2, 4)),
    (previous) => previous.for_ms + drawElectionsMs(round, 0.35),
  );
  return { faults, triggers: [] };
}

/**
 * Lets a minority miss many writes, once or twice. Just as it returns, the majority loses its leader, so a node with a
 * short log may be elected.
 */
function laggingMinority(round: Round): RoundSchedule {
  const { random, nodes, fromMs, toMs } = round;
  const kind = drawAllowedKind(round, "partition", "partition", "kill", "power-cut");
  if (kind === undefined) return randomOverlaps(round);

  const periodMs = Math.ceil((toMs - fromMs) / random.pick([1, 2, 2]));
  const drawOutageAt = (atMs: number): ListedFault => {
    const times = timesWithin(round, atMs, Math.ceil(0.6 * periodMs));
    if (kind === "partition") return splitCluster(round, times, nodes - minoritySize(round));
    return { kind, ...times, target: { by: "random", count: minoritySize(round) } };
  };

  const faults: ListedFault[] = [];
  for (const outage of fillRound(round, drawOutageAt, () => periodMs)) {
    const returnMs = outage.at_ms + outage.for_ms + Math.round(drawHopsMs(round, 0, 0, 3));
    faults.push(outage, deposeLeader(round, Math.min(toMs, returnMs) - 1));
  }
  return { faults, triggers: [] };
}

/**
 * Isolates the leader for most of the round, so that it collects requests which the others never see. Nothing else
 * happens meanwhile, because some programs need long to recover. At its return, the new leader may fail, or all nodes
 * may restart.
 */
export function longLeaderIsolation(round: Round): RoundSchedule {
  const { random, kinds, fromMs, toMs } = round;
  if (!kinds.includes("partition")) return randomOverlaps(round);

  const times = timesWithin(round, fromMs, Math.ceil(0.7 * (toMs - fromMs)));
  const isolation = drawPartition(round, times, "isolate-leader");
  const returnMs = fromMs + isolation.for_ms;
  if (random.chance(0.35)) return { faults: [isolation, deposeLeader(round, returnMs - 1)], triggers: [] };

  const kind = drawAllowedKind(round, "kill", "power-cut");
  const restartAtMs = returnMs + drawElectionsMs(round, 0.2, 0.5);
  if (kind === undefined || restartAtMs >= toMs || random.chance(0.2)) return { faults: [isolation], triggers: [] };

  const restartOfAll: ListedFault = { kind, ...timesWithin(round, restartAtMs, 1), target: { by: "all" } };
  return { faults: [isolation, restartOfAll], triggers: [] };
}

/**
 * Extends a pattern, so that a round without a trigger often ends with a kill of most or all nodes, just after a
 * message. Whatever they have acknowledged by then must be in their files.
 */
function withFinalCrash(pattern: Pattern): Pattern {
  return (round) => {
    const { random, nodes, fromMs, toMs, electionMs } = round;
    const schedule = pattern(round);
    const kind = drawAllowedKind(round, "kill", "power-cut");
    if (kind === undefined || schedule.triggers.length > 0 || random.chance(0.4)) return schedule;

    const finalCrash: Trigger = {
      ...onRareMessage(round, 0),
      // With `quiet_ms: 0` the message need not be rare, so everyday traffic fires the trigger too.
      on: { place: random.pick([0, 4, 5, 6]), quiet_ms: 0 },
      from_ms: Math.max(fromMs, toMs - electionMs),
      delay_ms: drawHopsMs(round, 1.5, 2.5, 3.5),
      do: kind,
      companions: random.pick([Math.floor(nodes / 2), nodes - 1, nodes - 1]),
      for_ms: 1,
      times: 1,
    };
    return { ...schedule, triggers: [finalCrash] };
  };
}

/** The patterns with which the rounds of a run take turns. */
export const patterns: readonly Pattern[] = [
  randomOverlaps,
  repeatedLeaderCuts,
  handOver,
  restartAfterMessage,
  lateAnswers,
  stragglers,
  laggingMinority,
].map(withFinalCrash);
