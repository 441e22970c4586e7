// Gives each anomaly its common name, such as "write skew", and one sentence that explains it.
//
// A flaw (an anomaly without a cycle; see flaws.ts) has a fixed sentence. A cycle is matched against `patterns` by the
// kinds of its edges, and if none fits, the sentence lists its dependencies. Most sentences first say what a client
// observed, and then why that is wrong. The `Describer` provides their phrases.
import { outcomeCodes } from "../../history/transaction-history.js";
import { show } from "../../../../checker/index.js";
import { rotated, shapeOf } from "../common/cycles.js";
import { edgeOfSteps, type Cycle, type Edge } from "../common/engine.js";
import { lastValueOf, valuesOf } from "../common/facts.js";
import type { Flaw, FlawName } from "../common/flaws.js";
import { asMessage, type Describer } from "./describer.js";

export interface Description {
  readonly name: string;
  readonly message: string;
  /** The edges of the anomaly, rotated so that the first belongs to the transaction with which the sentence begins. */
  readonly edges: readonly Edge[];
}

/** Gives the sentence of a flaw, without capital and full stop. The arguments are the steps that `flawRules` lists. */
type FlawClause = (describer: Describer, ...steps: number[]) => string;

const valueFromNowhere: FlawClause = (describer, read) => {
  const { history, writeOf } = describer.facts;
  const unwritten = valuesOf(history, read).find((element) => writeOf[element] === -1) ?? 0;
  const value = show(history.valueAt(unwritten));
  const reader = describer.transactionOfStep(read);
  const key = describer.key(read);
  const clause = `${reader} read ${value} from ${key}, but no transaction ${describer.writeVerb} that value`;

  // In Go and other languages, a map returns 0 for a missing key. So a 0 probably comes from the user's client.
  const mayBeMissingKey = value === "0" && !describer.isList;
  return mayBeMissingKey ? `${clause}. A key without a value must be read as null, not as 0` : clause;
};

const duplicateAppend: FlawClause = (describer, read, write) => {
  const reader = describer.transactionOfStep(read);
  const writer = describer.transactionOfStep(write);
  const value = describer.value(write);
  return `${reader} saw ${value} more than once in ${describer.key(read)}, but ${writer} appended it only once`;
};

const incompatibleOrders: FlawClause = (describer, read, otherRead, write, otherWrite) => {
  const firstSaw = `${describer.transactionOfStep(read)} saw ${describer.value(write)}`;
  const secondSaw = `${describer.transactionOfStep(otherRead)} saw ${describer.value(otherWrite)}`;
  return `${firstSaw} in ${describer.key(read)} at the position where ${secondSaw}, but a list only grows at its end`;
};

const ownWriteUnseen: FlawClause = (describer, read, write) => {
  const { history } = describer.facts;
  const reader = describer.transactionOfStep(read);
  const wrote = `${describer.writeVerb} ${describer.value(write)}`;
  const clause = `${reader} ${describer.readPhrase(read)} after the same transaction ${wrote} to it`;

  const showsWriteElsewhere = valuesOf(history, read).includes(lastValueOf(history, write));
  return showsWriteElsewhere ? `${clause}: the list must end with its own appends, in their order` : clause;
};

const futureRead: FlawClause = (describer, read, write) => {
  const reader = describer.transactionOfStep(read);
  const value = describer.value(write);
  return `${reader} read ${value} from ${describer.key(read)} before the same transaction ${describer.writeVerb} it`;
};

const appendsOutOfOrder: FlawClause = (describer, read, write, earlierWrite) => {
  const saw = `${describer.transactionOfStep(read)} saw ${describer.value(write)} in ${describer.key(read)}`;
  const writer = describer.transactionOfStep(write);
  const earlier = describer.value(earlierWrite);
  return `${saw} without ${earlier} before it, but ${writer} appended ${earlier} first, in the same transaction`;
};

const appendsOutOfOrderOrAborted: FlawClause = (describer, ...steps) => {
  const clause = appendsOutOfOrder(describer, ...steps);
  return `${clause}: either that transaction failed, or its appends are out of order`;
};

const abortedRead: FlawClause = (describer, read, write) => {
  const reader = describer.transactionOfStep(read);
  return `${reader} saw ${describer.writeWithClient(write)}, but the transaction of that ${describer.writeNoun} failed`;
};

const intermediateRead: FlawClause = (describer, read, write, laterWrite) => {
  const reader = describer.transactionOfStep(read);
  const missed = describer.writeOfValue(laterWrite);
  return `${reader} saw ${describer.writeWithClient(write)}, but not the same transaction's later ${missed}`;
};

const lostUpdate: FlawClause = (describer, read, write, otherRead, otherWrite) => {
  const readers = `${describer.transactionOfStep(read)} and ${describer.transactionOfStep(otherRead)}`;
  const values = `${describer.value(write)} and ${describer.value(otherWrite)}`;
  const updates = `${readers} both ${describer.readPhrase(read)} and then ${describer.writeVerb} to it (${values})`;
  return `${updates}: both committed, but neither read shows the other's ${describer.writeNoun}`;
};

const nonRepeatableRead: FlawClause = (describer, read, secondRead, write) => {
  const reader = describer.transactionOfStep(read);
  const reads = `${describer.readPhrase(read)} and then as ${describer.answer(secondRead)}`;
  return `${reader} ${reads} in one transaction: only one of the reads shows ${describer.writeWithClient(write)}`;
};

const flawClauses: Readonly<Record<FlawName, FlawClause>> = {
  "value from nowhere": valueFromNowhere,
  "duplicate append": duplicateAppend,
  "incompatible orders": incompatibleOrders,
  "own write unseen": ownWriteUnseen,
  "future read": futureRead,
  "appends out of order": appendsOutOfOrder,
  "appends out of order or aborted": appendsOutOfOrderOrAborted,
  "aborted read": abortedRead,
  "intermediate read": intermediateRead,
  "lost update": lostUpdate,
  "non-repeatable read": nonRepeatableRead,
};

export function describeFlaw(describer: Describer, flaw: Flaw): Description {
  return {
    name: flaw.name,
    message: asMessage(flawClauses[flaw.name](describer, ...flaw.steps)),
    edges: edgesOf(describer, flaw),
  };
}

/** The edges that the counterexample of a flaw shows: a cycle for a lost update, and else only wr edges, if any. */
function edgesOf({ facts }: Describer, { name, steps }: Flaw): readonly Edge[] {
  const { history, transactionOf } = facts;
  if (name === "lost update")
    return [edgeOfSteps(facts, "rw", steps[0], steps[3]), edgeOfSteps(facts, "rw", steps[2], steps[1])];
  const write = steps.find((step) => history.isWrite[step] === 1);
  if (write === undefined || name === "incompatible orders") return [];
  return steps
    .filter(
      (step) =>
        transactionOf[step] !== transactionOf[write] && valuesOf(history, step).includes(lastValueOf(history, write)),
    )
    .map((read) => edgeOfSteps(facts, "wr", write, read));
}

/**
 * Describes a cycle of a known form. The arguments are its edges, in order. By convention, `missed` is an rw edge (its
 * reader missed the write), `seen` is a wr edge, and `order` is an edge of session order or of real time.
 */
type Pattern = (describer: Describer, ...edges: Edge[]) => readonly [name: string, clause: string];

/** Whether two edges are about the same key. */
function isOneKey({ facts: { history } }: Describer, first: Edge, second: Edge): boolean {
  return history.key[first.fromStep] === history.key[second.fromStep];
}

/** A transaction sees one write of another transaction, and misses a second one. */
const partlySeen: Pattern = (describer, missed, seen) => {
  const saw = `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)}`;
  if (isOneKey(describer, missed, seen))
    return ["non-repeatable read", `${saw}, but the same transaction also ${describer.staleRead(missed)}`];
  return ["read skew", `${saw}, but not the same transaction's ${describer.writePhrase(missed.toStep)}`];
};

/** A transaction misses a write of another transaction, and yet its own write comes after one of that transaction. */
const missedButOverwritten: Pattern = (describer, missed, overwritten) => {
  const name = isOneKey(describer, missed, overwritten) ? "lost update" : "read skew";
  const ownWrite = describer.writePhrase(overwritten.toStep);
  const otherValue = describer.value(overwritten.fromStep);
  return [
    name,
    `${describer.missedWrite(missed)}, but its own ${ownWrite} came after that transaction's ${otherValue}`,
  ];
};

/** Each of two transactions misses a write of the other. */
const missedEachOther: Pattern = (describer, first, second) => {
  const name = isOneKey(describer, first, second) ? "lost update" : "write skew";
  const misses = `${describer.missedWrite(first)}, and ${describer.missedWrite(second)}`;
  return [name, `${misses}: neither transaction can have come first`];
};

/** A read misses a write that had been acknowledged before the read began. */
const missedAcknowledged: Pattern = (describer, missed, order) => {
  const read = `${describer.clientWithLocation(missed.from)} ${describer.staleRead(missed)}`;
  const writer = describer.client(missed.to);
  const write = describer.writeOfValue(missed.toStep) + describer.location(missed.to);
  return ["stale read", `${read}, ${describer.timeGap(order, "after")} ${writer}'s ${write} had been acknowledged`];
};

/** A read misses an earlier write of its own client. */
const missedOwnWrite: Pattern = (describer, missed) => {
  const read = `${describer.clientWithLocation(missed.from)} ${describer.staleRead(missed)}`;
  const write = describer.writeOfValue(missed.toStep) + describer.location(missed.to);
  return ["own write missed", `${read} after its own ${write} had been acknowledged`];
};

/** A read misses a write of a transaction that an earlier read has seen. */
const missedAfterSeen: Pattern = (describer, missed, seen, order) => {
  const isSameWrite = missed.toStep === seen.fromStep;
  const seenWrite = isSameWrite ? "it" : `the same transaction's ${describer.writePhrase(seen.fromStep)}`;
  const hadSeen = `${describer.clientWithLocation(seen.to)} had seen ${seenWrite}`;
  const miss = `${describer.clientWithLocation(missed.from)} missed ${describer.writeWithClient(missed.toStep)}`;
  if (order.kind !== "process") return ["stale read", `${miss} ${describer.timeGap(order, "after")} ${hadSeen}`];

  // The name "non-monotonic read" promises that the level monotonic-reads is broken. This cycle proves that only if
  // both reads are of the same list, and the writer certainly committed.
  const isCertain = describer.facts.history.outcome[seen.from] === outcomeCodes.ok;
  const breaksMonotonicReads = describer.isList && isCertain && isOneKey(describer, missed, seen);
  return [breaksMonotonicReads ? "non-monotonic read" : "causality violation", `${miss}, although ${hadSeen} before`];
};

/** A transaction sees a write of a client, and misses an earlier write of the same client. */
const missedEarlierOfClient: Pattern = (describer, missed, _order, seen) => {
  const saw = `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)}`;
  const earlierWrite = describer.writePhrase(missed.toStep) + describer.location(missed.to);
  return ["causality violation", `${saw}, but not that client's earlier ${earlierWrite}`];
};

/** Of two writes, one reader sees only the first, and another reader only the second. */
const longFork: Pattern = (describer, missed, otherSeen, otherMissed, seen) => {
  const viewOf = (reader: number, seenWrite: number, missedWrite: number): string => {
    const saw = `${describer.transaction(reader)} saw ${describer.writeWithClient(seenWrite)}`;
    return `${saw} but not ${describer.writeWithClient(missedWrite)}`;
  };
  const firstView = viewOf(missed.from, seen.fromStep, missed.toStep);
  const secondView = viewOf(otherSeen.to, otherSeen.fromStep, otherMissed.toStep);
  return ["long fork", `${firstView}, and ${secondView}: they disagree on which transaction came first`];
};

/** Each of two transactions sees a write of the other. */
const sawEachOther: Pattern = (describer, first, second) => {
  const firstSaw = `${describer.transaction(first.from)} saw ${describer.writeWithClient(second.fromStep)}`;
  const secondSaw = `${describer.transaction(first.to)} saw ${describer.writeWithClient(first.fromStep)}`;
  return ["circular information flow", `${firstSaw}, and ${secondSaw}: neither transaction can have come first`];
};

/** A write took effect before one that had been acknowledged earlier. */
const writesReversed: Pattern = (describer, { fromStep: laterWrite, toStep: earlierWrite }, order) => {
  const key = describer.key(laterWrite);
  const later = describer.value(laterWrite);
  const earlier = describer.value(earlierWrite);
  const acknowledged = `${describer.writeWithClient(earlierWrite)} was acknowledged`;
  const began = `${describer.clientWithLocation(order.to)} began to ${describer.writeNoun} ${later}`;
  const cause = `${acknowledged} ${describer.timeGap(order, "before")} ${began}`;

  if (describer.isUnseenAppend(earlierWrite))
    return ["lost append", `a read of ${key} shows ${later} but not ${earlier}, although ${cause}`];
  return ["reordered writes", `the value ${later} reached ${key} before ${earlier}, although ${cause}`];
};

/**
 * One append of a transaction is visible, and another is missing from a list that has a later append. Null if reads show
 * both, because then the cycle is one of writes that have all happened.
 */
function tornTransaction(describer: Describer, seen: Edge, missing: Edge): ReturnType<Pattern> | null {
  if (describer.isUnseenAppend(seen.fromStep) || !describer.isUnseenAppend(missing.toStep)) return null;

  const isCertain = describer.facts.history.outcome[seen.from] === outcomeCodes.ok;
  const subject = `only a part of ${isCertain ? "a committed" : "an indeterminate"} transaction is visible`;
  const shown = `a read shows ${describer.writeWithClient(seen.fromStep)}`;
  const lacking = `no read shows its ${describer.writePhrase(missing.toStep)}`;
  // The other transaction is known to have come later only if a read shows its append behind the visible one.
  const order = describer.isUnseenAppend(seen.toStep) ? "" : ", whose transaction came later";
  const later = `a read shows ${describer.writeWithClient(missing.fromStep)}${order}`;
  return ["torn transaction", `${subject}: ${shown}, but ${lacking}, although ${later}`];
}

/** A read shows a write whose transaction began only later. */
const seenTooEarly: Pattern = (describer, seen, order) => {
  const saw = `${describer.clientWithLocation(seen.to)} saw ${describer.writeWithClient(seen.fromStep)}`;
  const before = describer.timeGap(order, "before");
  return ["read from the future", `${saw} ${before} the transaction of that ${describer.writeNoun} began`];
};

/** The cycles that have a sentence of their own, by the kinds of their edges. */
const patterns: Readonly<Record<string, (...parts: Parameters<Pattern>) => ReturnType<Pattern> | null>> = {
  "rw wr": partlySeen,
  "rw ww": missedButOverwritten,
  "rw rw": missedEachOther,
  "rw realtime": missedAcknowledged,
  "rw process": missedOwnWrite,
  "rw wr process": missedAfterSeen,
  "rw wr realtime": missedAfterSeen,
  "rw process wr": missedEarlierOfClient,
  "rw wr rw wr": longFork,
  "wr wr": sawEachOther,
  "ww ww": tornTransaction,
  "ww process": writesReversed,
  "ww realtime": writesReversed,
  "wr process": seenTooEarly,
  "wr realtime": seenTooEarly,
};

/** A sentence lists all dependencies of a cycle only if the cycle has at most this many edges. */
const maxClauses = 4;

export function describeCycle(
  describer: Describer,
  { edges: cycle, support, assumesOrder = false }: Cycle,
): Description {
  // A pattern may begin at any edge, so each rotation is tried. The patterns state their dependencies as facts, so they
  // do not fit a cycle that only assumes an order of writes.
  const rotations = assumesOrder || cycle.length > maxClauses ? 0 : cycle.length;
  for (let first = 0; first < rotations; first++) {
    const edges = rotated(cycle, first);
    const described = patterns[edges.map(({ kind }) => kind).join(" ")]?.(describer, ...edges);
    if (described != null) return { name: described[0], message: asMessage(described[1]), edges };
  }

  if (assumesOrder) {
    const message = asMessage(
      disagreementOf(describer, cycle, support) ??
        `every order of the ${describer.writeNoun}s makes a cycle. In one order, ${cycleText(describer, cycle)}`,
    );
    return { name: "conflicting writes", message, edges: cycle };
  }

  const firstMiss = cycle.findIndex(({ kind }) => kind === "rw");
  const edges = rotated(cycle, Math.max(0, firstMiss));
  const subject = edges.length === 2 ? "Neither of two" : `None of ${edges.length}`;
  return {
    name: nameOf(edges),
    message: `${subject} transactions can have come first: ${cycleText(describer, edges)}.`,
    edges,
  };
}

/**
 * The most steps that the proof of a simple disagreement (see `disagreementOf`) has: two writes, and two reads by each
 * of two clients.
 */
const maxStepsOfDisagreement = 6;

/**
 * The clause for two clients that read or write two values of one register in opposite orders, or for one client that
 * sees an old value return. Null if the proof's `steps` show something else.
 */
function disagreementOf(describer: Describer, edges: readonly Edge[], steps: readonly number[]): string | null {
  if (describer.isList || steps.length > maxStepsOfDisagreement || edges.every(({ kind }) => kind !== "process"))
    return null;

  const { history, transactionOf } = describer.facts;
  if (new Set(steps.map((step) => history.key[step])).size > 1) return null;
  const client = (step: number): string => describer.client(transactionOf[step] ?? 0);
  const isSame = (step: number, otherStep: number): boolean =>
    lastValueOf(history, step) === lastValueOf(history, otherStep);
  const actionText = (step: number): string =>
    `${history.isWrite[step] === 1 ? "wrote" : "read"} ${describer.value(step)}${describer.locationOfStep(step)}`;

  // All pairs of steps in which one client reads or writes one value and then another.
  const pairs = steps.flatMap((first) =>
    steps
      .filter((next) => first < next && client(first) === client(next) && !isSame(first, next))
      .map((next) => ({ first, next, text: `${client(first)} ${actionText(first)} and then ${actionText(next)}` })),
  );

  for (const { first, next, text } of pairs) {
    const opposite = pairs.find((pair) => isSame(pair.first, next) && isSame(pair.next, first));
    if (opposite === undefined) continue;

    const key = describer.key(first);
    if (client(first) !== client(opposite.first))
      return `two clients disagree on the order of the writes to ${key}: ${text}, but ${opposite.text}`;
    const actions = `${actionText(first)}, then ${actionText(next)}, and then ${actionText(opposite.next)}`;
    return `${client(first)} saw an old value of ${key} return: it ${actions}`;
  }
  return null;
}

/** Lists the dependencies of a short cycle. Of a long one, it gives the first and counts the rest. */
function cycleText(describer: Describer, edges: readonly Edge[]): string {
  const clauses = edges
    .slice(0, edges.length > maxClauses ? 1 : undefined)
    .map((edge) => `${describer.transaction(edge.from)} ${describer.reason(edge)}`);
  if (edges.length > maxClauses)
    clauses.push(`${edges.length - 1} more dependencies lead back to ${describer.transaction(edges[0]?.from ?? 0)}`);
  return clauses
    .map((clause, index) => (index > 0 && index === clauses.length - 1 ? `and ${clause}` : clause))
    .join(", ");
}

/** The common name of a cycle that fits no pattern. */
function nameOf(edges: readonly Edge[]): string {
  const has = (wanted: Edge["kind"]): boolean => edges.some(({ kind }) => kind === wanted);
  const shape = shapeOf(edges);
  if (shape === "G-single") {
    if (has("realtime")) return "stale read";
    return has("process") ? "causality violation" : "read skew";
  }
  if (has("process") || has("realtime") || shape === "G-nonadjacent") return "dependency cycle";
  return { G0: "write cycle", G1c: "circular information flow", "G2-item": "write skew" }[shape];
}
