// Draws the trials of an election (extensions/applications/election/workload.ts), whose faults each hit one candidate.
//
// Libraries go wrong at very different lengths. One gives up its renewals after a single error, another steps down too
// late after a stall of a little more than its lease. So each trial has two faults of any length, from one request to
// three leases. It ends with a stall that no leader can outlast, because a run without a handover has tested nothing.
//
//   |- any fault -|  a lease runs out  |- any fault -|  a lease runs out  |------ the leader stalls ------|
import { inTurn, single, type Sequence, type Step, type TrialContext } from "../../../nemesis/index.js";

const variants = [
  { kind: "closed-connections", candidate: "leader" },
  { kind: "silent-connections", candidate: "leader" },
  { kind: "lost-answers", candidate: "leader" },
  { kind: "client-pause", candidate: "leader" },
  { kind: "late-requests", candidate: "leader" },
  { kind: "silent-connections", candidate: "follower" },
] as const;

const longestInLeases = 3;
/** A stall of this many leases is long enough for another candidate to take over. */
const handoverInLeases = 2;
/** If a fault has ended the renewals, the overlap begins when the lease has run out. The next fault waits for that. */
const quietInLeases = 1.25;
/** This share of the faults that close a connection hit only one request. */
const shareOfSingleRequests = 0.5;

/** The longest trial fits into this many leases. */
const trialInLeases = Math.ceil(3 * longestInLeases + 2 * quietInLeases);

/**
 * The least time that a run of an election needs by default. No fault may last longer than its
 * run, so in a much shorter run no stall would outlast the lease, and no other family would have its turn.
 */
export const timeForElectionMs = (leaseMs: number): number => Math.ceil(trialInLeases * (leaseMs || 0));

export function faultsOfCandidates({ limits, group, random, turn }: TrialContext): readonly Sequence[] {
  const { leaseMs, timeLimitMs } = limits;
  if (leaseMs === undefined) return [];

  const target = { by: "name", nodes: group.members } as const;
  const lastingFrom = (minLeases: number) => {
    const leases = minLeases + random.unit() * (longestInLeases - minLeases);
    return { for_ms: Math.max(1, Math.min(timeLimitMs, Math.round(leases * leaseMs))) };
  };

  const drawn = [2 * turn, 2 * turn + 1].map((ownTurn): Step => {
    const variant = inTurn(variants, { turn: ownTurn }) ?? variants[0];
    const closesConnection = variant.kind !== "silent-connections" && variant.kind !== "client-pause";
    const hitsOneRequest = closesConnection && random.chance(shareOfSingleRequests);
    return { ...variant, target, ...(hitsOneRequest ? { for_ms: 1 } : lastingFrom(0)) };
  });
  const stall: Step = { kind: "silent-connections", candidate: "leader", target, ...lastingFrom(handoverInLeases) };

  const quiet = { quiet_before_ms: Math.min(timeLimitMs, Math.round(quietInLeases * leaseMs)) };
  return [...drawn, stall].map((step, index) => ({ ...single(step), ...(index > 0 && quiet) }));
}
