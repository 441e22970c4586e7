// The background in which one node is slow, whichever node the trial's faults hit.
//
// On a fast machine, each node has stored and applied all that it got by the time that a fault comes. A node with a slow
// disk, slow links or a slow processor has queues that are not empty then. Some bugs need that on a node that no other
// fault touches, such as a follower that loses its leader while it has not yet logged the last proposals.
import type { Fault } from "../../faults/index.js";
import { logUniform } from "../distributions.js";
import { pacedFor } from "../paced/common.js";
import { newSequence, type TrialContext } from "./family.js";
import { drawAllowed, named } from "./interruptions.js";

/** The node is slow for this long before the other faults begin, so that its queues fill. */
const leadMs = 400;

export function addSlowNode(faults: readonly Fault[], context: TrialContext): readonly Fault[] {
  // A system may drop a slow node from its group. Together with the trial's own target, that could cost the majority.
  if (context.limits.system.needsSurvivor === true) return faults;

  const sequence = newSequence(context);
  const { random, roles, limits } = sequence;
  const target = named(random.pick(context.group.members));
  // The node must stay in its group, so each delay is well below an election timeout.
  const drawDelayMs = (minMs: number): number =>
    Math.ceil(logUniform(random, minMs, Math.max(minMs, Math.min(300, limits.electionTimeoutMs / 5))));

  const slowness = drawAllowed(sequence, [
    [{ kind: "slow-call", target, latency_ms: drawDelayMs(20) }, 4],
    [{ kind: "cpu-quota", target, cores: random.pick([0.05, 0.1]) }, 1],
    ...(roles.length > 1
      ? [[{ kind: "latency", target, latency_ms: drawDelayMs(60), jitter_ms: 10 }, 2] as const]
      : []),
  ]);
  if (slowness === null) return faults;
  return [...faults, { ...slowness, ...pacedFor(leadMs), background: true }];
}
