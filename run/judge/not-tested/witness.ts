// Decides whether a fault has tested something. "The run had a power cut and was valid" does not mean that the system
// survives power cuts, so Minos asks for a witness: a fault, a node, a write and a read such that
//
//   1. the write was acknowledged before the fault hit (unless the workload has no writes),
//   2. the read was answered after the fault was confirmed,
//   3. the node, its links or its disk took part in the work (idle-targets.ts),
//   4. the node met the fault in the way that the entry needs (`whyNoEffect` in the entry's row of entries.ts), and
//   5. if the entry's bugs show as a lost write: the read would have shown the loss of that very write (`loss` there).
//
// An entry is one item of the list of what a run has not tested, such as "missing-fsyncs". Every kind of fault passes
// through these steps. power-cuts.ts goes through them for a power cut, with a timeline.
import type { JsonValue, Operation } from "../../../history/index.js";
import { hasWrites } from "../../../workloads/index.js";
import type { FaultEntry } from "./entries.js";
import { whyIdle } from "./idle-targets.js";
import { testedNothing, type Candidate, type LossRule, type Rejection } from "./rule.js";

/** The operations that make a candidate a witness. */
export interface Proof {
  /** The acknowledged write that the fault could have damaged. Null if the workload has no writes. */
  readonly write: Operation | null;
  /** The read that could have shown the damage. */
  readonly read: Operation;
}

export const isRejection = (finding: Proof | Rejection): finding is Rejection => "why" in finding;

/** Proves that the candidate is a witness of the entry, or says why not. Without an entry, only steps 1 to 3 apply. */
export function findProof(candidate: Candidate, entry?: FaultEntry): Proof | Rejection {
  const { fault, facts } = candidate;
  const { hitNs } = facts.timesOf(fault);

  const write = hasWrites(facts.input.workload) ? facts.operations.lastWrite(hitNs) : null;
  if (write === undefined) return rejectEarlyFault(candidate);

  const read = facts.operations.firstRead(fault.confirmedOn ?? hitNs);
  if (read === undefined) return testedNothing("no read was answered after it");

  const rejection = whyIdle(candidate) ?? entry?.whyNoEffect?.(candidate) ?? null;
  if (rejection !== null) return rejection;

  const loss = entry?.loss;
  return loss === undefined || loss.isAverted?.(candidate) === true ? { write, read } : findLoss(candidate, loss);
}

/**
 * Rejects a fault that came before the first acknowledged write. If its node kept running and a write was acknowledged
 * before the heal, the fault may still have tested something, so the rejection then lacks `testedNothing`. So does that
 * of a fault that was meant to come so early.
 */
function rejectEarlyFault({ fault, node, facts }: Candidate): Rejection {
  const why = "it came before the first acknowledged write";
  const { healNs } = facts.timesOf(fault);
  const hasMetWrites = !facts.hasNodeEvent(node, "exited", fault) && facts.operations.lastWrite(healNs) !== undefined;
  const isMeantToBeEarly = facts.input.history.others.some(
    (event) => event.type === "fault" && event.fault === fault.fault && "before_first" in event.spec,
  );
  return hasMetWrites || isMeantToBeEarly ? { why } : testedNothing(why);
}

/** Finds a write that the fault could have taken from the node, and a read that would have shown that. */
function findLoss(candidate: Candidate, loss: LossRule): Proof | Rejection {
  const { fault, node, facts } = candidate;
  const { system, groups } = facts.input;
  const { hitNs, healNs } = facts.timesOf(fault);

  const isKeptOnlyByTargets =
    loss.ignoresKeysKeptElsewhere === true
      ? facts.operations.keysThatNeedDownNodes(fault.confirmedOn ?? hitNs, healNs)
      : () => true;
  const groupsOfNode = groups.filter(({ members }) => members.some((member) => member === node));
  const holdsAllKeys = groupsOfNode.length === 0 || groupsOfNode.length === groups.length;
  const isInGroupOfNode = (key: JsonValue): boolean =>
    holdsAllKeys || groupsOfNode.some(({ group }) => group === system.groupOfKey(key, groups));

  const proof = facts.operations.findReadThatShowsLoss({
    writtenSinceNs: loss.sinceNs?.(candidate) ?? 0,
    faultBeganNs: fault.requested ?? hitNs,
    healNs,
    canBeLost: (key) => isKeptOnlyByTargets(key) && isInGroupOfNode(key),
  });
  const why = `each value that it could have lost was overwritten first, never read, or also kept outside of ${node}`;
  return proof ?? { why };
}
