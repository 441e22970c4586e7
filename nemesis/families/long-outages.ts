// The two families whose outages last until something runs out that an ordinary outage never exhausts.
//
// Most faults end as soon as a new leader serves, because that makes trials cheap. But a system also has windows of
// some hundred messages, and timers of several seconds after which it repeats or abandons its own requests. The code
// behind those runs only if a node stands still for much longer, without closing its connections.
import type { Sequence, Step } from "../trial.js";
import { hasMinority, newSequence, type TrialContext } from "./common/family.js";
import { cutStep } from "./common/sequence-builder.js";

/** The range of such an outage. It does not depend on the system's elections, because those timers do not either. */
const outageMs = { min: 9_000, max: 12_000 };

const drawOutageMs = ({ limits, random }: TrialContext): number =>
  Math.min(limits.timeLimitMs, random.integer(outageMs.min, outageMs.max));

/** A system that needs survivors may expel a node that is away for so long. */
const sequenceOf = (step: Step, context: TrialContext): readonly Sequence[] =>
  hasMinority(context) && context.limits.system.needsSurvivor !== true ? [{ exact: true, steps: [step] }] : [];

/**
 * Pauses a follower, or holds back only its answers, until its leader's queue for it is full and the leader's log has
 * moved on beyond that queue.
 */
export function backlogOfFollower(context: TrialContext): readonly Sequence[] {
  const sequence = newSequence(context);
  const [leader = "", follower = ""] = sequence.roles;
  const silence = context.random.chance(0.3)
    ? sequence.outageStep("pause", follower)
    : cutStep([`${follower}>${leader}`], "stall");

  const end = { until: "writes", write_count: context.random.integer(800, 1_600) } as const;
  return sequenceOf({ ...silence, for_ms: drawOutageMs(context), ...end }, context);
}

/** Lets the leader's disk hang. Its other threads go on, so their requests time out and are repeated. */
export function longStallOfLeader(context: TrialContext): readonly Sequence[] {
  const target = { by: "leader", group: context.group.group } as const;
  return sequenceOf({ kind: "slow-call", target, point: "sync *", for_ms: drawOutageMs(context) }, context);
}
