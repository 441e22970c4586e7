// Rough faults come in rounds. Each round is a pattern that is hard for any protocol with leaders and
// votes, and names no type of message. "Leader" means the node that sends most.
//
// Durations come from lists, because powers differ between releases of Node.js.
import type { Random } from "../../../common/index.js";
import { roleName } from "../../faults/roles.js";
import { shapeNamed } from "../../faults/partition-shapes.js";
import type { Fault, PartitionShape, Target } from "../../faults/index.js";
import type { Trigger } from "../../triggers.js";

export interface Round {
  readonly random: Random;
  readonly nodes: number;
  /** The kinds of faults that it may use; at least one. */
  readonly kinds: readonly string[];
  readonly fromMs: number;
  readonly toMs: number;
  /** A guess of the time that the program needs to replace a leader. */
  readonly electionMs: number;
  /** The time of one message. */
  readonly hopMs: number;
}

interface Drawn {
  readonly faults: readonly Fault[];
  readonly triggers: readonly Trigger[];
}

/** Draws at least one fault, and at most one trigger. */
type Pattern = (round: Round) => Drawn;
type Times = Pick<Fault, "at_ms" | "for_ms" | "glitch">;

const leader: Target = { by: "leader", group: 0 };
const latestMessageMs = 3_000;

/** From 0.7 to 1.4 times one of these numbers of election times, in ms. */
const elections = ({ random, electionMs }: Round, ...counts: readonly number[]): number =>
  Math.max(1, Math.round(random.pick(counts) * electionMs * (0.7 + 0.7 * random.unit())));

const during = ({ toMs }: Round, atMs: number, forMs: number): Times => ({
  at_ms: atMs,
  for_ms: Math.min(forMs, toMs - atMs),
  glitch: true,
});

/** Fills the round with faults. `gapMs` gives the time from the start of one to the start of the next. */
function repeated(round: Round, faultAt: (atMs: number) => Fault, gapMs: (last: Fault) => number): readonly Fault[] {
  const faults: Fault[] = [];
  for (let atMs = round.fromMs; atMs < round.toMs;) {
    const fault = faultAt(atMs);
    faults.push(fault);
    atMs += gapMs(fault);
  }
  return faults;
}

/** One of the wanted kinds that the round may use. */
const oneOf = <Kind extends string>({ random, kinds }: Round, ...wanted: readonly Kind[]): Kind | undefined =>
  random.shuffle(wanted).find((kind) => kinds.includes(kind));

const modeOf = ({ random }: Round) => (random.chance(0.7) ? "drop" : "stall");
const minorityOf = ({ nodes }: Round): number => Math.max(1, Math.floor((nodes - 1) / 2));

function partition(round: Round, times: Times, ...shapes: readonly PartitionShape[]): Fault {
  const shape = round.random.shuffle(shapes).find((one) => shapeNamed(one).minMembers <= round.nodes) ?? "halves";
  return { kind: "partition", ...times, shape, mode: modeOf(round), group: 0, scope: "group" };
}

/** Leaves the leader alone, or more often just one node short of a majority. */
function cutOffLeader(round: Round, times: Times): Fault {
  const size = round.random.chance(0.7) ? Math.floor(round.nodes / 2) : 1;
  return size === 1 ? partition(round, times, "isolate-leader") : split(round, times, size);
}

/** A partition with `size` nodes on the leader's side. */
function split(round: Round, times: Times, size: number): Fault {
  const roles = Array.from({ length: round.nodes }, (_, at) => roleName({ group: 0, place: at + 1 }));
  const links = roles
    .slice(0, size)
    .flatMap((one) => roles.slice(size).flatMap((other) => [`${one}>${other}`, `${other}>${one}`]));
  return { kind: "partition", ...times, series: `at ${times.at_ms}`, shape: "custom", mode: modeOf(round), links };
}

/** The messages overtake each other, and some arrive long after the fault. */
function slowLinks(times: Times, meanMs: number, target: Target = { by: "all" }): Fault {
  const latencyMs = Math.min(meanMs, latestMessageMs / 2);
  return { kind: "latency", ...times, target, latency_ms: latencyMs, jitter_ms: latencyMs - 1 };
}

/** A fault of this kind. Most target the leader. */
export function anyFault(round: Round, kind: string, atMs: number, forMs: number): Fault {
  const { random, nodes } = round;
  const times = during(round, atMs, forMs);
  const targetsLeader = random.chance(0.55);
  if (kind === "partition")
    return targetsLeader
      ? cutOffLeader(round, times)
      : partition(
          round,
          times,
          "isolate-one",
          "halves",
          "bridge",
          "random-graph",
          "one-way-in",
          "one-way-out",
          "majorities-ring",
        );
  const target: Target = targetsLeader ? leader : { by: "random", count: random.integer(1, nodes) };
  if (kind === "packet-loss") return { kind, ...times, target, percent: random.pick([10, 30, 60]) };
  if (kind !== "latency") return { kind, ...times, target };
  return slowLinks(times, elections(round, 0.1, 0.5, 1, 3), target);
}

/** Takes the leader away for long enough that the others elect a new one. It leaves the links intact, for triggers. */
function depose(round: Round, atMs: number): Fault {
  const kind = oneOf(round, "pause", "kill", "power-cut");
  const times = during(round, atMs, elections(round, 1.2));
  return kind === undefined ? cutOffLeader(round, times) : { kind, ...times, target: leader };
}

/** A trigger for the whole round. An election comes first in a run, so its messages have the first places. */
const onRareMessage = (round: Round, ...places: readonly number[]) =>
  ({
    on: { place: round.random.pick(places), quiet_ms: elections(round, 0.45) },
    what: "sent",
    target: "sender",
    from_ms: round.fromMs,
    to_ms: round.toMs,
    skips: 0,
    mode: modeOf(round),
    times: Math.ceil((3 * (round.toMs - round.fromMs)) / round.electionMs),
  }) as const;

const hops = ({ random, hopMs }: Round, ...counts: readonly number[]): number => random.pick(counts) * hopMs;

/** Faults of a few kinds that overlap, and perhaps a trigger of any sort. */
function storm(round: Round): Drawn {
  const { random } = round;
  const kinds = random.shuffle(round.kinds).slice(0, random.integer(2, 5));
  const gap = random.pick([0.5, 1, 2]);
  const faults = repeated(
    round,
    (atMs) => anyFault(round, random.pick(kinds), atMs, elections(round, 0, 0.1, 0.5, 1, 2, 2, 4, 10)),
    () => elections(round, gap / 4, gap, 2 * gap),
  );
  const kind = oneOf(round, "partition", "partition", "pause", "kill", "power-cut");
  if (kind === undefined || random.chance(0.5)) return { faults, triggers: [] };
  const trigger: Trigger = {
    ...onRareMessage(round, 0, 1, 2, 3, 4, 5, 6, 7, 8),
    target: random.pick(["sender", "sender", "receiver"]),
    skips: random.integer(0, 2),
    delay_ms: hops(round, 0, 0, 1.5, 4),
    ...(kind === "partition" ? { do: "cut", way: random.pick(["out", "in"] as const) } : { do: kind }),
    for_ms: elections(round, 0, 0.5, 1, 2),
  };
  return { faults, triggers: [trigger] };
}

/** Cuts off one leader after the other, so that an old and a new one both get requests. */
function flips(round: Round): Drawn {
  if (!round.kinds.includes("partition")) return storm(round);
  const faults = repeated(
    round,
    (atMs) => cutOffLeader(round, during(round, atMs, elections(round, 1.5, 3, 5))),
    (last) => last.for_ms + elections(round, 0, 0.3, 1),
  );
  return { faults, triggers: [] };
}

/**
 * Cuts off each node a few messages after it takes a new role, and lets the one before it return.
 * So leaders take turns, and each leaves work half done.
 */
function handOver(round: Round): Drawn {
  if (!round.kinds.includes("partition")) return restartAfterMessage(round);
  const trigger: Trigger = {
    ...onRareMessage(round, 2, 3, 3, 3, 3, 4, 5),
    delay_ms: hops(round, 0, 1.5, 2.5, 4.5, 6.5, 10, 15, 25),
    do: "cut",
    companions: round.random.integer(0, minorityOf(round) - 1),
    for_ms: elections(round, 4),
    until_next: true,
  };
  return { faults: [depose(round, round.fromMs)], triggers: [trigger] };
}

/**
 * Restarts each node just after a rare message, which may have been a promise. The leader restarts too,
 * again and again. Its rivals hear each other late or never, so they ask for the same promise.
 */
function restartAfterMessage(round: Round): Drawn {
  const { random, fromMs, toMs } = round;
  const kind = oneOf(round, "kill", "power-cut");
  if (kind === undefined) return storm(round);
  const restarts = repeated(
    round,
    (atMs) => ({ kind, ...during(round, atMs, elections(round, 0, 0.2, 0.4)), target: leader }),
    () => elections(round, 3),
  );
  const trigger = { ...onRareMessage(round, 1, 2, 2, 2, 2, 3, 4), delay_ms: hops(round, 0, 0.5), do: kind, for_ms: 1 };
  const times = during(round, fromMs, toMs - fromMs);
  const apart = random.chance(0.7)
    ? partition(round, times, "quorum-loss", "bridge")
    : slowLinks(times, elections(round, 0.1, 0.2));
  return { faults: [...(round.kinds.includes(apart.kind) ? [apart] : []), ...restarts], triggers: [trigger] };
}

/** Leaders change while messages are late, so answers arrive when their question is out of date. */
function lateAnswers(round: Round): Drawn {
  const { random, kinds, fromMs, toMs } = round;
  if (!kinds.includes("partition") || !kinds.includes("latency")) return storm(round);
  const changes = repeated(
    round,
    (atMs) => depose(round, atMs),
    () => elections(round, 5),
  );
  if (random.chance(0.3))
    return {
      faults: [slowLinks(during(round, fromMs, toMs - fromMs), elections(round, 0.2, 0.4)), ...changes],
      triggers: [],
    };
  // The node that has asked hears nothing, until the others have gone on without it.
  const holds = {
    target: "receiver",
    delay_ms: 0,
    do: "cut",
    mode: "stall",
    for_ms: elections(round, 1.5, 3, 4),
  } as const;
  return { faults: changes, triggers: [{ ...onRareMessage(round, 2, 2, 4), ...holds, times: random.pick([1, 1, 3]) }] };
}

/** Some messages are very late, but too few for an election. So a request arrives long after its repetition. */
function stragglers(round: Round): Drawn {
  if (!round.kinds.includes("latency")) return storm(round);
  const faults = repeated(
    round,
    (atMs) => slowLinks(during(round, atMs, elections(round, 0.35)), elections(round, 2, 4)),
    (last) => last.for_ms + elections(round, 0.35),
  );
  return { faults, triggers: [] };
}

/** A minority misses much, once or several times. Whenever it returns, the others lose their leader. */
function absences(round: Round): Drawn {
  const { random, nodes, fromMs, toMs } = round;
  const kind = oneOf(round, "partition", "partition", "kill", "power-cut");
  if (kind === undefined) return storm(round);
  const everyMs = Math.ceil((toMs - fromMs) / random.pick([1, 2, 2]));
  const awayAt = (atMs: number): Fault => {
    const times = during(round, atMs, Math.ceil(0.6 * everyMs));
    return kind === "partition"
      ? split(round, times, nodes - minorityOf(round))
      : { kind, ...times, target: { by: "random", count: minorityOf(round) } };
  };
  const aways = repeated(round, awayAt, () => everyMs);
  const backMs = ({ at_ms, for_ms }: Fault): number =>
    Math.min(toMs, at_ms + for_ms + Math.round(hops(round, 0, 0, 3))) - 1;
  return { faults: aways.flatMap((away) => [away, depose(round, backMs(away))]), triggers: [] };
}

/**
 * Leaves the leader alone for most of the round, so that it collects requests which the others never see. Nothing else
 * happens, because some programs need long to recover. At its return, the new leader may fail, or all nodes may restart.
 */
export function exile(round: Round): Drawn {
  const { random, kinds, fromMs, toMs } = round;
  if (!kinds.includes("partition")) return storm(round);
  const away = partition(round, during(round, fromMs, Math.ceil(0.7 * (toMs - fromMs))), "isolate-leader");
  const backMs = fromMs + away.for_ms;
  if (random.chance(0.35)) return { faults: [away, depose(round, backMs - 1)], triggers: [] };
  const kind = oneOf(round, "kill", "power-cut");
  const atMs = backMs + elections(round, 0.2, 0.5);
  if (kind === undefined || atMs >= toMs || random.chance(0.2)) return { faults: [away], triggers: [] };
  return { faults: [away, { kind, ...during(round, atMs, 1), target: { by: "all" } }], triggers: [] };
}

/** Often ends a round with a kill of most or all nodes, just after a message: what they acknowledged must be stored. */
const withBlackout =
  (pattern: Pattern): Pattern =>
  (round) => {
    const { random, nodes, fromMs, toMs, electionMs } = round;
    const drawn = pattern(round);
    const kind = oneOf(round, "kill", "power-cut");
    if (kind === undefined || drawn.triggers.length > 0 || random.chance(0.4)) return drawn;
    const blackout: Trigger = {
      ...onRareMessage(round, 0),
      on: { place: random.pick([0, 4, 5, 6]), quiet_ms: 0 },
      from_ms: Math.max(fromMs, toMs - electionMs),
      delay_ms: hops(round, 1.5, 2.5, 3.5),
      do: kind,
      companions: random.pick([Math.floor(nodes / 2), nodes - 1, nodes - 1]),
      for_ms: 1,
      times: 1,
    };
    return { ...drawn, triggers: [blackout] };
  };

export const patterns: readonly Pattern[] = [
  storm,
  flips,
  handOver,
  restartAfterMessage,
  lateAnswers,
  stragglers,
  absences,
].map(withBlackout);
