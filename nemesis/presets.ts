// The table of presets. A preset is a named choice of families, with their order, their weights and the way in which
// their trials are drawn. It has no code of its own for that: `draw/draw.ts` draws the trials of every preset, and
// `draw/mix.ts` combines presets with each other, with families and with kinds.
import type { RequirementsBeyond } from "../checker/index.js";
import type { Random } from "../common/index.js";
import type { ScheduleLimits } from "./check-schedule.js";
import { hasMinority, type ChosenFamily, type Family, type Traits } from "./families/common/family.js";
import { assertInjectable } from "./families/common/fit.js";
import { fitsFewElections } from "./families/common/spacing.js";
import { canTake } from "./draw/trial-drawer.js";
import { suitsBursts } from "./draw/trial-load.js";
import { askedClockKinds, wrongClocksOf } from "./families/clocks.js";
import { allConnectionsBrokenBy, lengthsMs } from "./families/connections.js";
import * as crashes from "./families/crashes.js";
import { failedReadOfStart } from "./families/disk-errors.js";
import { assertCanDamage, repeatedDamage } from "./families/damage.js";
import * as flapping from "./families/flapping.js";
import { allFamilies, isExplored } from "./families/index.js";
import {
  kills,
  ofKind,
  partition,
  partitions,
  pauses,
  powerCuts,
  spaced,
  stalledLinksOfLeader,
  targeting,
} from "./families/kinds.js";
import * as leaderChanges from "./families/leader-changes.js";
import * as lostMessages from "./families/lost-messages.js";
import { assertCanChangeMembers, everyChangeOfMembers } from "./families/members.js";
import { assertCanUpgrade, rollingUpgrade } from "./families/upgrade.js";
import { variedFamilies } from "./families/varied.js";
import { connectionFaults } from "./faults/client-control.js";
import type { Nemesis } from "./generators/nemesis.js";

/**
 * Families in the order of their first trials. The seed shuffles each inner list, so with `[[a, b], [c]]`, the family
 * `c` always comes third. A short run may end before it.
 */
export type Order = readonly (readonly ChosenFamily[])[];

export interface Preset extends Omit<Nemesis, "draw" | "kinds" | "keepsTimes"> {
  /** The families, or a function if they depend on the system or on the seed. */
  readonly families: Order | ((limits: ScheduleLimits, random: Random) => Order);
  /**
   * Throws an Error if the preset makes no sense on this cluster. Single families that do not fit are just left out.
   */
  readonly assertFits?: (limits: ScheduleLimits) => void;
}

/** Waives the test-strength requirements that need a change of leader, for faults that may cause none. */
export const waiveLeaderChanges = (reason: string): RequirementsBeyond => ({
  leader_changes_open: reason,
  sent_to_deposed: reason,
});

/** The `main` rows come first, and get as much time in all as the `further` ones. */
export function mainFirst(main: readonly ChosenFamily[], further: readonly ChosenFamily[]): Order {
  const factor = Math.max(1, further.length) / main.length;
  return [main.map((family) => ({ ...family, weight: family.weight * factor })), further];
}

/**
 * A group of one or two has no majority without each of its members, so a preset usually gives it no faults. But a
 * system without a leader may have no majority to keep, such as an application and its database. It gets the rows
 * marked so.
 */
const alsoWithoutLeader = (family: ChosenFamily): ChosenFamily => ({
  ...family,
  suits: (context) => hasMinority(context) || context.limits.system.electsLeaders === false,
});

const leaderPartitions = partitions.main.map(alsoWithoutLeader);
const leaderCrashes = [...kills.main, ...pauses.main].map(alsoWithoutLeader);
const followerCrashes = [...kills.further, ...pauses.further];
const orderlyStop = targeting("terminate", "leader", "minority");
const slowAndRestarted = spaced("lost-messages", lostMessages.slowAndRestarted);
const usualLeaderChanges = [
  leaderChanges.laggingLeader,
  leaderChanges.twoElections,
  leaderChanges.restartsAfterPromise,
].map((draw) => spaced("leader-changes", draw));

const gentle = mainFirst(
  ["kill", "pause"].map((kind) => alsoWithoutLeader(targeting(kind, "follower"))),
  ["terminate", "latency"].map((kind) => targeting(kind, "follower")),
);

/** With a one-way cut only some nodes follow the leader. Slow or narrow links fill buffers. */
const links = mainFirst(
  [
    partition(["one-way-out"], "drop", "stall"),
    partition(["one-way-in"], "drop", "stall"),
    spaced("flapping", flapping.swizzle),
    ofKind("bandwidth"),
  ],
  [
    targeting("latency", "leader"),
    targeting("latency", "follower"),
    ofKind("limit-data"),
    ofKind("slicing"),
    ofKind("reset"),
  ],
);

/** A later election would repair the harm that these faults do, and so hide a bug. So a run ends with them. */
const closing = [
  alsoWithoutLeader(stalledLinksOfLeader),
  spaced("lost-messages", (context) =>
    context.random.pick([lostMessages.briefResets, lostMessages.shortLivedConnections])(context),
  ),
].map((family): ChosenFamily => ({ ...family, endsRun: true }));

const standard: Order = [
  [...leaderPartitions, ...leaderCrashes, ...usualLeaderChanges, spaced("lost-messages", lostMessages.slowAndCutShort)],
  [...partitions.further, ...followerCrashes, slowAndRestarted, ofKind("latency")],
  closing,
];

/**
 * If a run has room for only a few trials, they may all leave the leader in place, restart no node, or cut no link. So
 * one that deposes the leader comes first, one of the first two has a kill, and one of the first three has a partition.
 * Each of the `usualLeaderChanges` has both a kill and a partition.
 */
function deposingFirst(limits: ScheduleLimits, random: Random): Order {
  if (!fitsFewElections(limits)) return [];

  const oneOf = (rows: readonly ChosenFamily[]): readonly ChosenFamily[] =>
    random.shuffle(rows.filter((family) => canTake(family, limits))).slice(0, 1);
  const isKill = ({ name }: ChosenFamily): boolean => name === "kill";

  const first = oneOf([...leaderPartitions, ...leaderCrashes]);
  const order = [first];
  if (!first.some(isKill)) order.push(oneOf([...leaderCrashes.filter(isKill), ...usualLeaderChanges]));

  const cuttingLinks = [...leaderPartitions, ...usualLeaderChanges];
  const cutsLink = order.flat().some((family) => cuttingLinks.includes(family));
  if (!cutsLink) order.push(oneOf(cuttingLinks));
  return order;
}

const elections = mainFirst(
  [
    spaced("leader-changes", leaderChanges.restartsBetweenTwoLeaders),
    spaced("leader-changes", leaderChanges.leaderDiesAmidWrites),
    slowAndRestarted,
  ],
  usualLeaderChanges,
);

const brutal = mainFirst(
  [
    spaced("flapping", flapping.flappingLeaderLinks),
    spaced("flapping", flapping.crashLoopOfLeader),
    partition(["quorum-loss", "constrained-election", "chained"]),
    partition(["isolate-leader"], "stall", "drop"),
  ],
  [
    partition(["random-graph", "random-halves", "bridge", "minority-third", "majorities-ring"]),
    spaced("flapping", flapping.rollingRestart),
    targeting("kill", "majority"),
    targeting("pause", "majority", "leader"),
    ...["bandwidth", "limit-data", "slicing", "reset", "latency"].map((kind) => targeting(kind, "leader")),
    ofKind("client-death"),
    ofKind("duplicate-requests"),
  ],
);

const ordersOfAll = [standard, gentle, links, elections, brutal, [powerCuts.main, [...powerCuts.further, orderlyStop]]];
const all: Order = standard.map((_, position) => ordersOfAll.flatMap((order) => order[position] ?? []));

const search: Traits = { isSearch: true, isPerTier: true };

/** A family as a hunt draws it. That is also what its name means in `--nemesis`. */
export const asInHunt = (family: Family): ChosenFamily => ({ ...family, ...search, isRandomised: true });

/** The families that each run with families of a hunt begins with, if its workload can take them. */
export const familiesNeededForVerdict = (): readonly ChosenFamily[] =>
  openingFamilies().filter(({ isNeededForVerdict }) => isNeededForVerdict);

/** The families with which a run of `explore` begins, if its workload can take them. */
const openingFamilies = (): readonly ChosenFamily[] =>
  allFamilies()
    .filter(({ opensEachRun }) => opensEachRun)
    .map(asInHunt);

/** The share of the runs of `explore` on real nodes that have their first fault before the first success. */
const earlyFaultChance = 1 / 3;

/** A run has time for only some families, so on a platform it begins with those that no other cluster can take. */
function explore(limits: ScheduleLimits, random: Random): Order {
  // An application needs its warm-up, which shows whether it works at all. In a hunt, an earlier run has shown that.
  const mayBeginEarly = suitsBursts(limits) && random.fork("early fault").chance(earlyFaultChance);
  const early = allFamilies().filter(({ beginsRun }) => beginsRun === true && mayBeginEarly);
  const explored = allFamilies().filter(
    (family) => isExplored(family, limits) && (family.beginsRun ?? family.fillsRun) !== true,
  );
  const ofPlatform = explored.filter(({ needsPlatform }) => needsPlatform);
  const withConsent = ofPlatform.filter(({ needsConsent }) => needsConsent);
  return [openingFamilies(), ...[withConsent, ofPlatform, explored, early].map((rows) => rows.map(asInHunt))];
}

/** What a run with families of a hunt has by default. */
export const huntDefaults = { timeLimitMs: 60_000, drawsGroups: true, drawsThresholds: true } as const;

/**
 * The order of `deep` is fixed and it has no backgrounds, so that a bug that shows early has few possible causes. With
 * so few families, a trial can be longer than in a hunt.
 */
function deep({ system }: ScheduleLimits): Order {
  const row = (name: string, changes: Partial<ChosenFamily>): readonly ChosenFamily[] =>
    allFamilies()
      .filter((family) => family.name === name)
      .map((family) => ({ ...family, ...search, ...changes }));

  const ofCrashes = [
    row("compactions", { weight: 8, drawsPerTrial: 6, draw: crashes.crashUnderWatchers }),
    // The set-up of a fresh group is the last entry of its log, and any election would write further ones behind it.
    row("crash-loops", { weight: 0.1, suits: (context) => hasMinority(context) && system.electsLeaders === true }),
    // A run with a required fault at a crash point is unknown unless some fault meets its point.
    row("crash-points", { weight: 5, drawsPerTrial: 5, requires: "first" }),
    row("recovery", { weight: 2.5, drawsPerTrial: 2, draw: crashes.crashDuringRecovery }),
    row("admin-actions", { weight: 4, drawsPerTrial: 1, draw: crashes.crashesDuringAdminAction }),
    row("failed-reads", { weight: 1, draw: failedReadOfStart }),
  ];
  const connections = row("broken-connections", { weight: 0.4 });
  if (system.timing.leaseMs === undefined) return [...ofCrashes, row("failovers", { weight: 2 }), connections];

  // Where safety rests on a lease, an outage of the leader is the first thing to try, and gets half of the time.
  // Whether a deposed leader misjudges its lease is often a race, and a slow system may get only one such trial. So
  // that trial has each of the three outages.
  return [row("failovers", { weight: 14, drawsPerTrial: 3 }), ...ofCrashes, connections];
}

/** A family whose trials follow back to back, and of which even the shortest run gets one. */
const backToBack = (name: string, draw: Family["draw"], traits: Traits = {}): ChosenFamily => ({
  name,
  weight: 4,
  requires: "first",
  draw,
  ...traits,
});

const nothingIsBroken = "nothing is broken";

/** The presets, gentlest first. */
export const presets: readonly Preset[] = [
  {
    name: "none",
    description:
      "No faults. Use it to check that your set-up works, or to learn whether a violation needs a fault at all.",
    families: [],
    requirementsBeyond: {
      exposing_reads_near_faults: nothingIsBroken,
      in_flight_at_fault: nothingIsBroken,
      called_during_fault: nothingIsBroken,
      ...waiveLeaderChanges(nothingIsBroken),
      cut_links_proved: nothingIsBroken,
    },
  },
  {
    name: "gentle",
    description: "Kills, stops, pauses or slows one follower at a time. A healthy group should hardly notice.",
    families: gentle,
    requirementsBeyond: waiveLeaderChanges("only followers are disturbed"),
  },
  {
    name: "partitions",
    description: "Only the partitions of `standard`.",
    families: mainFirst(leaderPartitions, partitions.further),
  },
  {
    name: "crashes",
    description:
      "Only the kills and pauses of `standard`, together with orderly stops by the system's own stop signal.",
    families: mainFirst(leaderCrashes, [...followerCrashes, orderlyStop]),
    requirementsBeyond: { sent_to_deposed: "a killed leader cannot receive requests" },
  },
  {
    name: "links",
    description:
      "Harms only the network. The links of a leader become slow or narrow, or keep breaking. Nodes are cut off in one direction, or one after another.",
    families: links,
  },
  {
    name: "standard",
    description:
      "Kills, pauses, partitions and latency. A long run also has sequences of faults, such as a leader that stays away for two elections. A group loses its majority only for moments.",
    families: (limits, random) => [...deposingFirst(limits, random), ...standard],
  },
  {
    name: "varied",
    description:
      "Each seed makes a mix of its own from a few kinds of faults, and chooses how severe they are. Run it with many seeds, to cover combinations that no fixed preset has. This is known as swarm testing.",
    families: (limits, random) => [variedFamilies(limits, random)],
    requirementsBeyond: waiveLeaderChanges("a seed may disable all faults that depose leaders"),
  },
  {
    name: "elections",
    description:
      "Sequences of faults around elections. For example, a leader dies during writes and comes back while the nodes that have those writes are away. Or a node restarts just after it has voted.",
    families: elections,
  },
  {
    name: "brutal",
    description:
      "The harshest mix. Links keep going down and up, nodes crash again and again, and groups lose their majority or are only partly connected. Connections crawl or break, and clients die or repeat their requests.",
    families: brutal,
  },
  {
    name: "all",
    description:
      "The faults of `standard`, `gentle`, `crashes`, `links`, `elections` and `brutal`, together with [power cuts](faults.md#power-cuts). It suits long runs.",
    families: all,
    assertFits: (limits) => assertInjectable(["power-cut"], limits),
    requirementsBeyond: waiveLeaderChanges("a seed may draw no fault that deposes a leader"),
  },
  {
    name: "connections",
    description:
      "Breaks only the connections of the clients and, in a compose file, those between the services. Use it to test a [client library](clients.md#test-a-client-library), or to see how a system treats requests that arrive twice or late.",
    families: [
      connectionFaults.map((kind) => ({
        ...backToBack("broken-connections", allConnectionsBrokenBy(kind)),
        // A weight is a share of the time, so these weights give each kind about as many trials.
        weight: lengthsMs[kind] / 1_000,
      })),
    ],
    assertFits: (limits) => assertInjectable(connectionFaults, limits),
    maxKeys: 8,
  },
  {
    name: "clocks",
    description:
      "Makes the clocks of nodes wrong, both on a healthy cluster and while the leader is cut off. It stays within what the system tolerates. See [faults of clocks](#faults-of-clocks).",
    families: (limits) => [
      askedClockKinds(limits).map((kind) => backToBack("wrong-clocks", wrongClocksOf(kind), { isPerTier: true })),
    ],
    requirementsBeyond: { cut_links_proved: "a short run may cut no link" },
  },
  {
    name: "members",
    description:
      "Removes, replaces and adds members, including the leader, and shrinks the group to a single member. Kills and partitions come between and during the changes. See [membership changes](#membership-changes).",
    families: [[backToBack("member-changes", everyChangeOfMembers)]],
    assertFits: assertCanChangeMembers,
    timeLimitMs: 120_000,
    requirementsBeyond: {
      ...waiveLeaderChanges("a removed leader may hand over, and stops"),
      cut_links_proved: "the time limit may drop each partition between the changes",
    },
  },
  {
    name: "upgrade",
    description:
      "Replaces the nodes one by one with each version of `--upgrade-to`. Kills, pauses and partitions happen while the versions are mixed. See [upgrades](systems.md#test-a-rolling-upgrade).",
    families: (limits, random) => [[backToBack("upgrade", rollingUpgrade(limits, random), { requires: "all" })]],
    assertFits: assertCanUpgrade,
    // With small thresholds the system takes snapshots often, so that snapshots pass between the versions too.
    drawsThresholds: true,
  },
  {
    name: "deep",
    description:
      "Crashes nodes at exact moments, such as just before they change a file, in the middle of a compaction, or while they recover. See [faults at exact moments](faults.md#crash-points).",
    families: deep,
    assertFits: crashes.assertCanCrashAtPoints,
    timeLimitMs: 180_000,
    drawsThresholds: true,
  },
  {
    name: "explore",
    description:
      "The faults of a hunt, in a single run. It goes through all [families of faults](faults.md#families-of-faults) that the test can take.",
    families: explore,
    ...huntDefaults,
  },
  {
    name: "damage",
    description:
      "Corrupts or removes files on a minority of the nodes. It then restarts the other nodes, so that a damaged node can become the leader. See [damaged files](faults.md#damaged-files).",
    families: [[backToBack("damage", repeatedDamage)]],
    assertFits: assertCanDamage,
    timeLimitMs: 120_000,
    drawsThresholds: true,
    requirementsBeyond: { node_share: "a damaged node may refuse to serve" },
  },
];

export const presetNames: readonly string[] = presets.map(({ name }) => name);
