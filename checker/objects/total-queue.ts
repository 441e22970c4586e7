// Each acknowledged message comes out of its queue, and only messages that a client has sent do. Times do not count.
// The definition is that of Jepsen's total-queue: https://jepsen-io.github.io/jepsen/jepsen.checker.html#var-total-queue
import { itemAt, findLast, type Operation, type Sequence } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import type { Recorded } from "../common/judge-input.js";
import { answered, keysIn, selected } from "../common/keys.js";
import { sequencesOf } from "../common/packed-run.js";
import { emptyList, isEnqueue } from "../common/model-traits.js";
import { anyShape, isSome, shapedModel, takes } from "../common/shapes.js";
import { show } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type UnknownReason, type Violation } from "../common/verdict.js";
import { PlacesByValue } from "../engines/direct/places-by-value.js";
import type { Clock } from "../explain/moments.js";
import { subject } from "../explain/describe-claims.js";
import { endNs, maxShown, describeWith } from "./common.js";

const name = "total-queue";

/** The operations of one message. */
type Message = { attempts: number; acknowledged: readonly Operation[]; taken: readonly Operation[] };

function* messagesIn(operations: Sequence<Operation>): Generator<Message> {
  const mentions = new PlacesByValue(operations.length);
  for (let place = 0, one; (one = operations.at(place)) !== undefined; place++)
    mentions.add(isEnqueue(one) ? one.input : one.output, place);
  for (const [number, value] of mentions.values.entries()) {
    const own = value === null ? [] : mentions.placesOf(number).map((place) => itemAt(operations, place));
    const ok = (called: string) => own.filter((one) => one.outcome === "ok" && one.function === called);
    yield { attempts: own.filter(isEnqueue).length, acknowledged: ok("enqueue"), taken: ok("dequeue") };
  }
}

const countOf = (missing: readonly Message[]): number =>
  missing.reduce((sum, { acknowledged, taken }) => sum + acknowledged.length - taken.length, 0);

const notDrained = "no client found the queue empty in the end, so it may still hold the missing messages";

const lossOf = ({ acknowledged, taken }: Message, clock?: Clock): Violation[] =>
  acknowledged.slice(taken.length, taken.length + 1).map((one) => {
    const but =
      taken.length === 0
        ? "no dequeue returned it"
        : `only ${taken.length} of its ${acknowledged.length} acknowledged copies came out`;
    const message = describeWith(clock, (at) => `The ${subject(one)} was acknowledged ${at(one)}, but ${but}.`);
    return violationAt("lost write", [name, "lost"], [one], message);
  });

function surpriseOf(one: Operation, clock?: Clock): Violation {
  const message = describeWith(
    clock,
    (at) => `The ${subject(one)} returned ${show(one.output)} ${at(one)}, which no client tried to enqueue.`,
  );
  return violationAt("value from nowhere", [name, "unexpected"], [one], message);
}

/**
 * The call of the last operation that found the queue empty for good: the end of a drain, or a last dequeue.
 * A message that was acknowledged later may still be in the queue.
 */
function emptiedNs(own: Sequence<Operation>): number {
  const last = findLast(own, (one) => !isEnqueue(one))?.index;
  const isEnd = ({ input, output, index }: Operation): boolean => output === null && (input !== null || index === last);
  return findLast(answered(own, "dequeue"), isEnd)?.callNs ?? -Infinity;
}

function check(run: Recorded): CheckerResult {
  const { clock } = run;
  const counts = { attempted: 0, acknowledged: 0, ok: 0, lost: 0, unexpected: 0, duplicated: 0, recovered: 0 };
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  for (const { operations: own } of keysIn(sequencesOf(run).operations)) {
    const missing: Message[] = [];
    const unexpected: Operation[] = [];
    for (const { attempts, acknowledged, taken } of messagesIn(own)) {
      if (acknowledged.length > taken.length) missing.push({ attempts, acknowledged, taken });
      if (attempts === 0) unexpected.push(...taken.slice(0, maxShown - unexpected.length));
      counts.attempted += attempts;
      counts.acknowledged += acknowledged.length;
      counts.ok += Math.min(attempts, taken.length);
      counts[attempts === 0 ? "unexpected" : "duplicated"] += Math.max(0, taken.length - attempts);
      counts.recovered += Math.max(0, Math.min(attempts, taken.length) - acknowledged.length);
    }
    const lost = countOf(missing);
    counts.lost += lost;
    const open = selected(own, (called, outcome) => called === "dequeue" && outcome === "info").length;
    const explanation = `messages that Jepsen counts as lost (${lost}) may have gone to indeterminate dequeues (${open})`;
    const emptyNs = emptiedNs(own);
    const gone = missing
      .map((one) => ({ ...one, acknowledged: one.acknowledged.filter((add) => endNs(add) < emptyNs) }))
      .filter(({ acknowledged, taken }) => acknowledged.length > taken.length);
    if (countOf(gone) > open) violations.push(...gone.slice(0, maxShown).flatMap((one) => lossOf(one, clock)));
    else if (lost > open) unknown.push(unknownReason("final-reads-missing", notDrained));
    else if (lost > 0) unknown.push(unknownReason("unknown-outcomes", explanation));
    violations.push(...unexpected.map((one) => surpriseOf(one, clock)));
  }
  const message = `Messages: ${counts.acknowledged} acknowledged, ${counts.lost} lost, ${counts.duplicated} duplicated, ${counts.recovered} delivered without an acknowledgement.`;
  return { ...resultOf(name, violations, counts, unknown), message };
}

export const totalQueue = shapedModel(
  { name, check, traits: { initial: emptyList, options: ["writeAnswer"], provesWrite: isEnqueue } },
  { enqueue: takes(isSome, "a message"), dequeue: anyShape },
);
