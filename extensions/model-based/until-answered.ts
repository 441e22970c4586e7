// Between the faults, the lack of an answer counts too. So an operation is repeated through one node after the other, until
// it is answered or the recovery bound has passed.
import type { NodeName } from "../../cluster/index.js";
import { brokenContractIn, lackedProcess } from "../../history/index.js";
import { awaitProgress, condition } from "../../run/index.js";
import type { CalmPeriod } from "./calm-period.js";
import { drawProbe } from "./draws.js";
import type { JournalEntry, ObjectProblem } from "./events.js";
import type { ObjectRequest, Problem } from "./model.js";
import { operationOf } from "./step.js";
import { isAnswered, type TrackedObject } from "./tracked-object.js";

/** How long Minos waits for something that the system has not promised. */
export const patienceMs = 3_000;
/** Each try may go to the next node, so longer pauses could keep a call from reaching the leader within a short bound. */
export const pausesMs = { first: 50, longest: 500 };

export function problemOfSilence({ function: name, input, node, seen }: JournalEntry): Problem {
  return { kind: "unanswered operation", function: name, input, node, seen, expected: [] };
}

/** Returns the answer, or null if the object or the period is over. The first try goes to `firstNode`. */
export async function untilAnswered(
  object: TrackedObject,
  request: ObjectRequest,
  firstNode: NodeName,
  { nodes, eachNodeServes, boundMs, clock, signal }: CalmPeriod,
): Promise<JournalEntry | null> {
  const beganMs = clock.nowMs();
  const isWrite = operationOf(object.site.model, request).kind === "write";
  let node = firstNode;
  let latest = null as JournalEntry | null;

  const tryOnce = async (): Promise<JournalEntry> => {
    // Each unanswered write adds possible states, so it is repeated only while the object answers reads.
    const probe = isWrite && latest !== null ? drawProbe(object) : null;
    const probed = probe === null ? null : await object.perform(probe, node);
    if (probed !== null && (!isAnswered(probed) || object.isOver)) return probed;

    return object.perform(request, node);
  };

  const isDone = async (): Promise<boolean> => {
    latest = await tryOnce();
    if (isAnswered(latest)) return true;

    // One error may only mean an old connection or an election, so a node that should serve gets some time.
    const isOverdue = clock.nowMs() - beganMs >= patienceMs;
    if (isOverdue || !eachNodeServes) node = nodes[(nodes.indexOf(node) + 1) % nodes.length] ?? node;

    // An object that the system may have lost is not worth the whole bound.
    return isOverdue && object.isExcused(problemOfSilence(latest));
  };

  const outcome = await awaitProgress(condition(isDone, { boundMs: boundMs ?? patienceMs, pausesMs }), clock, signal);
  if (outcome === "aborted" || latest === null || object.isOver) return null;
  if (outcome === "done") return latest;

  if (boundMs === null) object.giveUp("there was no answer at a time when the system did not have to give one");
  else await reportSilence(object, latest);
  return null;
}

/**
 * Repeats a read that another node has answered, because each node owes its own answer within the bound. Returns the answer, or
 * null if there is none.
 */
export async function untilNodeAnswers(
  object: TrackedObject,
  read: ObjectRequest,
  node: NodeName,
  { boundMs, mustStillServe, clock, signal }: CalmPeriod,
): Promise<JournalEntry | null> {
  if (boundMs === null) return null;
  let latest = null as JournalEntry | null;

  const isDone = async (): Promise<boolean> => {
    latest = await object.perform(read, node);
    return isAnswered(latest) || !mustStillServe(node);
  };

  const outcome = await awaitProgress(condition(isDone, { boundMs, pausesMs }), clock, signal);
  if (outcome === "aborted" || latest === null || object.isOver) return null;
  if (outcome !== "done") await reportSilence(object, latest, { is_of_one_node: true });
  return isAnswered(latest) ? latest : null;
}

/** Throws if the client may be to blame. A function that has never been answered may not work at all. */
async function reportSilence(
  object: TrackedObject,
  latest: JournalEntry,
  scope: Pick<ObjectProblem, "is_of_one_node"> = {},
): Promise<void> {
  const error = typeof latest.seen === "string" ? latest.seen : "";
  const isOfClient = brokenContractIn(error) !== null || lackedProcess(error);
  if (isOfClient || !object.site.tally.answered.has(latest.function))
    throw new Error(`the client could not perform ${latest.function}: ${error}`);

  await object.report({ ...problemOfSilence(latest), ...scope });
}
