// Turns the list of what a run has not tested into advice: the option or the field that would test an entry.
//
// The whole list is long, and much of it is of no use to the reader: a single node has no partitions, and no fault of
// Minos can show some bugs at all. So an entry gets advice only if it applies to this system on this backend, and if
// following the advice takes it off the list. The terminal shows the first three entries that have advice:
//
//   not tested   missing fsyncs: --nemesis power-cut
//                partitions: --nemesis partition
//                disk errors: --nemesis deep --time-limit 180s
import { allowsStaleReads, type NotTested } from "../../../checker/index.js";
import type { Capabilities, CapabilityName, GroupLayout, System } from "../../../cluster/index.js";
import { faultsOf, ampleTimeLimitMs, faults, toleratedKinds } from "../../../nemesis/index.js";
import type { Plan } from "../../prepare/plan.js";
import { entriesOfExtensions, entriesOfFaults } from "./entries.js";
import { serviceOf } from "./run-facts.js";
import { fromExtensions, withAddedRows } from "../../../common/index.js";

/** What decides which advice fits a run. */
export interface Situation {
  readonly system: System;
  readonly plan: Pick<Plan, "nemesis" | "time_limit_ms" | "operation_timeout_ms" | "consistency">;
  readonly groups: readonly GroupLayout[];
  readonly capabilities: Capabilities;
  /** Set if the nodes are programs that Minos sees only from outside, and that need not survive a restart. */
  readonly isOpaque: boolean;
}

/** The facts that the rows below ask for. */
interface Facts extends Situation {
  readonly entry: NotTested;
  /** The most nodes of one group that run the same program. */
  readonly replicas: number;
  /** Whether the run's workload would notice a lost write. */
  readonly noticesLoss: boolean;
  /** Whether the system may have a leader, although no status has named one. */
  readonly lacksLeader: boolean;
  can(...names: readonly CapabilityName[]): boolean;
}

/** How to test an entry: with the value of `--nemesis`, or with some other change. */
type Remedy = { readonly nemesis: string; readonly note?: string | undefined } | { readonly change: string };

/** The remedy of an entry, or null if there is none for this run. */
export type RemedyOf = (facts: Facts) => Remedy | null;

export const nemesisIf = (applies: boolean, nemesis: string): Remedy | null => (applies ? { nemesis } : null);

/** The remedy of an entry that brings its advice along. */
const ownAdvice = ({ entry }: Facts): Remedy | null => (entry.advice === undefined ? null : { change: entry.advice });

const mayCutPower = ({ system, can }: Facts): boolean =>
  can("power-cut") && system.claimsDurability !== false && system.needsSurvivor !== true;

const hasCrashPoints = ({ system, replicas, can }: Facts): boolean =>
  can("crash-points") && (system.needsSurvivor !== true || replicas >= 3);

const hasLeaderToReplace = ({ replicas, can }: Facts): boolean => replicas >= 3 && can("replace-leader");

const durabilityNote =
  "the preset deep and hunts cut the power only if you set `x-minos.claims_durability: true`, or `claimsDurability` in a module";

/**
 * For each entry that can have advice, its remedy, or null if it does not apply. The most valuable entry comes first:
 * what casts doubt on the whole run, and then the faults under which most published bugs have shown.
 */
const standardRemedies: Readonly<Record<string, RemedyOf>> = {
  "bypassed-relays": () => ({ change: "let the client dial only the addresses that it is given" }),
  // A client command opens its connections by itself, so Minos cannot know where they lead.
  "clients-reach-nodes": ({ system, plan }) =>
    nemesisIf(system.clientCommand !== undefined && faultsOf(plan.nemesis).length > 0, "kill"),
  "untried-families": ownAdvice,
  "checks-between-trials": ownAdvice,
  "lost-writes"({ system, plan }) {
    const hasRegisters = system.functions.includes("get") && system.functions.includes("put");
    return hasRegisters && !allowsStaleReads(plan.consistency) ? { change: "--workload read-write" } : null;
  },
  "missing-fsyncs"(facts) {
    if (!facts.noticesLoss || !mayCutPower(facts)) return null;
    return { nemesis: "power-cut", note: facts.system.claimsDurability === undefined ? durabilityNote : undefined };
  },
  partitions: ({ can }) => nemesisIf(can("cut-reset", "cut-drop", "cut-stall"), "partition"),
  "recovery-from-disk"(facts) {
    if (!facts.noticesLoss || facts.system.needsSurvivor === true) return null;
    // Most replicas must stop together, and `--nemesis kill` spares a majority.
    if (facts.replicas === 1) return nemesisIf(facts.can("kill"), "kill");
    return nemesisIf(mayCutPower(facts), "power-cut") ?? nemesisIf(hasCrashPoints(facts), "deep");
  },
  "paused-leaders": (facts) => nemesisIf(hasLeaderToReplace(facts) && facts.can("pause"), "pause"),
  // If no status names a leader, no fault can show an election.
  elections: (facts) => nemesisIf(hasLeaderToReplace(facts) && !facts.lacksLeader, "kill"),
  "failed-writes": (facts) => nemesisIf(facts.noticesLoss && hasCrashPoints(facts), "deep"),
  "crash-points": (facts) => nemesisIf(facts.noticesLoss && hasCrashPoints(facts), "deep"),
  "failed-syncs": (facts) =>
    nemesisIf(
      facts.noticesLoss && hasCrashPoints(facts) && mayCutPower(facts) && facts.system.claimsDurability === true,
      "deep",
    ),
  // The family fails the reads of one node, and replicas would hide what that node loses.
  "failed-reads": (facts) => nemesisIf(facts.noticesLoss && hasCrashPoints(facts) && facts.replicas === 1, "deep"),
  "broken-connections": ({ can }) => nemesisIf(can("break-connections"), "connections"),
  "membership-changes": ({ replicas, can }) => nemesisIf(replicas >= 3 && can("change-members"), "members"),
  "clock-skew"({ system, can }) {
    const kinds = toleratedKinds(system.clockTolerance ?? { offsetMs: Infinity });
    const needsRate = (system.clockTolerance?.drift ?? 0) > 0;
    return nemesisIf(kinds.length > 0 && can("clock") && (!needsRate || can("clock-rate")), "clocks");
  },
  "damaged-disks": ({ noticesLoss, replicas, can }) =>
    nemesisIf(noticesLoss && replicas >= 3 && can("damage-file"), "damage"),
  "full-disks": ({ noticesLoss, can }) => nemesisIf(noticesLoss && can("disk-full"), "disk-full"),
  "thread-races": ownAdvice,
};

/** The remedies of the base, with those of the extensions at their places among them. */
const remedies = fromExtensions((): ReadonlyMap<string, RemedyOf> => {
  const added = [...entriesOfExtensions()].flatMap(([name, { remedy, comesBefore }]) =>
    remedy === undefined ? [] : [{ name, value: remedy, comesBefore }],
  );
  return withAddedRows("entries of what was not tested", Object.entries(standardRemedies), added);
});

/** Adds advice to the entries that can have it, and puts those first, the most valuable one at the top. */
export function withAdvice(entries: readonly NotTested[], situation: Situation): readonly NotTested[] {
  const { system, groups, capabilities } = situation;
  const services = groups.flatMap(({ members }) => [
    ...Map.groupBy(members, (node) => serviceOf(system, node)).values(),
  ]);
  const common = {
    ...situation,
    replicas: Math.max(1, ...services.map((nodes) => nodes.length)),
    noticesLoss: !entries.some(({ id }) => id === "lost-writes"),
    lacksLeader: entries.some(({ id, isUnknown }) => id === "elections" && isUnknown === true),
    can: (...names: readonly CapabilityName[]) => names.every((name) => capabilities[name].able),
  };

  const advised = entries.map((entry) => ({ ...entry, advice: adviceFor({ ...common, entry }) }));
  const idsByValue = [...remedies().keys()];
  const rankOf = ({ id, advice }: NotTested): number =>
    advice === undefined ? idsByValue.length : idsByValue.indexOf(id);
  return advised.toSorted((first, second) => rankOf(first) - rankOf(second));
}

function adviceFor(facts: Facts): string | undefined {
  const { entry, plan, system, isOpaque } = facts;
  if (entry.isPartlyTested === true || (isOpaque && entry.id !== "partitions")) return undefined;

  const remedy = remedies().get(entry.id)?.(facts) ?? null;
  if (remedy === null) return undefined;
  // The search for a witness has found an obstacle that no option removes.
  if (entry.advice !== undefined) return entry.advice;
  if ("change" in remedy) return remedy.change;

  const timeouts = {
    operationTimeoutMs: plan.operation_timeout_ms,
    electionTimeoutMs: system.timing.electionTimeoutMs,
  };
  const neededMs = faults(remedy.nemesis).timeLimitMs ?? ampleTimeLimitMs(timeouts);
  // The faults of such a program shrink to fit any time limit.
  const isLongEnough = isOpaque || plan.time_limit_ms >= neededMs;
  if (isLongEnough && plan.nemesis.name === remedy.nemesis) {
    return entriesOfFaults().has(entry.id)
      ? "no fault of this run could show such a bug; the report says why"
      : undefined;
  }

  const timeLimit = isLongEnough ? "" : ` --time-limit ${Math.ceil(neededMs / 10_000) * 10}s`;
  const note = remedy.note === undefined ? "" : ` (${remedy.note})`;
  const field = wouldWaitForLeader(remedy.nemesis, facts) ? `, with ${remedyForNoLeader(system)}` : "";
  return `--nemesis ${remedy.nemesis}${timeLimit}${field}${note}`;
}

/** A compose file has no module in which to set `electsLeaders`. Its client's function `status` implies a leader. */
const remedyForNoLeader = ({ clientCommand }: System): string =>
  clientCommand === undefined
    ? "`electsLeaders: false` or a `leader` in the status"
    : "a `leader` in the status, or without `status` among the client's functions";

/** Most faults aim at a leader or a follower, and are skipped if no status says which node that is. */
function wouldWaitForLeader(nemesis: string, { lacksLeader, isOpaque, groups }: Facts): boolean {
  if (!lacksLeader || isOpaque || nemesis === "connections") return false;

  const hasOnlySingleNodes = groups.every(({ members }) => members.length === 1);
  const namesSingleNode = nemesis === "deep" || nemesis === "power-cut";
  return !(hasOnlySingleNodes && namesSingleNode);
}
