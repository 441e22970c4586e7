// Tells a system that has broken from a test that never worked.
//
// "Most operations ended with an error" has two very different explanations. If they did so from the start, the client
// or the system's configuration is wrong. But if they worked at first, and still fail when all faults are over, the
// system is stuck. So this file compares the start of a run with its end, for each function and for each node.
import { plural } from "../../common/index.js";
import type { History, TimeNs } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import { startOfPhase } from "../common/events.js";
import type { PackedRun } from "../common/packed-run.js";
import { seconds } from "../explain/moments.js";

/** Operations have stopped working if they succeed at most this often, relative to how often they did before. */
const maxRelativeSuccess = 0.25;
/** Fewer missing successes than this may be chance. */
const minExpectedSuccesses = 4;
/** Errors for a shorter time than this may be the last moments of a recovery. */
const minDurationNs = 2e9;
/** The same, in a run that does not wait for the system to recover. Its last seconds may hold a slow election. */
const minDurationWithoutWaitNs = 10e9;

/**
 * Whether the run waits for each node to serve at its end: within the recovery bound, or in its final reads. Otherwise a
 * node may rightly refuse for good, as the followers of a simple Raft do.
 */
const expectsEachNodeToServe = ({ history, recoveryBoundMs }: PackedRun): boolean =>
  recoveryBoundMs !== undefined || history.count((index) => history.phase(index) === "final-read") > 0;

/** Names the first function or node that worked in this run, and no longer did at its end. Null if there is none. */
export function whatStoppedWorking(run: PackedRun): string | null {
  const healedNs = startOfPhase(run.history.others, "quiet");
  if (healedNs === null) return null;

  for (const [subject, indices] of operationsBySubject(run)) {
    const description = describeDecline(indices, healedNs, run);
    if (description !== null) return `${subject} worked at first, but ${description}`;
  }
  return null;
}

/** The indices of the operations of each function, and then of those through each node. */
function operationsBySubject(run: PackedRun) {
  const { history, nodes = [], onlyLeaderServes = false } = run;
  // Where only the leader serves, a node rightly stops serving when it is deposed.
  const judgesNodes = expectsEachNodeToServe(run) && !onlyLeaderServes;

  const byFunction = new Map<string, number[]>();
  const byNode = new Map<string, number[]>();
  for (let index = 0; index < history.length; index++) {
    const node = history.node(index);
    // `nodes` lacks the nodes that need not answer, such as one that has found its files damaged.
    if (node !== null && nodes.length > 0 && !nodes.includes(node)) continue;

    byFunction.getOrInsert(history.function(index), []).push(index);
    if (node !== null && judgesNodes) byNode.getOrInsert(node, []).push(index);
  }
  return [...byFunction, ...byNode];
}

function describeDecline(indices: readonly number[], healedNs: TimeNs, run: PackedRun): string | null {
  const { history, faults } = run;
  // A system may take its time to recover, so only the later half of the time since its first success is looked at.
  const recovered = indices.find((index) => history.callNs(index) >= healedNs && history.outcome(index) === "ok");
  const lateNs = recovered === undefined ? healedNs : (history.callNs(recovered) + history.endNs) / 2;
  const late = indices.filter((index) => history.callNs(index) >= lateNs);
  const durationNs = history.completedNs(late.at(-1) ?? 0) - history.callNs(late[0] ?? 0);
  const minNs = expectsEachNodeToServe(run) ? minDurationNs : minDurationWithoutWaitNs;
  if (late.length === 0 || durationNs < minNs) return null;

  // The first fault may come before the first of these operations, so all that precede the late ones are tried too.
  const firstFaultNs = Math.min(...faults.map(({ requested }) => requested ?? Infinity));
  const earlyNs = Math.min(firstFaultNs, (history.callNs(0) + lateNs) / 2);
  const shareUntil = (timeNs: TimeNs): number => {
    const earlier = indices.filter((index) => history.completedNs(index) < timeNs);
    // One failure is added, so that a single success does not count as a function that always works.
    return successesIn(earlier, history) / (earlier.length + 1);
  };
  const expected = late.length * Math.max(shareUntil(earlyNs), shareUntil(lateNs));
  const succeeded = successesIn(late, history);
  // A final read is repeated until it is answered, so even a single one is no chance.
  const hasFinalRead = late.some((index) => history.phase(index) === "final-read");
  const isEnough = expected >= minExpectedSuccesses || (hasFinalRead && expected > 0);
  if (!isEnough || succeeded > maxRelativeSuccess * expected) return null;

  const errors = withCommonestError(late.flatMap((index) => history.at(index) ?? []));
  return `${succeeded} of ${plural(late.length, "operation")} succeeded from ${seconds(lateNs)} on, when no fault was active${errors}`;
}

const successesIn = (indices: readonly number[], history: History): number =>
  indices.filter((index) => history.outcome(index) === "ok").length;
