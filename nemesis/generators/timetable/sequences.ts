// Templates that draw several faults in a fixed order on one group. Independent draws would hardly ever
// produce these combinations. In most of them the group briefly loses its majority.
import type { Slot, DrawFaults } from "./templates.js";
import { repeated, rolling, swizzled } from "../../compositions.js";
import type { Fault } from "../../faults/index.js";
import { cutModes } from "../../faults/partitions.js";
import { roleName } from "../../faults/roles.js";

/** Much shorter than an election timeout, so that the restart matters and the downtime does not. */
const briefMs = 50;
/** How much of a slot's reserve for confirmations a sequence may use. */
const tailMs = 900;

/** About how long two reconnected nodes need to elect a leader. */
const electionsMs = 600;

/** After this time a cut is confirmed on every link, but the leader is not missed yet. */
const heldAfterMs = 250;

const isolation = (group: number, mode: "drop" | "reset") =>
  ({ kind: "partition", shape: "isolate-leader", mode, group, scope: "group" }) as const;

const minorityOf = (members: number): number => Math.ceil(members / 2) - 1;

/**
 * Makes a lagging member lead. It is cut off while the others continue. Then the others stop, and
 * just enough return to form a majority with it. It wins half of these elections, and must learn
 * all decisions from the others' promises.
 */
export function leftBehind({ members, atMs, forMs, random }: Slot): readonly Fault[] {
  const [behind, ...others] = random.shuffle(members);
  if (behind === undefined) return [];
  const away = others.slice(0, minorityOf(members.length));
  const links = others.flatMap((other) => bothWays([behind], [other]));
  const stopMs = Math.round(forMs * 0.4);
  return [
    cut({ atMs }, "drop", links, 0, Math.round(forMs * 0.6)),
    kill({ atMs }, away, stopMs, forMs + tailMs - stopMs),
    kill({ atMs }, others.slice(away.length), stopMs),
  ];
}

/**
 * Makes a leader miss two elections and return with commands from a stale ballot. While it is cut
 * off, the others are paused, so its log grows longer than theirs. Then they elect a leader, that
 * leader restarts, and they elect again.
 */
export function twoElections({ group, atMs, forMs }: Slot): readonly Fault[] {
  const heldMs = Math.round(forMs * 0.5);
  const restart = { at_ms: atMs + heldAfterMs + heldMs + electionsMs, for_ms: briefMs, glitch: true } as const;
  return [
    { ...isolation(group, "drop"), at_ms: atMs, for_ms: forMs + tailMs, glitch: true },
    { kind: "pause", target: { by: "followers", group }, at_ms: atMs + heldAfterMs, for_ms: heldMs, glitch: true },
    { kind: "kill", target: { by: "leader", group }, ...restart },
  ];
}

/**
 * Restarts a node with slow links twice. Its messages cross those of its peers, so several
 * catch-ups overlap. Before that, clients retry and both attempts arrive.
 */
export function slowAndRestarted({ members, atMs, shortestMs = 0, random }: Slot): readonly Fault[] {
  const nodes = [random.pick(members)];
  // The second stop comes about three link delays later, while the first catch-up still arrives.
  const firstMs = 800;
  const secondMs = 1_350;
  const slow = { latency_ms: random.integer(170, 210), jitter_ms: random.integer(0, 20) };
  const timed = { at_ms: atMs, for_ms: Math.max(secondMs + 650, shortestMs) };
  const kills = [firstMs, secondMs].map((afterMs) => kill({ atMs }, nodes, afterMs));
  return [{ kind: "latency", target: { by: "name", nodes }, ...slow, ...timed }, ...kills];
}

/**
 * Slows a follower's links and keeps ending the connections on which it sends. It starts over each
 * time, while the answers to its earlier requests are still under way. A tear may keep unsynced writes, so it has a template of its own.
 */
export function slowAndCutShort({ group, atMs, forMs, random }: Slot): readonly Fault[] {
  return [
    {
      kind: "latency",
      target: { by: "follower", group },
      latency_ms: random.integer(170, 200),
      jitter_ms: random.integer(0, 10),
      // A little more than it sends under load during a handshake. It sends less once it starts
      // over.
      sent_limit_bytes: random.integer(1_000, 1_300),
      at_ms: atMs,
      for_ms: forMs,
    },
  ];
}

/**
 * Restarts a follower just after it promised to follow a new leader. It can receive but not send,
 * and has accepted nothing under that promise. It must remember the promise anyway.
 */
export function restartsAfterPromise(slot: Slot): readonly Fault[] {
  const { forMs } = slot;
  const { leader, few, rest } = castOf(slot);
  if (few.length === 0) return [];
  const others = [leader, ...rest];
  const toTheEnd = (links: readonly string[], afterMs: number): Fault =>
    cut(slot, "drop", links, afterMs, forMs + tailMs - afterMs);
  return [
    toTheEnd(linksOf(few, others), 0),
    kill(slot, [leader], heldAfterMs),
    // Messages after the restart would renew the promise and hide what the node remembered.
    toTheEnd(linksOf(others, few), forMs - 300),
    kill(slot, few, forMs),
  ];
}

/**
 * Cuts the power of all members, or of one whose disk alone has to bring the last writes into the
 * next majority. Any other node would just fetch what it lost. A disk that hangs first exposes a
 * node that answers while its fsync is still under way. A tear may keep unsynced writes, so it has a template of its own.
 */
export const powerCut =
  (by: "all" | "leader" | "follower", disk: "works" | "hangs" | "tears") =>
  ({ group, members, atMs, forMs, random }: Slot): readonly Fault[] => [
    {
      kind: "power-cut",
      ...(by === "all" || minorityOf(members.length) === 0
        ? { target: { by: "name", nodes: members } }
        : { target: { by, group }, behind_ms: Math.min(1_000, Math.ceil(forMs / 2)) }),
      ...(disk === "hangs"
        ? { hang_ms: 400 }
        : { unsynced: disk === "tears" ? "tear" : random.fork(`cut at ${atMs}`).pick(["drop", "zero"] as const) }),
      flush: false,
      ...partOf({ atMs }, 0, briefMs),
    },
  ];

/** A node whose names went back would fetch the loss from the others, so all lose their power. */
export const unsyncedNames = ({ members, atMs }: Slot): readonly Fault[] => [
  { kind: "unsynced-names", target: { by: "name", nodes: members }, ...partOf({ atMs }, 0, briefMs) },
];

/** The start of a sequence, and its series if it has one. */
type Part = Pick<Slot, "atMs"> & Partial<Pick<Slot, "series">>;

const partOf = ({ atMs, series }: Part, afterMs: number, forMs: number) => ({
  at_ms: atMs + afterMs,
  for_ms: forMs,
  glitch: true,
  ...(series === undefined ? {} : { series }),
});

const cut = (part: Part, mode: "drop" | "stall", links: readonly string[], afterMs: number, forMs: number): Fault => ({
  kind: "partition",
  shape: "custom",
  mode,
  links,
  ...partOf(part, afterMs, forMs),
});

/** Kills nodes. By default they restart almost at once. */
const kill = (part: Part, nodes: readonly string[], afterMs: number, forMs = briefMs): Fault => ({
  kind: "kill",
  target: { by: "name", nodes },
  ...partOf(part, afterMs, forMs),
});

const linksOf = (from: readonly string[], to: readonly string[]): readonly string[] =>
  from.flatMap((one) => to.map((other) => `${one}>${other}`));
const bothWays = (some: readonly string[], others: readonly string[]): readonly string[] => [
  ...linksOf(some, others),
  ...linksOf(others, some),
];

/** Splits the roles into the leader, a minority, and the rest (a majority with the leader). */
function castOf({ group, members }: Slot): { leader: string; few: readonly string[]; rest: readonly string[] } {
  const [leader = "", ...others] = members.map((_, index) => roleName({ group, place: index + 1 }));
  const few = others.slice(0, minorityOf(members.length));
  return { leader, few, rest: others.slice(few.length) };
}

/**
 * Kills a leader under heavy duplicate writes, so that its disk lags behind what it sent. The
 * up-to-date followers die next. The leader returns with the nodes that were down and know less.
 */
export function leaderDiesAmidWrites(slot: Slot): readonly Fault[] {
  const { leader, few: upToDate, rest: down } = castOf(slot);
  if (upToDate.length === 0) return [];
  const diesMs = 650;
  const repeated = { target: { by: "name", nodes: [leader] }, copies: 20, every_ms: 1 } as const;
  return [
    kill(slot, down, 0, diesMs),
    { kind: "duplicate-requests", ...repeated, ...partOf(slot, 100, 700) },
    kill(slot, [leader], diesMs),
    kill(slot, upToDate, diesMs + 60, slot.forMs + tailMs - diesMs),
  ];
}

/**
 * Makes a node promise to follow a new leader, restart, and then hear the old leader first. Its
 * messages stall just before the old leader is missed. They are released once no answer can arrive.
 */
export function restartsBetweenTwoLeaders(slot: Slot): readonly Fault[] {
  const { leader, few: between, rest } = castOf(slot);
  if (between.length === 0) return [];
  return [
    cut(slot, "drop", bothWays([leader], between), 0, 800),
    cut(slot, "drop", bothWays([leader], rest), 0, 1_500),
    cut(slot, "stall", linksOf(between, rest), 240, 200),
    cut(slot, "drop", linksOf(rest, between), 425, 1_400),
    kill(slot, between, 450),
  ];
}

/**
 * Resets a leader's links too briefly for an election. Messages in flight are lost, and followers
 * must notice that by themselves. No fault follows, because an election could hide that they did
 * not.
 */
export const briefResets: DrawFaults = ({ group, random, atMs, series }) => {
  const timing = { at_ms: atMs, on_ms: random.integer(5, 20), off_ms: random.integer(400, 700), times: 3 };
  return repeated(timing, () => isolation(group, "reset"), series);
};

/** Loses messages like `briefResets`: a connection ends after at most a second of traffic. */
export const shortLives: DrawFaults = ({ group, random, atMs: at_ms, forMs: for_ms }) => [
  { kind: "limit-data", target: { by: "leader", group }, limit_bytes: random.integer(1_500, 2_500), at_ms, for_ms },
];

/** Restarts every member in turn, in random order. */
export const rollingRestart: DrawFaults = ({ members, random, atMs, series }) => {
  const kind = random.pick(["kill", "terminate"] as const);
  const timing = { at_ms: atMs, on_ms: random.integer(100, 300), off_ms: random.integer(100, 300) };
  return rolling({ kind, nodes: random.shuffle(members), ...timing }, series);
};

/**
 * Cuts off two members one after the other, and reconnects them in random order. A group of three
 * has no majority while both are cut off.
 */
export const swizzle: DrawFaults = ({ members, random, atMs, forMs }) => {
  const nodes = random.shuffle(members).slice(0, 2);
  const stepMs = Math.floor(forMs / 5);
  const timing = { at_ms: atMs, step_ms: stepMs, hold_ms: 2 * stepMs };
  return swizzled({ mode: random.pick(cutModes), among: members, nodes, release: random.shuffle(nodes), ...timing });
};
