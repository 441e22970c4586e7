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
import { canonical, isSameJson } from "../../history/index.js";
import { awaitProgress, type Debt } from "../../run/index.js";
import { auditRequests, operationsOfKind } from "./draws.js";
import type { JournalEntry } from "./events.js";
import type { ObjectRequest } from "./model.js";
import { calling, operationOf } from "./step.js";
import { countIn } from "./tally.js";
import type { TrackedObject } from "./tracked-object.js";
import { patienceMs, pausesMs, untilAnswered, type CalmPeriod } from "./until-answered.js";

/**
 * Returns what has kept the audit from being complete, as a clause after "because", or null if nothing has. An incomplete
 * audit is repeated, because a system may serve long before its deposed leader has become a replica again.
 */
export async function audit(object: TrackedObject, period: CalmPeriod): Promise<string | null> {
  const { clock, repeatAuditsForMs, signal } = period;
  let gap = await auditOnce(object, period);

  const endMs = clock.nowMs() + repeatAuditsForMs;
  while (gap !== null && !object.isOver && clock.nowMs() < endMs) {
    await clock.delay(pausesMs.longest, signal);
    if (signal.aborted) break;

    gap = await auditOnce(object, period);
  }
  return gap;
}

async function auditOnce(object: TrackedObject, period: CalmPeriod): Promise<string | null> {
  const whyEnded = (): string | null => {
    if (object.whyOver !== null) return `an object was given up (${object.whyOver})`;
    return period.signal.aborted ? "the time for it was too short" : null;
  };

  if (!object.isOver) await sendWrites(object, period);
  if (whyEnded() !== null) return whyEnded();

  const behind = await awaitReplicas(object, period, { boundMs: patienceMs, maxBounds: 1 });
  if (whyEnded() !== null) return whyEnded();

  object.settle();
  const wasStateKnown = object.possible.states.length === 1;
  const gapOfReads = await sendReads(object, period);
  if (whyEnded() !== null) return whyEnded();

  const nodes = wasStateKnown ? behind.map(({ name }) => name) : period.nodes;
  const gapOfReplicas = await judgeReplicas(object, period, nodes);

  const gap = whyEnded() ?? gapOfReads ?? gapOfReplicas;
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
async function sendReads(object: TrackedObject, period: CalmPeriod): Promise<string | null> {
  const { model } = object.site;
  let nodes = period.eachNodeServes ? period.nodes : period.nodes.slice(0, 1);
  let gap: string | null = null;
  let hasRead = false;

  for (const read of operationsOfKind(model, "read")) {
    for (const request of auditRequests(object, read)) {
      for (const node of nodes) {
        const answer = await untilAnswered(object, request, node, period);
        if (answer === null) return gap;

        hasRead = true;
        if (answer.outcome === "unreliable") gap = `the model did not rely on an answer to ${request.function}`;
        if (answer.node === node) continue;

        // Another node has had to answer, so the further reads do not wait for this one.
        nodes = period.nodes.filter((other) => other === answer.node || (other !== node && nodes.includes(other)));
        if (period.eachNodeServes) gap = `a node did not answer ${request.function}`;
      }
    }
  }
  return hasRead ? gap : `the model ${model.name} has asked for no read`;
}

/** A node whose replica has not agreed with the model. */
interface OpenReplica extends Debt {
  readonly name: NodeName;
  /** The first of its reads that has no right answer yet. */
  readonly read: JournalEntry;
  /** Whether the answer has stayed the same for the whole bound of the wait. */
  readonly standsStill?: boolean;
}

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

      const isRight = object.possible.expected(request, read.seen).some((output) => isSameJson(output, read.seen));
      if (!isRight) return [{ name: node, read, position: canonical(read.seen) }];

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
): Promise<string | null> {
  const { model } = object.site;
  const { boundMs } = period;

  const staysWrong = ({ read, standsStill }: OpenReplica): boolean => standsStill === true && read.outcome === "ok";
  const hidesItsLag = ({ read }: OpenReplica): boolean =>
    read.outcome === "ok" && operationOf(model, read).hasCaughtUp === undefined;
  const hasCaughtUp = ({ read }: OpenReplica): boolean =>
    calling(`\`hasCaughtUp\` of ${read.function}`, () =>
      object.possible.states.every((state) => operationOf(model, read).hasCaughtUp?.(read.seen, state) === true),
    );

  let open = await awaitReplicas(object, { ...period, nodes }, { boundMs: patienceMs, maxBounds });
  await reportReplicas(object, open.filter(staysWrong).filter(hasCaughtUp), "replica divergence", period);

  // If an answer does not tell whether its replica lags, only the recovery bound does.
  if (!object.isOver && boundMs !== null && open.some(hidesItsLag)) {
    open = await awaitReplicas(object, { ...period, nodes }, { boundMs, maxBounds });
    await reportReplicas(object, open.filter(staysWrong).filter(hidesItsLag), "stuck replica", period);
  }

  const [first] = open;
  if (first === undefined) return null;
  return first.read.outcome === "ok" ? "a replica lagged" : `a replica did not answer ${first.read.function}`;
}

async function reportReplicas(
  object: TrackedObject,
  replicas: readonly OpenReplica[],
  kind: "replica divergence" | "stuck replica",
  period: CalmPeriod,
): Promise<void> {
  if (replicas.length === 0) return;

  // The object itself may have changed during the wait, as through a late write. Its replicas are not to blame then.
  await sendReads(object, period);
  if (object.isOver || period.signal.aborted) return;

  for (const { read } of replicas) {
    const { function: name, input, node, seen } = read;
    object.journal.push(read);
    object.report({ kind, function: name, input, node, seen, expected: object.possible.expected(read, seen) });
  }
}
