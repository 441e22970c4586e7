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
const flawClauses: Readonly<Record<FlawName, (say: Describer, ...steps: number[]) => string>> = {
  "value from nowhere": (say, read) => {
    const { history, writeOf } = say.facts;
    const value = show(history.valueAt(valuesOf(history, read).find((element) => writeOf[element] === -1) ?? 0));
    // In Go and other languages, a map returns 0 for a missing key.
    const hint = value === "0" && !say.isList ? ". A key without a value must be read as null, not as 0" : "";
    return `${say.by(read)} read ${value} from ${say.key(read)}, but no transaction ${say.wrote} that value${hint}`;
  },
  "duplicate append": (say, read, write) =>
    `${say.by(read)} saw ${say.value(write)} more than once in ${say.key(read)}, but ${say.by(write)} appended it only once`,
  "incompatible orders": (say, read, otherRead, write, otherWrite) =>
    `${say.by(read)} saw ${say.value(write)} in ${say.key(read)} at the position where ${say.by(otherRead)} saw ${say.value(otherWrite)}, but a list only grows at its end`,
  "own write unseen": (say, read, write) =>
    `${say.by(read)} read ${say.key(read)} as ${say.answer(read)} after the same transaction ${say.wrote} ${say.value(write)} to it` +
    (valuesOf(say.facts.history, read).includes(lastValueOf(say.facts.history, write))
      ? ": the list must end with its own appends, in their order"
      : ""),
  "future read": (say, read, write) =>
    `${say.by(read)} read ${say.value(write)} from ${say.key(read)} before the same transaction ${say.wrote} it`,
  "appends out of order": (say, read, write, earlier) =>
    `${say.by(read)} saw ${say.value(write)} in ${say.key(read)} without ${say.value(earlier)} before it, but ${say.by(write)} appended ${say.value(earlier)} first, in the same transaction`,
  "appends out of order or aborted": (say, ...steps) =>
    `${flawClauses["appends out of order"](say, ...steps)}: either that transaction failed, or its appends are out of order`,
  "aborted read": (say, read, write) =>
    `${say.by(read)} saw ${say.whoseEffect(write)}, but the transaction of that ${say.write} failed`,
  "intermediate read": (say, read, write, later) =>
    `${say.by(read)} saw ${say.whoseEffect(write)}, but not the same transaction's later ${say.write} of ${say.value(later)}`,
  "lost update": (say, read, write, otherRead, otherWrite) =>
    `${say.by(read)} and ${say.by(otherRead)} both read ${say.key(read)} as ${say.answer(read)} and then ${say.wrote} to it (${say.value(write)} and ${say.value(otherWrite)}): both committed, but neither read shows the other's ${say.write}`,
  "non-repeatable read": (say, read, again, write) =>
    `${say.by(read)} read ${say.key(read)} as ${say.answer(read)} and then as ${say.answer(again)} in one transaction: only one of the reads shows ${say.whoseEffect(write)}`,
};

export function describeFlaw(say: Describer, flaw: Flaw): Description {
  return {
    name: flaw.name,
    message: asMessage(flawClauses[flaw.name](say, ...flaw.steps)),
    edges: edgesOf(say, flaw),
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
type Pattern = (say: Describer, ...edges: Edge[]) => readonly [name: string, clause: string];

function isOneKey({ facts: { history } }: Describer, first: Edge, second: Edge): boolean {
  return history.key[first.fromStep] === history.key[second.fromStep];
}

/** A read misses a write that an earlier read has seen. */
const missedAfterSeen: Pattern = (say, missed, seen, order) => {
  const seenText = missed.toStep === seen.fromStep ? "it" : `the same transaction's ${say.effect(seen.fromStep)}`;
  const effect = `${say.actor(missed.from)} missed ${say.whoseEffect(missed.toStep)}`;
  // Only in one list, and with a certain commit, does this cycle always break the level monotonic-reads.
  const isCertain = say.facts.history.outcome[seen.from] === outcomeCodes.ok;
  const name = say.isList && isCertain && isOneKey(say, missed, seen) ? "non-monotonic read" : "causality violation";
  return order.kind === "process"
    ? [name, `${effect}, although ${say.actor(seen.to)} had seen ${seenText} before`]
    : ["stale read", `${effect} ${say.gap(order, "after")} ${say.actor(seen.to)} had seen ${seenText}`];
};

/** A write took effect before one that had been acknowledged earlier. */
const writesReversed: Pattern = (say, { fromStep: later, toStep: earlier }, order) => {
  const cause = `${say.whoseEffect(earlier)} was acknowledged ${say.gap(order, "before")} ${say.actor(order.to)} began to ${say.write} ${say.value(later)}`;
  return say.isList && say.facts.readOf[lastValueOf(say.facts.history, earlier)] === -1
    ? [
        "lost append",
        `a read of ${say.key(later)} shows ${say.value(later)} but not ${say.value(earlier)}, although ${cause}`,
      ]
    : [
        "reordered writes",
        `the value ${say.value(later)} reached ${say.key(later)} before ${say.value(earlier)}, although ${cause}`,
      ];
};

/** A read shows a write whose transaction began only later. */
const seenTooEarly: Pattern = (say, seen, order) => [
  "read from the future",
  `${say.actor(seen.to)} saw ${say.whoseEffect(seen.fromStep)} ${say.gap(order, "before")} the transaction of that ${say.write} began`,
];

/** The cycles that have a sentence of their own, by the kinds of their edges. */
const patterns: Readonly<Record<string, Pattern>> = {
  "rw wr": (say, missed, seen) =>
    isOneKey(say, missed, seen)
      ? [
          "non-repeatable read",
          `${say.who(missed.from)} saw ${say.whoseEffect(seen.fromStep)}, but the same transaction also ${say.staleRead(missed)}`,
        ]
      : [
          "read skew",
          `${say.who(missed.from)} saw ${say.whoseEffect(seen.fromStep)}, but not the same transaction's ${say.effect(missed.toStep)}`,
        ],
  "rw ww": (say, missed, followed) => [
    isOneKey(say, missed, followed) ? "lost update" : "read skew",
    `${say.who(missed.from)} missed ${say.whoseEffect(missed.toStep)}, but its own ${say.effect(followed.toStep)} came after that transaction's ${say.value(followed.fromStep)}`,
  ],
  "rw rw": (say, first, second) => [
    isOneKey(say, first, second) ? "lost update" : "write skew",
    `${say.who(first.from)} missed ${say.whoseEffect(first.toStep)}, and ${say.who(second.from)} missed ${say.whoseEffect(second.toStep)}: neither transaction can have come first`,
  ],
  "rw realtime": (say, missed, order) => [
    "stale read",
    `${say.actor(missed.from)} ${say.staleRead(missed)}, ${say.gap(order, "after")} ${say.client(missed.to)}'s ${say.write} of ${say.value(missed.toStep)}${say.at(missed.to)} had been acknowledged`,
  ],
  "rw process": (say, missed) => [
    "own write missed",
    `${say.actor(missed.from)} ${say.staleRead(missed)} after its own ${say.write} of ${say.value(missed.toStep)}${say.at(missed.to)} had been acknowledged`,
  ],
  "rw wr process": missedAfterSeen,
  "rw wr realtime": missedAfterSeen,
  "rw process wr": (say, missed, _, seen) => [
    "causality violation",
    `${say.who(missed.from)} saw ${say.whoseEffect(seen.fromStep)}, but not that client's earlier ${say.effect(missed.toStep)}${say.at(missed.to)}`,
  ],
  "rw wr rw wr": (say, missed, otherSeen, otherMissed, seen) => [
    "long fork",
    `${say.who(missed.from)} saw ${say.whoseEffect(seen.fromStep)} but not ${say.whoseEffect(missed.toStep)}, and ${say.who(otherSeen.to)} saw ${say.whoseEffect(otherSeen.fromStep)} but not ${say.whoseEffect(otherMissed.toStep)}: they disagree on which transaction came first`,
  ],
  "wr wr": (say, first, second) => [
    "circular information flow",
    `${say.who(first.from)} saw ${say.whoseEffect(second.fromStep)}, and ${say.who(first.to)} saw ${say.whoseEffect(first.fromStep)}: neither transaction can have come first`,
  ],
  "ww process": writesReversed,
  "ww realtime": writesReversed,
  "wr process": seenTooEarly,
  "wr realtime": seenTooEarly,
};

/** A sentence spells out a cycle up to this length. */
const maxClauses = 4;

export function describeCycle(say: Describer, { edges: cycle, support, isOneCase = false }: Cycle): Description {
  const rotations = isOneCase || cycle.length > maxClauses ? 0 : cycle.length;
  for (let first = 0; first < rotations; first++) {
    const edges = rotated(cycle, first);
    const described = patterns[edges.map(({ kind }) => kind).join(" ")]?.(say, ...edges);
    if (described !== undefined) return { name: described[0], message: asMessage(described[1]), edges };
  }

  if (isOneCase) {
    const message = asMessage(
      disagreementOf(say, cycle, support) ??
        `every order of the ${say.write}s makes a cycle. In one order, ${cycleText(say, cycle)}`,
    );
    return { name: "conflicting writes", message, edges: cycle };
  }

  const firstMiss = cycle.findIndex(({ kind }) => kind === "rw");
  const edges = rotated(cycle, Math.max(0, firstMiss));
  const subject = edges.length === 2 ? "Neither of two" : `None of ${edges.length}`;
  return {
    name: nameOf(edges),
    message: `${subject} transactions can have come first: ${cycleText(say, edges)}.`,
    edges,
  };
}

/** A disagreement involves at most two writes, and two reads in each of two sessions. */
const maxStepsOfDisagreement = 6;

/** The clause for sessions that meet two values of one register in opposite orders, or null. */
function disagreementOf(say: Describer, edges: readonly Edge[], steps: readonly number[]): string | null {
  if (say.isList || steps.length > maxStepsOfDisagreement || edges.every(({ kind }) => kind !== "process")) return null;

  const { history, transactionOf } = say.facts;
  if (new Set(steps.map((step) => history.key[step])).size > 1) return null;
  const client = (step: number): string => say.client(transactionOf[step] ?? 0);
  const isSame = (step: number, otherStep: number): boolean =>
    lastValueOf(history, step) === lastValueOf(history, otherStep);
  const actionText = (step: number): string =>
    `${history.isWrite[step] === 1 ? "wrote" : "read"} ${say.value(step)}${say.atStep(step)}`;

  const pairs = steps.flatMap((first) =>
    steps
      .filter((next) => first < next && client(first) === client(next) && !isSame(first, next))
      .map((next) => ({ first, next, text: `${client(first)} ${actionText(first)} and then ${actionText(next)}` })),
  );

  for (const { first, next, text } of pairs) {
    const opposite = pairs.find((pair) => isSame(pair.first, next) && isSame(pair.next, first));
    if (opposite === undefined) continue;
    return client(first) === client(opposite.first)
      ? `${client(first)} saw an old value of ${say.key(first)} return: it ${actionText(first)}, then ${actionText(next)}, and then ${actionText(opposite.next)}`
      : `two clients disagree on the order of the writes to ${say.key(first)}: ${text}, but ${opposite.text}`;
  }
  return null;
}

/** Lists the dependencies of a short cycle. Of a long one, it gives the first and counts the rest. */
function cycleText(say: Describer, edges: readonly Edge[]): string {
  const clauses = edges
    .slice(0, edges.length > maxClauses ? 1 : undefined)
    .map((edge) => `${say.who(edge.from)} ${say.reason(edge)}`);
  if (edges.length > maxClauses)
    clauses.push(`${edges.length - 1} more dependencies lead back to ${say.who(edges[0]?.from ?? 0)}`);
  return clauses.map((clause, at) => (at > 0 && at === clauses.length - 1 ? `and ${clause}` : clause)).join(", ");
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
