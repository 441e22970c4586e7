// The families that test whether a system notices corrupt files, or spreads their content.
//
// The seed chooses one minority in each group of replicas, and only its files are ever damaged, so a healthy majority
// always has all the data. A trial damages nodes of that minority.
// Then it takes the leader or the healthy nodes down for a moment,
// which gives a damaged node a chance to lead. A correct node repairs its files or refuses to serve.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { damageModes } from "../faults/damage-file.js";
import { majoritySize, tiersOf } from "../faults/view.js";
import type { Sequence, Step } from "../trial.js";
import { hasMinority, inTurn, single, type TrialContext } from "./common/family.js";

/** The system serves for this long before each fault, so that the files have new data. */
const quietMs = 1_000;
const afterQuiet = (step: Step, forMs = quietMs): Sequence => ({ ...single(step), quiet_before_ms: forMs });

/**
 * The ways to damage a file: each mode of damage, and also a flip of many bits. The latter is added because a single
 * bit seldom hits a value that a client can see.
 */
const damageVariants = [...damageModes.map((mode) => ({ how: mode })), { how: "flip", bits: 256 } as const];
type DamageVariant = (typeof damageVariants)[number];

interface DamagedGroup extends GroupLayout {
  /** The members whose files are damaged during the run. */
  readonly minority: readonly NodeName[];
}

/** The tiers of all groups that have a minority to damage. */
const tiersWithMinority = ({ groups, system }: ScheduleLimits): readonly GroupLayout[] =>
  groups.flatMap((layout) => tiersOf(layout, system.services)).filter((group) => hasMinority({ group }));

/** Throws an Error if the cluster cannot take the preset `damage`. */
export function assertCanDamage(limits: ScheduleLimits): void {
  const capability = limits.capabilities["damage-file"];
  if (!capability.able) throw new Error(`--nemesis damage: ${capability.reason}`);
  if (tiersWithMinority(limits).length === 0)
    throw new Error("--nemesis damage harms only a minority of a group, so each group needs three or more nodes");
}

/** Damages each node of a minority twice, and forces elections. The tiers take turns, and so do the ways of damage. */
export function repeatedDamage({ limits, random, randomOfRun, turn }: TrialContext): readonly Sequence[] {
  const groups = tiersWithMinority(limits).map((tier) => ({
    ...tier,
    minority: drawMinority(tier, limits, randomOfRun),
  }));
  const variants = randomOfRun.shuffle(damageVariants);
  const group = inTurn(groups, { turn });
  if (group === undefined) return [];

  const roundIndex = Math.floor(turn / groups.length);
  const nodes = [...group.minority, ...group.minority];
  const damages = nodes.map((node, index) => {
    const variant = itemAt(variants, (turn * nodes.length + index) % variants.length);
    return afterQuiet(drawFileDamage(node, variant, limits, random));
  });
  return [...damages, ...restartsThatForceElections(group, roundIndex, limits)];
}

/** Most damage hits nothing that a node reads again, and costs only a restart. So a trial has each mode this often. */
const damagesPerMode = 2;

/** Damages one file of a node after the other. A correct node repairs its data or refuses to serve. */
export function damagedFiles(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  const [node] = hasMinority(context) ? drawMinority(group, limits, random) : [];
  if (node === undefined || limits.system.toleratesDamage !== true || !limits.capabilities["damage-file"].able)
    return [];

  const modes = Array.from({ length: damagesPerMode }).flatMap(() => random.shuffle(damageModes));
  const damages = modes.map((how) => single(drawFileDamage(node, { how }, limits, random)));
  return withChanceToLead(damages, context);
}

/** Takes the whole disk of a node, or makes one of its sectors unreadable. */
export function lastingDamage(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  const [node] = hasMinority(context) ? drawMinority(group, limits, random) : [];
  const kind = inTurn(["wipe-disk", "latent-error"] as const, context);
  if (node === undefined || kind === undefined || !limits.capabilities[kind].able) return [];

  return withChanceToLead([single({ kind, for_ms: 1, target: { by: "name", nodes: [node] } })], context);
}

/** Adds a stop of the leader, which gives the damaged node a chance to lead. */
function withChanceToLead(damages: readonly Sequence[], { limits, group }: TrialContext): readonly Sequence[] {
  if (limits.system.needsSurvivor === true || limits.system.electsLeaders === false) return damages;

  const forMs = Math.min(2 * limits.electionTimeoutMs, limits.timeLimitMs);
  return [...damages, single({ kind: "terminate", for_ms: forMs, target: { by: "leader", group: group.group } })];
}

/** Draws the largest minority of a group. At least one of the nodes that get clients is not in it. */
function drawMinority({ members }: GroupLayout, { system }: ScheduleLimits, random: Random): readonly NodeName[] {
  const { servers = members } = system;
  const minoritySize = members.length - majoritySize(members.length);

  const shuffled = random.shuffle(members);
  const sparedServer = shuffled.find((node) => servers.includes(node));
  return shuffled.filter((node) => node !== sparedServer).slice(-minoritySize);
}

/** Draws the fault that stops a node, damages one of its files, and starts it again. */
function drawFileDamage(node: NodeName, variant: DamageVariant, limits: ScheduleLimits, random: Random): Step {
  // If the system does not say which files hold its data, the files that it was seen to change are taken. The pattern
  // "* *" below selects those: any call on any file.
  const usesObservedFiles = limits.system.dataFiles === undefined && limits.capabilities["crash-points"].able;
  return {
    kind: "damage-file",
    for_ms: 1,
    target: { by: "name", nodes: [node] },
    ...variant,
    bytes: random.pick([16, 512, 4096]),
    // An orderly stop is drawn too, because many systems then write a snapshot, and trust their files more afterwards.
    stop: random.pick(["kill", "terminate"] as const),
    undo: true,
    ...(usesObservedFiles ? { point: "* *" } : {}),
  };
}

/**
 * The faults that give a damaged node a chance to lead. Even rounds stop the leader twice, and odd rounds kill all
 * healthy members at once. Each fault ends after a fixed time, so the group recovers even if that node refuses to lead.
 */
function restartsThatForceElections(
  { group, members, minority }: DamagedGroup,
  roundIndex: number,
  { system, electionTimeoutMs, timeLimitMs }: ScheduleLimits,
): readonly Sequence[] {
  if (system.needsSurvivor === true) return [];

  // Some systems tidy up their files a while after a start, and the damage should meet that too. So every third round
  // first leaves them time for it.
  const tidyUpMs = roundIndex % 3 === 1 ? Math.min(8 * electionTimeoutMs, timeLimitMs / 3) : 0;
  const waitMs = Math.max(quietMs, tidyUpMs);
  const timing = { for_ms: Math.min(2 * electionTimeoutMs, 2_000, timeLimitMs) };

  if (roundIndex % 2 === 0 && system.electsLeaders !== false) {
    const stopLeader = { kind: "terminate", ...timing, target: { by: "leader", group } } as const;
    return [afterQuiet(stopLeader, waitMs), afterQuiet(stopLeader)];
  }
  const healthyNodes = members.filter((node) => !minority.includes(node));
  return [afterQuiet({ kind: "kill", ...timing, target: { by: "name", nodes: healthyNodes } }, waitMs)];
}
