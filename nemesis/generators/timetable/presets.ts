// A preset is a mix of fault templates, and says which test-strength requirements its faults cannot meet.
import type { CutMode, GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { again, kindsOn, one, type Template, type DrawFaults } from "./templates.js";
import type { FaultDefinition, Role } from "../../faults/definition.js";
import type { PartitionShape } from "../../faults/index.js";
import type { RequirementsBeyond } from "../../../checker/index.js";
import * as sequence from "./sequences.js";
import { drawEnabled, variedTemplates } from "./varied.js";

export interface Preset {
  readonly description: string;
  /** `able`: the kinds that the cluster can do. Schedules depend on the order of the templates. */
  readonly mix: readonly Template[] | ((random: Random, able: readonly FaultDefinition[]) => readonly Template[]);
  /** It must not quietly go without these kinds, which set it apart. */
  readonly marks?: readonly string[];
  /** Even if slow elections leave room for only a few faults, one of them deposes a leader. */
  readonly deposes?: boolean;
  /** Its essential templates of one kind also suit one or two nodes without a leader. */
  readonly suitsFew?: true;
  readonly requirementsBeyond: RequirementsBeyond;
}

const always = (template: Template): Template => ({ ...template, essential: true });
const targeting = (kind: string, ...roles: readonly Role[]): Template => one(kind, { roles });
const cut = (shapes: readonly PartitionShape[], ...modes: readonly CutMode[]): Template =>
  one("partition", modes.length === 0 ? { shapes } : { shapes, modes });
const several = (draw: DrawFaults, kind: string, ...others: string[]): Template => ({ kind, with: others, draw });

const leftBehind = several(sequence.leftBehind, "partition", "kill");
const twoElections = several(sequence.twoElections, "partition", "pause", "kill");
const restartsAfterPromise = several(sequence.restartsAfterPromise, "partition", "kill");
const onSlowLinks = (draw: DrawFaults, other: string): Template => ({
  ...several(draw, "latency", other),
  needs: ["count-lost-bytes"],
});

/**
 * Most bugs show when a leader is cut off, paused or killed, so `standard` draws these templates first.
 * `stall` delivers a deposed leader's messages late. With `drop` it takes longest to notice that it
 * is deposed.
 */
const cuts: readonly Template[] = [
  { ...always(cut(["isolate-leader"], "stall")), late: true },
  always(cut(["isolate-leader"], "drop")),
  cut(["isolate-one", "isolate-leader"], "reset"),
  cut(["halves", "isolate-one"]),
  cut(["majorities-ring"]),
  cut(["one-way-in", "one-way-out"]),
];
const stops: readonly Template[] = [
  always(targeting("kill", "leader")),
  targeting("kill", "minority", "follower"),
  always(targeting("pause", "leader")),
  targeting("pause", "minority", "follower"),
];
const crashes = [...stops, targeting("terminate", "leader", "minority")];
const mixed: readonly Template[] = [
  ...[leftBehind, twoElections, restartsAfterPromise].map(always),
  // On a slow link clients retry and both attempts arrive: the hardest test of deduplication.
  always(onSlowLinks(sequence.slowAndCutShort, "limit-data")),
  onSlowLinks(sequence.slowAndRestarted, "kill"),
  { kind: "partition", draw: sequence.briefResets, closing: true },
  { kind: "limit-data", draw: sequence.shortLives, closing: true },
  one("latency"),
];
/** With a one-way cut only some nodes follow the leader. Slow or narrow links fill buffers. */
const links: readonly Template[] = [
  always(cut(["one-way-out"], "drop", "stall")),
  always(cut(["one-way-in"], "drop", "stall")),
  always(several(sequence.swizzle, "partition")),
  always(one("bandwidth")),
  targeting("latency", "leader"),
  targeting("latency", "follower"),
  ...["limit-data", "slicing", "reset"].map((kind) => one(kind)),
];
const gentle: readonly Template[] = [
  ...["kill", "pause"].map((kind) => always(targeting(kind, "follower"))),
  ...["terminate", "latency"].map((kind) => targeting(kind, "follower")),
];
const elections: readonly Template[] = [
  always(several(sequence.restartsBetweenTwoLeaders, "partition", "kill")),
  always(several(sequence.leaderDiesAmidWrites, "kill", "duplicate-requests")),
  always(onSlowLinks(sequence.slowAndRestarted, "kill")),
  restartsAfterPromise,
  leftBehind,
  twoElections,
];
const brutal: readonly Template[] = [
  always(again(cut(["isolate-leader"]))),
  always(again(targeting("kill", "leader"))),
  always(cut(["quorum-loss", "constrained-election", "chained"])),
  always(cut(["isolate-leader"], "stall", "drop")),
  cut(["random-graph", "random-halves", "bridge", "minority-third", "majorities-ring"]),
  several(sequence.rollingRestart, "kill"),
  targeting("kill", "majority"),
  targeting("pause", "majority", "leader"),
  ...["bandwidth", "limit-data", "slicing", "reset", "latency"].map((kind) => targeting(kind, "leader")),
  ...["client-death", "duplicate-requests", "retry-storm"].map((kind) => one(kind)),
];
const powerCut = (...how: Parameters<typeof sequence.powerCut>): Template =>
  several(sequence.powerCut(...how), "power-cut");
const powerCuts: readonly Template[] = [
  ...[powerCut("follower", "works"), powerCut("all", "works"), powerCut("follower", "hangs")].map(always),
  powerCut("leader", "tears"),
  powerCut("all", "hangs"),
  powerCut("leader", "hangs"),
];

const broken = "nothing is broken";
const noLinkIsCut = { cut_links_proved: "no link is cut" };
export const keepsLeaders = (why: string): RequirementsBeyond => ({ leader_changes_open: why, sent_to_deposed: why });
const mayKeepLeaders = keepsLeaders("a seed may draw no fault that deposes a leader");

/** Named mixes of faults, gentlest first. */
export const presets = {
  none: {
    description: "No faults, for control runs.",
    mix: [],
    requirementsBeyond: {
      exposing_reads_near_faults: broken,
      in_flight_at_fault: broken,
      called_during_fault: broken,
      ...keepsLeaders(broken),
      cut_links_proved: broken,
    },
  },
  gentle: {
    description: "One follower at a time is killed, stopped, paused or slow. A group should hardly notice.",
    mix: gentle,
    suitsFew: true,
    requirementsBeyond: { ...keepsLeaders("only followers are disturbed"), ...noLinkIsCut },
  },
  partitions: { description: "Only the partitions of `standard`.", mix: cuts, suitsFew: true, requirementsBeyond: {} },
  crashes: {
    description: "Only the kills and pauses of `standard`, and the system's own stop signal.",
    mix: crashes,
    suitsFew: true,
    requirementsBeyond: { sent_to_deposed: "a killed leader cannot receive requests", ...noLinkIsCut },
  },
  links: {
    description:
      "Faults of links only: slow, narrow and broken links of a leader, nodes that hear no other or are not heard, and nodes that are cut off one by one.",
    mix: links,
    requirementsBeyond: {},
  },
  standard: {
    description:
      "Kills, pauses, partitions and latency. Long runs contain sequences around elections, such as a leader that misses two. A group loses its majority only for moments.",
    mix: [...cuts, ...stops, ...mixed],
    deposes: true,
    suitsFew: true,
    requirementsBeyond: {},
  },
  varied: {
    description:
      "Each seed chooses a few kinds, modes, shapes and targets, and how severe they are. Many seeds together cover combinations that no fixed preset has (swarm testing).",
    mix: (random, able) => variedTemplates(drawEnabled(random, able)),
    requirementsBeyond: keepsLeaders("a seed may disable all faults that depose leaders"),
  },
  elections: {
    description:
      "Sequences around elections: for example, a leader dies during writes and comes back without the nodes that know them, or a node restarts after a promise.",
    mix: elections,
    requirementsBeyond: {},
  },
  brutal: {
    description:
      "Flapping links, crash loops, lost majorities, partial connectivity, very slow or breaking connections, and clients that die or repeat requests.",
    mix: brutal,
    requirementsBeyond: {},
  },
  all: {
    description:
      "The faults of all presets except `varied`, `members`, `upgrade`, `damage` and `deep`, and [power cuts](durability.md#power-cuts). It suits long runs.",
    mix: [...cuts, ...crashes, ...mixed, ...links, ...gentle, ...elections, ...brutal, ...powerCuts],
    marks: ["power-cut"],
    requirementsBeyond: mayKeepLeaders,
  },
} as const satisfies Readonly<Record<string, Preset>>;

/** The templates of the other presets take a group's majority, or repeat these. */
const byKind = [...cuts, ...crashes, ...mixed, ...powerCuts, always(several(sequence.unsyncedNames, "unsynced-names"))];
const templatesOf = (kinds: readonly string[]): readonly Template[] =>
  byKind.filter((template) => kindsOn(template).every((kind) => kinds.includes(kind)));

/** Whether a preset draws the kind alone, in any slot of a schedule. */
export const hasTemplate = (kind: string): boolean => templatesOf([kind]).some(({ closing }) => closing !== true);

/** Groups of one or two get no other templates. */
const hasEssentialTemplate = (kind: string): boolean => templatesOf([kind]).some(({ essential }) => essential === true);

/** No majority; a small group has no minority, and perhaps no follower. */
const namedRoles: readonly Role[] = ["leader", "follower", "minority"];

/** The mix of kinds that were asked for by name: their templates in presets, and a plain one for each other kind. */
export const mixOfKinds = (kinds: readonly string[], groups: readonly GroupLayout[]): readonly Template[] => [
  ...templatesOf(kinds),
  ...kinds
    .filter(
      (kind) =>
        !hasTemplate(kind) || (groups.every(({ members }) => members.length < 3) && !hasEssentialTemplate(kind)),
    )
    .map((kind) =>
      always(several((slot) => targeting(kind, ...namedRoles.slice(0, slot.members.length)).draw(slot), kind)),
    ),
];
