// The table of all families of faults. `--nemesis` takes each by its name, and hunts and the preset `explore` go
// through them all. `common/family.ts` says what a row has, and `../draw/draw.ts` how the families take turns.
import { hasAppointedLeader, type ScheduleLimits } from "../check-schedule.js";
import { wrongClocks } from "./clocks.js";
import type { DrawSequences, Family } from "./common/family.js";
import { brokenConnections } from "./connections.js";
import {
  compactionsUnderWatchers,
  crashAtPointOfRecovery,
  crashDuringAdminAction,
  crashLoop,
  crashWhileServing,
  forcedSnapshot,
  leaderOutage,
} from "./crashes.js";
import { damagedFiles, lastingDamage } from "./damage.js";
import { failedChange, failedRead } from "./disk-errors.js";
import { earlyRestart } from "./early-restarts.js";
import { flappingNodes } from "./flapping.js";
import { lastingChange } from "./lasting-changes.js";
import { leaderChanges } from "./leader-changes.js";
import { backgroundOfSlowReaders, quietElections, slowReaders } from "./load.js";
import { backlogOfFollower, longStallOfLeader } from "./long-outages.js";
import { lostMessages } from "./lost-messages.js";
import { changeOfMembers } from "./members.js";
import { churn, isolatedLeader, staleLeader, stalledLeader, withMinority } from "./outages.js";
import { overtakenMessages } from "./overtaken-messages.js";
import { restartOfAll } from "./restarts.js";
import {
  faultOfClients,
  faultOfLinks,
  faultOfProcesses,
  faultOfUser,
  fullOrSlowDisk,
  orderlyStop,
  partitionOfAnyShape,
  powerCut,
} from "./single-faults.js";
import { slowFollower } from "./slow-node.js";
import {
  duringCatchUp,
  duringElection,
  duringShutdown,
  duringSnapshotTransfer,
  duringStart,
  successiveLeaders,
} from "./transitions.js";
import { fromExtensions, withAddedRows } from "../../common/index.js";
import type { NemesisExtension } from "../extension.js";

/** A platform lets no file call of a node fail. A family of such errors would be left with the outages that prepare them. */
const unlessOnPlatform =
  (draw: DrawSequences): DrawSequences =>
  (context) =>
    context.limits.hasPlatform === true ? [] : draw(context);

const standardFamilies: readonly Family[] = [
  { name: "stale-leaders", weight: 16, awaitsElections: true, drawsPerTrial: 3, draw: withMinority(staleLeader) },
  { name: "churn", weight: 8, awaitsElections: true, favouriteOf: ["large-group"], draw: withMinority(churn) },
  { name: "isolated-leaders", weight: 10, awaitsElections: true, drawsPerTrial: 2, draw: withMinority(isolatedLeader) },
  {
    name: "stalled-leaders",
    weight: 6,
    awaitsElections: true,
    interceptsFiles: true,
    drawsPerTrial: 2,
    draw: stalledLeader,
  },
  {
    name: "crash-points",
    weight: 10,
    favouriteOf: ["single-node", "application"],
    interceptsFiles: true,
    drawsPerTrial: 4,
    draw: crashWhileServing,
  },
  { name: "recovery", weight: 8, interceptsFiles: true, drawsPerTrial: 2, draw: crashAtPointOfRecovery },
  { name: "crash-loops", weight: 4, draw: crashLoop },
  { name: "restarts", weight: 3, draw: restartOfAll },
  {
    name: "disk-errors",
    weight: 3,
    favouriteOf: ["single-node"],
    interceptsFiles: true,
    draw: unlessOnPlatform(failedChange),
  },
  {
    name: "failed-reads",
    weight: 3,
    favouriteOf: ["single-node"],
    interceptsFiles: true,
    draw: unlessOnPlatform(failedRead),
  },
  { name: "admin-actions", weight: 12, interceptsFiles: true, drawsPerTrial: 2, draw: crashDuringAdminAction },
  { name: "compactions", weight: 10, draw: compactionsUnderWatchers },
  { name: "forced-snapshots", weight: 5, draw: forcedSnapshot },
  { name: "failovers", weight: 1, isAbout: "leader", favouriteOf: ["leader-lease"], draw: leaderOutage },
  {
    name: "slow-readers",
    weight: 4,
    needsSteadyLoad: true,
    draw: slowReaders,
    drawBackground: backgroundOfSlowReaders,
  },
  {
    name: "slow-followers",
    weight: 3,
    isAbout: "leader",
    interceptsFiles: true,
    needsSteadyLoad: true,
    draw: slowFollower,
  },
  { name: "quiet-elections", weight: 1.5, awaitsElections: true, draw: quietElections },
  { name: "member-changes", weight: 0.75, draw: changeOfMembers },
  { name: "lasting-changes", weight: 0.7, draw: lastingChange },
  { name: "interrupted-elections", weight: 2, awaitsElections: true, draw: duringElection },
  { name: "catch-ups", weight: 4, isAbout: "replicas", draw: duringCatchUp },
  { name: "snapshot-transfers", weight: 6, draw: duringSnapshotTransfer },
  { name: "starts", weight: 2, draw: duringStart },
  { name: "shutdowns", weight: 2, draw: duringShutdown },
  {
    name: "successive-leaders",
    weight: 3,
    awaitsElections: true,
    favouriteOf: ["leader-lease"],
    draw: successiveLeaders,
  },
  { name: "leader-changes", weight: 1, awaitsElections: true, draw: leaderChanges },
  { name: "lost-messages", weight: 0.5, draw: lostMessages },
  { name: "overtaken-messages", weight: 4, awaitsElections: true, drawsPerTrial: 2, draw: overtakenMessages },
  { name: "backlogs", weight: 1, needsSteadyLoad: true, draw: backlogOfFollower },
  { name: "long-stalls", weight: 1, interceptsFiles: true, draw: longStallOfLeader },
  { name: "flapping", weight: 0.5, draw: flappingNodes },
  { name: "orderly-stops", weight: 2.5, drawsPerTrial: 2, draw: orderlyStop },
  { name: "processes", weight: 1, drawsPerTrial: 2, draw: faultOfProcesses },
  { name: "partition-shapes", weight: 1.5, draw: partitionOfAnyShape },
  { name: "link-faults", weight: 1.5, needsSteadyLoad: true, drawsPerTrial: 2, draw: faultOfLinks },
  { name: "power-cuts", weight: 1.5, slowsRun: true, draw: powerCut },
  { name: "disk-limits", weight: 1, needsSteadyLoad: true, slowsRun: true, draw: fullOrSlowDisk },
  { name: "clients", weight: 0.3, needsSteadyLoad: true, draw: faultOfClients },
  {
    name: "broken-connections",
    weight: 1,
    favouriteOf: ["client-library"],
    needsSteadyLoad: true,
    slowsRun: true,
    drawsPerTrial: 2,
    draw: brokenConnections,
  },
  { name: "wrong-clocks", weight: 1, slowsRun: true, draw: wrongClocks },
  { name: "own-faults", weight: 3, needsSteadyLoad: true, draw: faultOfUser },
  { name: "early-restarts", weight: 1, beginsRun: true, needsSteadyLoad: true, draw: earlyRestart },
  { name: "damaged-files", weight: 8, endsRun: true, draw: damagedFiles },
  { name: "lasting-damage", weight: 1, slowsRun: true, endsRun: true, draw: lastingDamage },
];

/** The families of the base and of the extensions. Seeds depend on their order. */
export const allFamilies = fromExtensions((extensions: readonly NemesisExtension[]): readonly Family[] => {
  const families = extensions.flatMap((extension) => extension.families ?? []);
  const added = families.map((family) => ({ name: family.name, value: family, comesBefore: family.comesBefore }));
  const standard = standardFamilies.map((family) => [family.name, family] as const);
  return [...withAddedRows("families", standard, added).values()];
});

/** Whether hunts and the preset `explore` draw a family unasked, as far as the test can take it. */
export function isExplored(family: Family, limits: ScheduleLimits): boolean {
  if (family.fillsRun === true) return family.precedesSearch === true;
  if (family.needsPlatform === true) return limits.hasPlatform === true;
  return family.awaitsElections !== true || !hasAppointedLeader(limits);
}

export const familyNames = (): readonly string[] => allFamilies().map(({ name }) => name);
