// The preset `damage`. It tests whether a system notices corrupt files, or spreads their content.
//
// The seed chooses one minority in each group of replicas, and only its files are ever damaged, so a healthy majority
// always has all the data. The faults come in rounds, and each begins as soon as the system serves again (`common.ts`).
// A round damages each node of that minority twice. Then it takes the leader or the healthy nodes down for a moment,
// which gives a damaged node a chance to lead. A correct node repairs its files or refuses to serve.
import type { GroupLayout, NodeName } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { damageModes } from "../../faults/damage-file.js";
import type { BuiltInFault, Fault } from "../../faults/index.js";
import { majoritySize, tiersOf } from "../../faults/view.js";
import type { Nemesis } from "../nemesis.js";
import { droppableAfter, faultCountToFillRun, pacedFor, waivedForPacedFaults } from "./common.js";

/** The system serves for this long before each fault, so that the files have new data. */
const quietMs = 1_000;
const pacedAfterQuiet = { ...pacedFor(1), quiet_before_ms: quietMs } as const;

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

export const damage = {
  name: "damage",
  description:
    "Corrupts or removes files on a minority of the nodes. It then restarts the other nodes, so that a damaged node can become the leader. See [damaged files](durability.md#damaged-files).",
  timeLimitMs: 120_000,
  drawsThresholds: true,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: { ...waivedForPacedFaults, node_share: "a damaged node may refuse to serve" },
} as const satisfies Nemesis;

/** Draws more faults than the time limit has room for. Throws an Error if the cluster cannot inject them. */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const capability = limits.capabilities["damage-file"];
  if (!capability.able) throw new Error(`--nemesis damage: ${capability.reason}`);

  const groups = limits.groups
    .flatMap((layout) => tiersOf(layout, limits.system.services))
    .filter(({ members }) => members.length >= 3)
    .map((layout): DamagedGroup => ({ ...layout, minority: drawMinority(layout, limits, random) }));
  if (groups.length === 0)
    throw new Error("--nemesis damage harms only a minority of a group, so each group needs three or more nodes");

  const count = faultCountToFillRun("damage", limits, quietMs);
  const variants = random.shuffle(damageVariants);
  const faults: Fault[] = [];
  let damageCount = 0;
  for (let roundIndex = 0; faults.length < count; roundIndex += 1) {
    for (const group of groups) {
      for (const node of [...group.minority, ...group.minority]) {
        faults.push(drawFileDamage(node, itemAt(variants, damageCount % variants.length), limits, random));
        damageCount += 1;
      }
      faults.push(...restartsThatForceElections(group, roundIndex, limits));
    }
  }

  // The first fault is required, because a run without any damage must not pass.
  return droppableAfter(1, faults.slice(0, count));
}

/** Draws the largest minority of a group. At least one of the nodes that get clients is not in it. */
export function drawMinority(
  { members }: GroupLayout,
  { system }: ScheduleLimits,
  random: Random,
): readonly NodeName[] {
  const { servers = members } = system;
  const minoritySize = members.length - majoritySize(members.length);

  const shuffled = random.shuffle(members);
  const sparedServer = shuffled.find((node) => servers.includes(node));
  return shuffled.filter((node) => node !== sparedServer).slice(-minoritySize);
}

/** Draws the fault that stops a node, damages one of its files, and starts it again. */
export function drawFileDamage(
  node: NodeName,
  variant: DamageVariant,
  limits: ScheduleLimits,
  random: Random,
): BuiltInFault {
  // If the system does not say which files hold its data, the files that it was seen to change are taken. The pattern
  // "* *" below selects those: any call on any file.
  const usesObservedFiles = limits.system.dataFiles === undefined && limits.capabilities["crash-points"].able;
  return {
    kind: "damage-file",
    ...pacedAfterQuiet,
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
): readonly BuiltInFault[] {
  if (system.needsSurvivor === true) return [];

  // Some systems tidy up their files a while after a start, and the damage should meet that too. So every third round
  // first leaves them time for it.
  const tidyUpMs = roundIndex % 3 === 1 ? Math.min(8 * electionTimeoutMs, timeLimitMs / 3) : 0;
  const waitBefore = { quiet_before_ms: Math.max(quietMs, tidyUpMs) };
  const timing = { ...pacedAfterQuiet, for_ms: Math.min(2 * electionTimeoutMs, 2_000, timeLimitMs) };

  if (roundIndex % 2 === 0 && system.electsLeaders !== false) {
    const stopLeader = { kind: "terminate", ...timing, target: { by: "leader", group } } as const;
    return [{ ...stopLeader, ...waitBefore }, stopLeader];
  }
  const healthyNodes = members.filter((node) => !minority.includes(node));
  return [{ kind: "kill", ...timing, ...waitBefore, target: { by: "name", nodes: healthyNodes } }];
}
