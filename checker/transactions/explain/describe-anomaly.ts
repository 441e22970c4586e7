// Gives each anomaly its common name, such as "write skew", and one sentence that explains it.
//
// A flaw has a fixed sentence. A cycle is matched against `patterns` by the kinds of its edges, and if none fits, the
// sentence lists its dependencies. Each sentence names what a client observed first, and why that is wrong second.
import { outcomeCodes } from "../../../history/index.js";
import { show } from "../../common/values.js";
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

/** By flaw: its sentence, without capital and full stop. The arguments are the steps that `flawRules` lists. */
const flawClauses: Readonly<Record<FlawName, (describer: Describer, ...steps: number[]) => string>> = {
  "value from nowhere": (describer, read) => {
    const { history, writeOf } = describer.facts;
    const value = show(history.valueAt(valuesOf(history, read).find((element) => writeOf[element] === -1) ?? 0));
    // In Go and other languages, a map returns 0 for a missing key.
    const hint = value === "0" && !describer.isList ? ". A key without a value must be read as null, not as 0" : "";
    return `${describer.transactionOfStep(read)} read ${value} from ${describer.key(read)}, but no transaction ${describer.writeVerb} that value${hint}`;
  },
  "duplicate append": (describer, read, write) =>
    `${describer.transactionOfStep(read)} saw ${describer.value(write)} more than once in ${describer.key(read)}, but ${describer.transactionOfStep(write)} appended it only once`,
  "incompatible orders": (describer, read, otherRead, write, otherWrite) =>
    `${describer.transactionOfStep(read)} saw ${describer.value(write)} in ${describer.key(read)} at the position where ${describer.transactionOfStep(otherRead)} saw ${describer.value(otherWrite)}, but a list only grows at its end`,
  "own write unseen": (describer, read, write) =>
    `${describer.transactionOfStep(read)} read ${describer.key(read)} as ${describer.answer(read)} after the same transaction ${describer.writeVerb} ${describer.value(write)} to it` +
    (valuesOf(describer.facts.history, read).includes(lastValueOf(describer.facts.history, write))
      ? ": the list must end with its own appends, in their order"
      : ""),
  "future read": (describer, read, write) =>
    `${describer.transactionOfStep(read)} read ${describer.value(write)} from ${describer.key(read)} before the same transaction ${describer.writeVerb} it`,
  "appends out of order": (describer, read, write, earlier) =>
    `${describer.transactionOfStep(read)} saw ${describer.value(write)} in ${describer.key(read)} without ${describer.value(earlier)} before it, but ${describer.transactionOfStep(write)} appended ${describer.value(earlier)} first, in the same transaction`,
  "appends out of order or aborted": (describer, ...steps) =>
    `${flawClauses["appends out of order"](describer, ...steps)}: either that transaction failed, or its appends are out of order`,
  "aborted read": (describer, read, write) =>
    `${describer.transactionOfStep(read)} saw ${describer.writeWithClient(write)}, but the transaction of that ${describer.writeNoun} failed`,
  "intermediate read": (describer, read, write, later) =>
    `${describer.transactionOfStep(read)} saw ${describer.writeWithClient(write)}, but not the same transaction's later ${describer.writeNoun} of ${describer.value(later)}`,
  "lost update": (describer, read, write, otherRead, otherWrite) =>
    `${describer.transactionOfStep(read)} and ${describer.transactionOfStep(otherRead)} both read ${describer.key(read)} as ${describer.answer(read)} and then ${describer.writeVerb} to it (${describer.value(write)} and ${describer.value(otherWrite)}): both committed, but neither read shows the other's ${describer.writeNoun}`,
  "non-repeatable read": (describer, read, again, write) =>
    `${describer.transactionOfStep(read)} read ${describer.key(read)} as ${describer.answer(read)} and then as ${describer.answer(again)} in one transaction: only one of the reads shows ${describer.writeWithClient(write)}`,
};

export function describeFlaw(describer: Describer, flaw: Flaw): Description {
  return {
    name: flaw.name,
    message: asMessage(flawClauses[flaw.name](describer, ...flaw.steps)),
    edges: edgesOf(describer, flaw),
  };
}

/** A lost update is a cycle. Other flaws have at most the edge from a writer to its reader. */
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

/** Describes a cycle of a known form. The arguments are its edges, in order. */
type Pattern = (describer: Describer, ...edges: Edge[]) => readonly [name: string, clause: string];

function isOneKey({ facts: { history } }: Describer, first: Edge, second: Edge): boolean {
  return history.key[first.fromStep] === history.key[second.fromStep];
}

/** A read misses a write that an earlier read has seen. */
const missedAfterSeen: Pattern = (describer, missed, seen, order) => {
  const seenText =
    missed.toStep === seen.fromStep ? "it" : `the same transaction's ${describer.writePhrase(seen.fromStep)}`;
  const effect = `${describer.clientWithLocation(missed.from)} missed ${describer.writeWithClient(missed.toStep)}`;
  // Only in one list, and with a certain commit, does this cycle always break the level monotonic-reads.
  const isCertain = describer.facts.history.outcome[seen.from] === outcomeCodes.ok;
  const name =
    describer.isList && isCertain && isOneKey(describer, missed, seen) ? "non-monotonic read" : "causality violation";
  return order.kind === "process"
    ? [name, `${effect}, although ${describer.clientWithLocation(seen.to)} had seen ${seenText} before`]
    : [
        "stale read",
        `${effect} ${describer.timeGap(order, "after")} ${describer.clientWithLocation(seen.to)} had seen ${seenText}`,
      ];
};

/** A write took effect before one that had been acknowledged earlier. */
const writesReversed: Pattern = (describer, { fromStep: later, toStep: earlier }, order) => {
  const cause = `${describer.writeWithClient(earlier)} was acknowledged ${describer.timeGap(order, "before")} ${describer.clientWithLocation(order.to)} began to ${describer.writeNoun} ${describer.value(later)}`;
  return describer.isList && describer.facts.firstReadOf[lastValueOf(describer.facts.history, earlier)] === -1
    ? [
        "lost append",
        `a read of ${describer.key(later)} shows ${describer.value(later)} but not ${describer.value(earlier)}, although ${cause}`,
      ]
    : [
        "reordered writes",
        `the value ${describer.value(later)} reached ${describer.key(later)} before ${describer.value(earlier)}, although ${cause}`,
      ];
};

/** A read shows a write whose transaction began only later. */
const seenTooEarly: Pattern = (describer, seen, order) => [
  "read from the future",
  `${describer.clientWithLocation(seen.to)} saw ${describer.writeWithClient(seen.fromStep)} ${describer.timeGap(order, "before")} the transaction of that ${describer.writeNoun} began`,
];

/** The cycles that have a sentence of their own, by the kinds of their edges. */
const patterns: Readonly<Record<string, Pattern>> = {
  "rw wr": (describer, missed, seen) =>
    isOneKey(describer, missed, seen)
      ? [
          "non-repeatable read",
          `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)}, but the same transaction also ${describer.staleRead(missed)}`,
        ]
      : [
          "read skew",
          `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)}, but not the same transaction's ${describer.writePhrase(missed.toStep)}`,
        ],
  "rw ww": (describer, missed, followed) => [
    isOneKey(describer, missed, followed) ? "lost update" : "read skew",
    `${describer.transaction(missed.from)} missed ${describer.writeWithClient(missed.toStep)}, but its own ${describer.writePhrase(followed.toStep)} came after that transaction's ${describer.value(followed.fromStep)}`,
  ],
  "rw rw": (describer, first, second) => [
    isOneKey(describer, first, second) ? "lost update" : "write skew",
    `${describer.transaction(first.from)} missed ${describer.writeWithClient(first.toStep)}, and ${describer.transaction(second.from)} missed ${describer.writeWithClient(second.toStep)}: neither transaction can have come first`,
  ],
  "rw realtime": (describer, missed, order) => [
    "stale read",
    `${describer.clientWithLocation(missed.from)} ${describer.staleRead(missed)}, ${describer.timeGap(order, "after")} ${describer.client(missed.to)}'s ${describer.writeNoun} of ${describer.value(missed.toStep)}${describer.location(missed.to)} had been acknowledged`,
  ],
  "rw process": (describer, missed) => [
    "own write missed",
    `${describer.clientWithLocation(missed.from)} ${describer.staleRead(missed)} after its own ${describer.writeNoun} of ${describer.value(missed.toStep)}${describer.location(missed.to)} had been acknowledged`,
  ],
  "rw wr process": missedAfterSeen,
  "rw wr realtime": missedAfterSeen,
  "rw process wr": (describer, missed, _, seen) => [
    "causality violation",
    `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)}, but not that client's earlier ${describer.writePhrase(missed.toStep)}${describer.location(missed.to)}`,
  ],
  "rw wr rw wr": (describer, missed, otherSeen, otherMissed, seen) => [
    "long fork",
    `${describer.transaction(missed.from)} saw ${describer.writeWithClient(seen.fromStep)} but not ${describer.writeWithClient(missed.toStep)}, and ${describer.transaction(otherSeen.to)} saw ${describer.writeWithClient(otherSeen.fromStep)} but not ${describer.writeWithClient(otherMissed.toStep)}: they disagree on which transaction came first`,
  ],
  "wr wr": (describer, first, second) => [
    "circular information flow",
    `${describer.transaction(first.from)} saw ${describer.writeWithClient(second.fromStep)}, and ${describer.transaction(first.to)} saw ${describer.writeWithClient(first.fromStep)}: neither transaction can have come first`,
  ],
  "ww process": writesReversed,
  "ww realtime": writesReversed,
  "wr process": seenTooEarly,
  "wr realtime": seenTooEarly,
};

/** A sentence spells out a cycle up to this length. */
const maxClauses = 4;

export function describeCycle(
  describer: Describer,
  { edges: cycle, support, assumesOrder = false }: Cycle,
): Description {
  const rotations = assumesOrder || cycle.length > maxClauses ? 0 : cycle.length;
  for (let first = 0; first < rotations; first++) {
    const edges = rotated(cycle, first);
    const described = patterns[edges.map(({ kind }) => kind).join(" ")]?.(describer, ...edges);
    if (described !== undefined) return { name: described[0], message: asMessage(described[1]), edges };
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

/** A disagreement involves at most two writes, and two reads in each of two sessions. */
const maxStepsOfDisagreement = 6;

/** The clause for sessions that meet two values of one register in opposite orders, or null. */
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

  const pairs = steps.flatMap((first) =>
    steps
      .filter((next) => first < next && client(first) === client(next) && !isSame(first, next))
      .map((next) => ({ first, next, text: `${client(first)} ${actionText(first)} and then ${actionText(next)}` })),
  );

  for (const { first, next, text } of pairs) {
    const opposite = pairs.find((pair) => isSame(pair.first, next) && isSame(pair.next, first));
    if (opposite === undefined) continue;
    return client(first) === client(opposite.first)
      ? `${client(first)} saw an old value of ${describer.key(first)} return: it ${actionText(first)}, then ${actionText(next)}, and then ${actionText(opposite.next)}`
      : `two clients disagree on the order of the writes to ${describer.key(first)}: ${text}, but ${opposite.text}`;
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
