// Functions that draw several faults in a fixed order on one group of replicas. Each fills a *slot*, the stretch of the
// load that `slots.ts` gives it. Each aims at one mistake in a consensus protocol, which independent faults would
// hardly ever expose. In most of them the group briefly loses its majority.
//
// The comments use the terms of Paxos. A *ballot* is a leader's term, and a *promise* is a vote: the node will accept
// nothing from an earlier ballot. The fixed times suit the elections of the store that comes with Minos. For sequences
// whose times scale with a system's elections, see nemesis/generators/paced/sequences.ts.
import type { Slot, DrawFaults } from "./templates.js";
import { repeated, rolling, swizzled } from "../../compositions.js";
import type { Fault } from "../../faults/index.js";
import { cutModes } from "../../faults/partitions.js";
import { roleName } from "../../faults/roles.js";

/**
 * How long a node stays down in a brief restart. This is much shorter than an election timeout, so that the restart
 * matters and the downtime does not.
 */
const briefMs = 50;
/** How long a sequence may outlast its slot. It uses part of the time that is left after each slot for confirming. */
const overtimeMs = 900;

/** About how long two reconnected nodes need to elect a leader. */
const electionMs = 600;

/** After this time a cut is confirmed on every link, but the leader is not missed yet. */
const cutConfirmedAfterMs = 250;

const isolateLeader = (group: number, mode: "drop" | "reset") =>
  ({ kind: "partition", shape: "isolate-leader", mode, group, scope: "group" }) as const;

/** The size of the largest minority of a group. */
const minoritySize = (memberCount: number): number => Math.ceil(memberCount / 2) - 1;

/**
 * Makes a lagging member lead. The laggard is cut off while the other members continue. Then those are killed, and just
 * enough of them return to form a majority with the laggard. It wins about half of these elections, and must then learn
 * all committed entries from the promises of its voters.
 *
 *   laggard            |-------- cut off --------|
 *   a minority                        |------------ down ------------|
 *   the other members                 |restart|
 */
export function leftBehind({ members, atMs, forMs, random }: Slot): readonly Fault[] {
  const [laggard, ...others] = random.shuffle(members);
  if (laggard === undefined) return [];

  const longDown = others.slice(0, minoritySize(members.length));
  const links = others.flatMap((other) => bothWays([laggard], [other]));
  const stopMs = Math.round(forMs * 0.4);

  return [
    cut({ atMs }, "drop", links, 0, Math.round(forMs * 0.6)),
    kill({ atMs }, longDown, stopMs, forMs + overtimeMs - stopMs),
    kill({ atMs }, others.slice(longDown.length), stopMs),
  ];
}

/**
 * Makes a leader miss two elections and return with commands from a stale ballot. While it is cut off, the others are
 * paused, so its log grows longer than theirs. Then they elect a leader, that leader restarts, and they elect again.
 *
 *   old leader   |-------------------- cut off --------------------|
 *   followers       |-- paused --| elect        elect again
 *   new leader                          |restart|
 */
export function twoElections({ group, atMs, forMs }: Slot): readonly Fault[] {
  const pauseMs = Math.round(forMs * 0.5);
  const restart = { at_ms: atMs + cutConfirmedAfterMs + pauseMs + electionMs, for_ms: briefMs, glitch: true } as const;

  return [
    { ...isolateLeader(group, "drop"), at_ms: atMs, for_ms: forMs + overtimeMs, glitch: true },
    {
      kind: "pause",
      target: { by: "followers", group },
      at_ms: atMs + cutConfirmedAfterMs,
      for_ms: pauseMs,
      glitch: true,
    },
    { kind: "kill", target: { by: "leader", group }, ...restart },
  ];
}

/**
 * Slows the links of a node, and restarts it twice. After each restart it asks for a catch-up while older messages are
 * still under way, so several catch-ups overlap. Before the restarts, the delay makes clients retry, and both attempts
 * arrive.
 */
export function slowAndRestarted({ members, atMs, shortestMs = 0, random }: Slot): readonly Fault[] {
  const nodes = [random.pick(members)];
  // The second stop comes about three link delays later, while the first catch-up still arrives.
  const firstKillMs = 800;
  const secondKillMs = 1_350;
  const slow = { latency_ms: random.integer(170, 210), jitter_ms: random.integer(0, 20) };

  const timed = { at_ms: atMs, for_ms: Math.max(secondKillMs + 650, shortestMs) };
  const kills = [firstKillMs, secondKillMs].map((afterMs) => kill({ atMs }, nodes, afterMs));
  return [{ kind: "latency", target: { by: "name", nodes }, ...slow, ...timed }, ...kills];
}

/**
 * Slows a follower's links, and keeps ending the connections on which it sends. It starts its catch-up over each time,
 * while the answers to its earlier requests are still under way.
 */
export function slowAndCutShort({ group, atMs, forMs, random }: Slot): readonly Fault[] {
  return [
    {
      kind: "latency",
      target: { by: "follower", group },
      latency_ms: random.integer(170, 200),
      jitter_ms: random.integer(0, 10),
      // The limit is a little more than the follower sends under load while it sets up a connection with its leader. So
      // the connection ends soon after the catch-up has begun.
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
  const { leader, minority, rest } = rolesOf(slot);
  if (minority.length === 0) return [];

  const others = [leader, ...rest];
  const cutUntilEnd = (links: readonly string[], afterMs: number): Fault =>
    cut(slot, "drop", links, afterMs, forMs + overtimeMs - afterMs);

  return [
    cutUntilEnd(linksFromTo(minority, others), 0),
    kill(slot, [leader], cutConfirmedAfterMs),
    // Messages after the restart would renew the promise and hide what the node remembered.
    cutUntilEnd(linksFromTo(others, minority), forMs - 300),
    kill(slot, minority, forMs),
  ];
}

/**
 * Cuts the power of all members, or of one. A single node would just fetch what it lost from the other members. So
 * `behind_ms` kills those too, in such an order that only the victim's disk can bring the last writes into the next
 * majority (nemesis/faults/peers.ts). `disk` says what the disk does:
 * - `works`: it loses all that was not synced.
 * - `hangs`: it first takes no writes for a while. That exposes a node that answers while its fsync is under way.
 * - `tears`: it keeps parts of what was not synced. That may hide a missing fsync, so it is a template of its own.
 */
export function powerCut(victim: "all" | "leader" | "follower", disk: "works" | "hangs" | "tears"): DrawFaults {
  return ({ group, members, atMs, forMs, random }) => {
    const targetFields =
      victim === "all" || minoritySize(members.length) === 0
        ? { target: { by: "name", nodes: members } as const }
        : { target: { by: victim, group }, behind_ms: Math.min(1_000, Math.ceil(forMs / 2)) };

    const unsynced = disk === "tears" ? "tear" : random.fork(`cut at ${atMs}`).pick(["drop", "zero"] as const);
    const diskFields = disk === "hangs" ? { hang_ms: 400 } : ({ unsynced } as const);
    return [{ kind: "power-cut", ...targetFields, ...diskFields, flush: false, ...timesOf({ atMs }, 0, briefMs) }];
  };
}

/**
 * A power cut that undoes the creations and renames of files whose folder was not synced. A single node would fetch
 * what it lost from the others, so all lose their power.
 */
export const unsyncedNames = ({ members, atMs }: Slot): readonly Fault[] => [
  { kind: "unsynced-names", target: { by: "name", nodes: members }, ...timesOf({ atMs }, 0, briefMs) },
];

/** The start of a sequence. Faults that name roles also need its `series`, in which a role keeps its node. */
type SequenceStart = Pick<Slot, "atMs"> & Partial<Pick<Slot, "series">>;

/** The timing fields of a fault that begins `offsetMs` after the start of its sequence. */
const timesOf = ({ atMs, series }: SequenceStart, offsetMs: number, forMs: number) => ({
  at_ms: atMs + offsetMs,
  for_ms: forMs,
  glitch: true,
  ...(series === undefined ? {} : { series }),
});

/** Cuts these directed links, each written as `from>to`. */
const cut = (
  start: SequenceStart,
  mode: "drop" | "stall",
  links: readonly string[],
  offsetMs: number,
  forMs: number,
): Fault => ({ kind: "partition", shape: "custom", mode, links, ...timesOf(start, offsetMs, forMs) });

/** Kills nodes. By default they restart almost at once. */
const kill = (start: SequenceStart, nodes: readonly string[], offsetMs: number, forMs = briefMs): Fault => ({
  kind: "kill",
  target: { by: "name", nodes },
  ...timesOf(start, offsetMs, forMs),
});

const linksFromTo = (senders: readonly string[], receivers: readonly string[]): readonly string[] =>
  senders.flatMap((sender) => receivers.map((receiver) => `${sender}>${receiver}`));

const bothWays = (side: readonly string[], otherSide: readonly string[]): readonly string[] => [
  ...linksFromTo(side, otherSide),
  ...linksFromTo(otherSide, side),
];

/** The members of a group as roles, which get their nodes when the sequence begins (nemesis/faults/roles.ts). */
interface Roles {
  readonly leader: string;
  /** The largest minority of followers. */
  readonly minority: readonly string[];
  /** The other followers. They form a majority with the leader. */
  readonly rest: readonly string[];
}

function rolesOf({ group, members }: Slot): Roles {
  const [leader = "", ...followers] = members.map((_, index) => roleName({ group, place: index + 1 }));
  const minority = followers.slice(0, minoritySize(members.length));
  return { leader, minority, rest: followers.slice(minority.length) };
}

/**
 * Kills a leader under heavy duplicate writes, so that its disk lags behind what it has sent. The followers that are up
 * to date die next. The leader then returns together with the other followers, which were down during those writes.
 */
export function leaderDiesAmidWrites(slot: Slot): readonly Fault[] {
  const { leader, minority: upToDate, rest: down } = rolesOf(slot);
  if (upToDate.length === 0) return [];

  const leaderKillMs = 650;
  const duplicates = { target: { by: "name", nodes: [leader] }, copies: 20, every_ms: 1 } as const;

  return [
    kill(slot, down, 0, leaderKillMs),
    { kind: "duplicate-requests", ...duplicates, ...timesOf(slot, 100, 700) },
    kill(slot, [leader], leaderKillMs),
    kill(slot, upToDate, leaderKillMs + 60, slot.forMs + overtimeMs - leaderKillMs),
  ];
}

/**
 * Makes a node promise to follow a new leader, restart, and then hear the old leader first. If it has forgotten its
 * promise, it accepts the old leader's commands, and two leaders each have a majority. The node's messages to the new
 * leader are held back from just before the election. They are released, with the promise, once the links back to the
 * node are cut, so that it does not hear from the new leader again.
 */
export function restartsBetweenTwoLeaders(slot: Slot): readonly Fault[] {
  const { leader, minority: voters, rest } = rolesOf(slot);
  if (voters.length === 0) return [];

  return [
    cut(slot, "drop", bothWays([leader], voters), 0, 800),
    cut(slot, "drop", bothWays([leader], rest), 0, 1_500),
    cut(slot, "stall", linksFromTo(voters, rest), 240, 200),
    cut(slot, "drop", linksFromTo(rest, voters), 425, 1_400),
    kill(slot, voters, 450),
  ];
}

/**
 * Resets a leader's links too briefly for an election. Messages in flight are lost, and followers
 * must notice that by themselves. This is always a group's last fault, because a later election would repair the logs,
 * and so hide a follower that has not noticed.
 */
export const briefResets: DrawFaults = ({ group, random, atMs, series }) => {
  const timing = { at_ms: atMs, on_ms: random.integer(5, 20), off_ms: random.integer(400, 700), times: 3 };
  return repeated(timing, () => isolateLeader(group, "reset"), series);
};

/** Loses messages like `briefResets`: each connection of the leader ends after at most a second of traffic. */
export const shortLivedConnections: DrawFaults = ({ group, random, atMs: at_ms, forMs: for_ms }) => [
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
