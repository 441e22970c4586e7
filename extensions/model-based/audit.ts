// An audit compares an object with its model after a trial, in every way of reading and on every replica:
//
//   1. writes          those that the model asks for, such as a marker by which a replica shows that it has caught up
//   2. replica reads   wait until the replicas agree. No deposed leader is left then, and the pending writes are settled
//   3. reads           go through each node, and rule out all states but the true one
//   4. replica reads   judge the replicas that have not yet been seen in exactly that state
//
// A replica may lag, so its answers never rule a state out. They are judged last, because damage that the leader shows
// too is a wrong answer, and not a divergence.
import type { NodeName } from "../../cluster/index.js";
import { canonical } from "../../history/index.js";
import { awaitProgress, type Debt } from "../../run/index.js";
import type { CalmPeriod } from "./calm-period.js";
import { auditRequests, operationsOfKind } from "./draws.js";
import type { JournalEntry } from "./events.js";
import type { ObjectRequest, Problem } from "./model.js";
import { calling, operationOf } from "./step.js";
import { countIn } from "./tally.js";
import { answerOf, type TrackedObject } from "./tracked-object.js";
import { patienceMs, pausesMs, problemOfSilence, untilAnswered, untilNodeAnswers } from "./until-answered.js";

/** What has kept an audit from being complete. */
export interface Gap {
  /** A clause that can follow "because". */
  readonly because: string;
  /** Present if a replica has not given its right answer. */
  readonly ofReplica?: Problem;
  /** Set if an answer has come, and the model has not relied on it. */
  readonly isUnreliable?: true;
}

/**
 * Returns null if the audit is complete. An incomplete one is repeated, because a system may serve long before its deposed
 * leader has become a replica again. A replica that the system may have lost is not worth that wait.
 */
export async function audit(object: TrackedObject, period: CalmPeriod): Promise<Gap | null> {
  const { clock, repeatAuditsForMs, signal } = period;
  let gap = await auditOnce(object, period);

  const endMs = clock.nowMs() + repeatAuditsForMs;
  while (gap !== null && !object.isOver && clock.nowMs() < endMs) {
    if (gap.ofReplica !== undefined && object.isExcused(gap.ofReplica)) break;

    await clock.delay(pausesMs.longest, signal);
    if (signal.aborted) break;

    gap = await auditOnce(object, period);
  }
  return gap;
}

async function auditOnce(object: TrackedObject, period: CalmPeriod): Promise<Gap | null> {
  const whyEnded = (): Gap | null => {
    if (object.whyOver !== null) return { because: `an object was given up (${object.whyOver})` };
    return period.signal.aborted ? { because: "the time for it was too short" } : null;
  };
  const { lateWriteCount } = object;

  if (!object.isOver) await sendWrites(object, period);
  if (whyEnded() !== null) return whyEnded();

  const behind = await untilReplicasAgree(object, period);
  if (whyEnded() !== null) return whyEnded();

  object.settle();
  const wasStateKnown = object.possible.states.length === 1;
  const gapOfReads = await sendReads(object, period);
  if (whyEnded() !== null) return whyEnded();

  const nodes = wasStateKnown ? behind.map(({ name }) => name) : period.nodes;
  const gapOfReplicas = await judgeReplicas(object, period, nodes);

  // The nodes that have answered before a late write was seen must show that write too.
  if (object.lateWriteCount > lateWriteCount && whyEnded() === null) return auditOnce(object, period);

  const gap = whyEnded() ?? gapOfReplicas ?? gapOfReads;
  if (gap === null) object.markAudited();
  return gap;
}

async function sendWrites(object: TrackedObject, period: CalmPeriod): Promise<void> {
  const { model, random } = object.site;

  for (const write of operationsOfKind(model, "write")) {
    for (const request of auditRequests(object, write)) {
      const answer = await untilAnswered(object, request, random.pick(period.nodes), period);
      if (answer === null) return;
    }
  }
}

/** Returns which read has not been judged, or null if all have. */
async function sendReads(object: TrackedObject, period: CalmPeriod): Promise<Gap | null> {
  const { model } = object.site;
  let nodes = period.eachNodeServes ? period.nodes : period.nodes.slice(0, 1);
  let gap: Gap | null = null;
  let hasRead = false;

  for (const read of operationsOfKind(model, "read")) {
    for (const request of auditRequests(object, read)) {
      for (const node of nodes) {
        const ofAny = await untilAnswered(object, request, node, period);
        if (ofAny === null) return gap;

        const isOwed = ofAny.node !== node && period.eachNodeServes;
        const answer = (isOwed ? await untilNodeAnswers(object, request, node, period) : null) ?? ofAny;
        if (object.isOver) return gap;

        hasRead = true;
        if (answer.outcome === "unreliable")
          gap = { because: `the model did not rely on an answer to ${request.function}`, isUnreliable: true };
        if (answer.node === node) continue;

        // Another node has had to answer, so the further reads do not wait for this one.
        nodes = period.nodes.filter((other) => other === answer.node || (other !== node && nodes.includes(other)));
        if (period.eachNodeServes) gap = { because: `a node did not answer ${request.function}` };
      }
    }
  }
  return hasRead ? gap : { because: `the model ${model.name} has asked for no read` };
}

/** A node whose replica has not agreed with the model. */
interface OpenReplica extends Debt {
  readonly name: NodeName;
  /** The first of its reads that has no right answer yet. */
  readonly read: JournalEntry;
  /** Whether the answer has stayed the same for the whole bound of the wait. */
  readonly standsStill?: boolean;
}

/** Gives the replicas a moment to agree with the model. Returns the nodes whose replicas have not. */
export const untilReplicasAgree = (object: TrackedObject, period: CalmPeriod): Promise<readonly OpenReplica[]> =>
  awaitReplicas(object, period, { boundMs: patienceMs, maxBounds: 1 });

/** Repeats the replica reads until each node has given a right answer to each. Returns the nodes that have not. */
async function awaitReplicas(
  object: TrackedObject,
  { nodes, mustStillServe, clock, signal }: CalmPeriod,
  limits: { readonly boundMs: number; readonly maxBounds: number },
): Promise<readonly OpenReplica[]> {
  const { model, tally } = object.site;
  const requests = operationsOfKind(model, "replica-read").flatMap((read) => auditRequests(object, read));
  const openByNode = new Map(nodes.map((node) => [node, new Set(requests)]));

  const readReplica = async ([node, open]: readonly [NodeName, Set<ObjectRequest>]): Promise<OpenReplica[]> => {
    for (const request of open) {
      const read = await object.send(request, node);
      if (read.outcome !== "ok") return [{ name: node, read }];

      if (!object.possible.allows(request, read.seen)) return [{ name: node, read, position: canonical(read.seen) }];

      countIn(tally.judged, request.function);
      open.delete(request);
    }
    return [];
  };

  let left: readonly OpenReplica[] = [];
  await awaitProgress<OpenReplica>(
    {
      ...limits,
      pausesMs,
      async look() {
        const asked = [...openByNode].filter(([node]) => mustStillServe(node));
        left = (await Promise.all(asked.map(readReplica))).flat();
        return left.length === 0 ? "done" : left;
      },
      record({ stalled }) {
        left = left.map((replica) => ({ ...replica, standsStill: stalled.includes(replica) }));
      },
    },
    clock,
    signal,
  );
  return left;
}

/** A replica whose answers still change gets this many bounds. */
const maxBounds = 2;

/** Reports each replica on these `nodes` that stays wrong. Returns why some replica could not be judged, or null. */
async function judgeReplicas(
  object: TrackedObject,
  period: CalmPeriod,
  nodes: readonly NodeName[],
): Promise<Gap | null> {
  const { model } = object.site;
  const { boundMs } = period;

  const staysWrong = ({ read, standsStill }: OpenReplica): boolean => standsStill === true && read.outcome === "ok";
  // If a replica shows a late write, the others may be those that lag, and their answers cannot tell.
  const hidesItsLag = async ({ read }: OpenReplica): Promise<boolean> =>
    read.outcome === "ok" &&
    (operationOf(model, read).hasCaughtUp === undefined || object.possible.isExplainedByLateWrite(read, read.seen));
  const thoseHidingLag = async (replicas: readonly OpenReplica[]): Promise<readonly OpenReplica[]> => {
    const hiding: OpenReplica[] = [];
    for (const replica of replicas) if (await hidesItsLag(replica)) hiding.push(replica);
    return hiding;
  };
  const hasCaughtUp = ({ read }: OpenReplica): boolean =>
    calling(`\`hasCaughtUp\` of ${read.function}`, () =>
      object.possible.states.every((state) => operationOf(model, read).hasCaughtUp?.(read.seen, state) === true),
    );

  let open = await awaitReplicas(object, { ...period, nodes }, { boundMs: patienceMs, maxBounds });
  const caughtUp = open.filter((replica) => staysWrong(replica) && hasCaughtUp(replica));
  const doubtful = await thoseHidingLag(caughtUp);
  const diverged = caughtUp.filter((replica) => !doubtful.includes(replica));
  await reportReplicas(object, diverged, "replica divergence", period);

  // If an answer does not tell whether its replica lags, only the recovery bound does.
  if (!object.isOver && boundMs !== null && (await thoseHidingLag(open)).length > 0) {
    open = await awaitReplicas(object, { ...period, nodes }, { boundMs, maxBounds });
    await reportReplicas(object, await thoseHidingLag(open.filter(staysWrong)), "stuck replica", period);
  }

  const read = open[0]?.read;
  if (read === undefined) return null;
  if (read.outcome === "ok")
    return { because: "a replica lagged", ofReplica: problemOfReplica(object, read, "stuck replica") };
  if (read.outcome === "unreliable")
    return { because: `the model did not rely on an answer to ${read.function}`, isUnreliable: true };
  return { because: `a replica did not answer ${read.function}`, ofReplica: problemOfSilence(read) };
}

type KindOfWrongReplica = "replica divergence" | "stuck replica";

function problemOfReplica(object: TrackedObject, read: JournalEntry, kind: KindOfWrongReplica): Problem {
  const { function: name, input, node, seen } = read;
  return { kind, function: name, input, node, seen, expected: object.possible.expected(read, seen) };
}

async function reportReplicas(
  object: TrackedObject,
  replicas: readonly OpenReplica[],
  kind: KindOfWrongReplica,
  period: CalmPeriod,
): Promise<void> {
  if (replicas.length === 0) return;
  const { journal, lateWriteCount } = object;

  // The object itself may have changed during the wait, as through a late write. Its replicas are not to blame then.
  const readsFrom = journal.length;
  await sendReads(object, period);
  const reads = journal.slice(readsFrom).filter(({ outcome }) => outcome === "ok");
  if (object.isOver) return;

  for (const { read } of replicas) {
    if (period.signal.aborted || object.lateWriteCount > lateWriteCount) return;

    // A late write would reach all replicas, so it explains none that differs from the reads or from its peers.
    const answers = [read, ...reads, ...(await rightAnswersOfPeers(object, read, period))].map(answerOf);
    journal.push(read);
    await object.report(problemOfReplica(object, read, kind), answers);
  }
}

/** Sends a replica's read to the other nodes, and returns the answers that agree with the model. */
async function rightAnswersOfPeers(
  object: TrackedObject,
  read: JournalEntry,
  { nodes }: CalmPeriod,
): Promise<readonly JournalEntry[]> {
  const { request } = answerOf(read);
  const peers = nodes.filter((node) => node !== read.node);

  const answers = await Promise.all(peers.map((node) => object.send(request, node)));
  return answers.filter(({ outcome, seen }) => outcome === "ok" && object.possible.allows(request, seen));
}
