// The families of faults (docs/hunt.md#families-of-faults). Each trial of a run belongs to one of them. `family.ts` says
// what a row has, and `draw.ts` how the families take turns.
import { connectionFaults } from "../../faults/client-control.js";
import { toleratedKinds } from "../../faults/clocks.js";
import type { Fault } from "../../faults/index.js";
import { calledAmong, connectionFault, serviceConnectionFault } from "../paced/connections.js";
import type { SequenceBuilder } from "../paced/sequence-builder.js";
import {
  churn,
  isolatedLeader,
  memberChangeDuringOutage,
  staleLeader,
  stalledLeader,
  wrongClock,
} from "../paced/sequences.js";
import { faultsOfCandidates } from "./candidates.js";
import {
  crashDuringAdminAction,
  crashDuringRecovery,
  crashesUnderWatchers,
  crashWhileServing,
  leaderOutage,
} from "./crashes.js";
import { hasMinority, inTurn, newSequence, type Family, type TrialContext } from "./family.js";
import {
  faultOfClients,
  faultOfLinks,
  faultOfProcesses,
  faultOfUser,
  fullOrSlowDisk,
  lastingDamage,
  orderlyStop,
  partitionOfAnyShape,
  powerCut,
  resizedGroup,
} from "./kinds.js";
import { lastingChange } from "./lasting-changes.js";
import { quietElections, slowReaders } from "./load.js";
import { troubleOfOutsideService } from "./outside-service.js";
import { restartOfAll, writesAfterDiskError } from "./restarts.js";
import { slowFollower } from "./slow-node.js";
import {
  duringCatchUp,
  duringElection,
  duringShutdown,
  duringSnapshotTransfer,
  duringStart,
  successiveLeaders,
} from "./transitions.js";

/** Draws a sequence that takes nodes out of their group. Two members serve only together, so they get none. */
const outagesOf =
  (drawSteps: (sequence: SequenceBuilder) => readonly Fault[]): Family["draw"] =>
  (context) =>
    hasMinority(context) ? drawSteps(newSequence(context)) : [];

/** Mostly a member leaves while another one is out. Now and then the group shrinks to one member, or gets a spare. */
function changeOfMembers(context: TrialContext): readonly Fault[] {
  if (!context.limits.capabilities["change-members"].able) return [];

  const variant = inTurn(["during-outage", "member-shrink", "during-outage", "member-add"] as const, context);
  // The members leave and join one by one, so for a larger group that trial alone would take most of a run.
  const shrinks = variant === "member-shrink" && context.group.members.length <= 3;
  if (shrinks) return resizedGroup(context, "member-shrink");
  if (variant === "member-add") return resizedGroup(context, variant);
  return outagesOf(memberChangeDuringOutage)(context);
}

function brokenConnections(context: TrialContext): readonly Fault[] {
  const kind = inTurn(connectionFaults, context);
  return kind === undefined ? [] : [connectionFault(kind, context.group.members, 500)];
}

/** The four faults take turns, and in every third round the silence is long. */
function brokenServiceConnections(context: TrialContext): readonly Fault[] {
  const kind = inTurn(connectionFaults, context);
  const called = calledAmong(context.group.members, context.limits);
  if (kind === undefined || called.length === 0) return [];

  const round = Math.floor(context.turn / connectionFaults.length);
  return [serviceConnectionFault(kind, called, round % 3 === 0)];
}

/** Each fault of clocks that the system tolerates comes twice: while the leader is cut off, and alone. */
function wrongClocks(context: TrialContext): readonly Fault[] {
  const { system, capabilities } = context.limits;
  const kind = inTurn(toleratedKinds(system.clockTolerance), { turn: Math.floor(context.turn / 2) });
  if (kind === undefined || !capabilities.clock.able) return [];

  const steps = wrongClock(newSequence(context), kind, context.turn % 2 === 0);
  return steps.some((step) => step.kind === kind) ? steps : [];
}

export const families: readonly Family[] = [
  { name: "absence", weight: 16, drawsPerTrial: 12, draw: outagesOf(staleLeader) },
  { name: "churn", weight: 8, overlapsOutages: true, draw: outagesOf(churn) },
  { name: "isolated-leaders", weight: 10, drawsPerTrial: 4, draw: outagesOf(isolatedLeader) },
  { name: "stalled-leaders", weight: 6, drawsPerTrial: 4, draw: outagesOf(stalledLeader) },
  { name: "crash-points", weight: 2, drawsPerTrial: 2, draw: crashWhileServing },
  { name: "recovery", weight: 2, draw: crashDuringRecovery },
  { name: "restarts", weight: 3, draw: restartOfAll },
  { name: "disk-errors", weight: 1, draw: writesAfterDiskError },
  { name: "admin-actions", weight: 2, draw: crashDuringAdminAction },
  { name: "compactions", weight: 4, draw: crashesUnderWatchers },
  { name: "failovers", weight: 1, draw: leaderOutage },
  { name: "slow-readers", weight: 3, draw: slowReaders },
  { name: "slow-followers", weight: 3, draw: slowFollower },
  { name: "quiet-elections", weight: 1.5, draw: quietElections },
  { name: "member-changes", weight: 0.75, draw: changeOfMembers },
  { name: "lasting-changes", weight: 0.7, draw: lastingChange },
  { name: "elections", weight: 2, draw: duringElection },
  { name: "catch-ups", weight: 4, draw: duringCatchUp },
  { name: "snapshot-transfers", weight: 8, draw: duringSnapshotTransfer },
  { name: "starts", weight: 2, draw: duringStart },
  { name: "shutdowns", weight: 2, draw: duringShutdown },
  { name: "successive-leaders", weight: 3, overlapsOutages: true, draw: successiveLeaders },
  { name: "orderly-stops", weight: 2.5, drawsPerTrial: 2, draw: orderlyStop },
  { name: "processes", weight: 1, drawsPerTrial: 2, draw: faultOfProcesses },
  { name: "partitions", weight: 1.5, draw: partitionOfAnyShape },
  { name: "links", weight: 1.5, drawsPerTrial: 2, draw: faultOfLinks },
  { name: "power-cuts", weight: 1.5, slowsRun: true, draw: powerCut },
  { name: "disk-limits", weight: 1, slowsRun: true, draw: fullOrSlowDisk },
  { name: "clients", weight: 0.3, draw: faultOfClients },
  { name: "connections", weight: 1, slowsRun: true, drawsPerTrial: 2, draw: brokenConnections },
  { name: "service-connections", weight: 30, drawsPerTrial: 4, draw: brokenServiceConnections },
  { name: "candidates", weight: 40, opensEachRun: true, draw: faultsOfCandidates },
  { name: "clocks", weight: 1, slowsRun: true, draw: wrongClocks },
  { name: "outside-service", weight: 16, drawsPerTrial: 3, opensEachRun: true, draw: troubleOfOutsideService },
  { name: "own-faults", weight: 3, draw: faultOfUser },
  { name: "damage", weight: 1, slowsRun: true, endsRun: true, draw: lastingDamage },
];

export const familyNames: readonly string[] = families.map(({ name }) => name);
