// Checks a violation's claims and class against its history. It shares no code with the
// explanations, and follows the definitions in `explain/claims.ts`. It computes sets of reachable
// values, so it suits only small histories.
import { drainPlaceOf, type JsonValue, type Operation } from "../../../history/index.js";
import type { Claim } from "../../../checker/explain/claims.js";
import { describeClaims } from "../../../checker/explain/describe-claims.js";
import { canonical, fieldOf } from "../../../checker/common/values.js";
import type { Violation, ViolationClass } from "../../../checker/common/verdict.js";
import {
  type JudgedHistory,
  ObjectHistory,
  boundOf,
  exceeds,
  effectOf,
  seenBy,
  meant,
  saw,
  isOver,
} from "./object-history.js";

/** What is untrue about a violation, or null. */
export function untruthOf(violation: Violation, reported: JudgedHistory): string | null {
  const { claims } = violation;
  if (claims === undefined) return "its sentence is made of no claims";
  const { message } = describeClaims(claims, reported.operations, reported.clock);
  if (message !== violation.message) return `its claims say something else: ${message}`;
  const object = new ObjectHistory(violation, claims, reported);
  for (const claim of claims) {
    const isTrue = truths[claim.says] as (claim: Claim, object: ObjectHistory) => boolean;
    if (!isTrue(claim, object)) return `it is not true that: ${JSON.stringify(claim)}`;
  }
  return classes[violation.class]?.(object, new Set(claims.map(({ says }) => says)))
    ? null
    : `it is not a ${violation.class}`;
}

type Truths = {
  readonly [Says in Claim["says"]]: (claim: Extract<Claim, { readonly says: Says }>, object: ObjectHistory) => boolean;
};

/** A claim without an entry here does not compile. */
const truths: Truths = {
  answer: ({ operation }, object) => object.at(operation).outcome === "ok",
  "no order": ({ operations }, object) => object.judge(object.operations, operations) === "inconsistent",
  "no linearization": ({ operations }, object) => object.judge(object.operations, operations) !== "consistent",
  "unless denied": ({ operation }, object) => {
    const supposed = object.operations.map((one) =>
      one.index === operation ? { ...one, outcome: "info" as const, output: null, returnNs: null } : one,
    );
    return object.at(operation).outcome === "fail" && object.judge(supposed) === "consistent";
  },
  "unless again": (_, object) => {
    const again = object.operations
      .filter(({ outcome }) => outcome !== "fail")
      .map((one) => ({ ...one, index: -1 - one.index, outcome: "info" as const, output: null, returnNs: null }));
    // One repetition mostly does it; all of them at once are too many orders to try.
    const tries = [...again.map((one) => [one]), again];
    return tries.some((repeated) => object.judge([...object.operations, ...repeated]) === "consistent");
  },
  "contradicts itself": ({ operation }, object) => {
    const { function: name, input, output } = object.at(operation);
    const isEqual = canonical(fieldOf(output, "observed") ?? null) === canonical(fieldOf(input, "expected") ?? null);
    return (
      name === "cas" && fieldOf(output, "observed") !== undefined && isEqual !== (fieldOf(output, "status") === "ok")
    );
  },
  "from nowhere": ({ value, seenBy: observer }, object) => {
    const seen = object.at(observer);
    return saw(seen, value) && !object.reach(object.initial, object.begunBy(object.until(seen))).has(canonical(value));
  },
  denied: ({ value, seenBy: observer, operation }, object) => {
    const seen = object.at(observer);
    const denied = object.at(operation);
    const begun = object.begunBy(object.until(seen));
    return (
      begun.includes(denied) &&
      effectOf(denied) === null &&
      denied.outcome !== "info" &&
      meant(denied) === canonical(value) &&
      saw(seen, value) &&
      !object.reach(object.initial, begun).has(canonical(value))
    );
  },
  "time-out": ({ operation }, object) => {
    const { outcome, error } = object.at(operation);
    return outcome === "fail" && /time|deadline/i.test(error ?? "");
  },
  "sent again": ({ operation, attempts }, object) =>
    attempts > 1 && object.reported.attemptsOf(object.at(operation)) === attempts,
  "saw itself": ({ value, operation, since }, object) => {
    const one = object.at(operation);
    const own = meant(one);
    const others = object.begunBy(object.until(one)).filter((other) => other !== one);
    const text = canonical(value);
    const needed = one.function === "cas" ? effectOf({ ...one, outcome: "info" })?.from : null;
    if (own === null || !saw(one, value) || needed === undefined) return false;
    if (needed !== null && !object.reach(object.initial, others).has(needed)) return false;
    if (since !== undefined) {
      const alone = new ObjectHistory(object.violation, object.claims, {
        ...object.reported,
        operations: object.operations.filter((other) => other !== one),
      });
      return (
        isOver(object.at(since), one) && own === text && !alone.since(object.at(since), object.until(one)).has(text)
      );
    }
    return (
      !object.reach(object.initial, others, true).has(text) && object.reach(new Set([own]), others, true).has(text)
    );
  },
  "came of": ({ value, seenBy: observer, operation }, object) => {
    const seen = object.at(observer);
    return saw(seen, value) && object.at(operation).outcome === "info" && object.shows(seen, object.at(operation));
  },
  replaced: ({ value, by, before }, object) => {
    const one = object.at(by);
    const later = object.at(before);
    const text = canonical(value);
    const writers = object
      .begunBy(object.until(later))
      .filter((other) => other !== one && effectOf(other)?.to === text);
    return (
      isOver(one, later) &&
      (effectOf(one)?.to ?? text) !== text &&
      (object.initial.has(text) || writers.some((writer) => object.isBefore(writer, one))) &&
      !object.since(one, object.until(later)).has(text)
    );
  },
  "left behind": ({ value, by, before }, object) => {
    const one = object.at(by);
    const later = object.at(before);
    return isOver(one, later) && !object.since(one, object.until(later)).has(canonical(value));
  },
  "still there": ({ value, since, seenBy: observer }, object) => {
    const seen = object.at(observer);
    const one = since === null ? null : object.at(since);
    const there =
      one === null
        ? object.reach(object.initial, object.begunBy(object.until(seen)))
        : object.since(one, object.until(seen));
    return (one === null || isOver(one, seen)) && there.size === 1 && there.has(canonical(value));
  },
  "same replaced": ({ value, one, other, shownBy }, object) => {
    const both = [object.at(one), object.at(other)] as const;
    const text = canonical(value);
    const shown = shownBy === null ? null : object.at(shownBy);
    const untilNs = Math.max(...both.map((each) => each.returnNs ?? shown?.returnNs ?? Infinity));
    const writers = object.begunBy(untilNs).filter((writer) => effectOf(writer)?.to === text).length;
    const replaces = both.every((each) => effectOf(each, true)?.from === text);
    const happened = both[1].outcome === "ok" ? shown === null : shown !== null && object.shows(shown, both[1]);
    return both[0] !== both[1] && replaces && happened && writers + (object.initial.has(text) ? 1 : 0) === 1;
  },
  "seen too": ({ value, operation }, object) => saw(object.at(operation), value),
  gone: ({ operation, since, shownBy }, object) => {
    const missing = object.at(operation);
    const after = object.at(since);
    const shown = object.at(shownBy);
    const [value] = seenBy(shown);
    return (
      missing.outcome === "ok" &&
      effectOf(missing) !== null &&
      (missing === after || object.shows(after, missing)) &&
      isOver(after, shown) &&
      shown.function !== "get" &&
      value !== undefined &&
      !object.since(after, object.until(shown)).has(value)
    );
  },
  "not seen again": ({ value, after }, object) =>
    !object.operations.some((one) => one.callNs >= object.at(after).callNs && saw(one, value)),
  "never acknowledged": ({ operation, value }, object) => {
    const one = object.at(operation);
    return (
      one.outcome === "info" &&
      meant(one) === canonical(value) &&
      object.operations.some((observer) => saw(observer, value) && object.shows(observer, one))
    );
  },
  "may have come again": ({ operation, value, attempts, since }, object) => {
    const one = object.at(operation);
    const needed = one.function === "cas" ? effectOf({ ...one, outcome: "info" })?.from : null;
    if (typeof needed === "string" && !object.since(object.at(since), Infinity).has(needed)) return false;
    const isRepeated = one.outcome === "info" || (object.reported.attemptsOf(one) === attempts && (attempts ?? 1) > 1);
    return isRepeated && one.outcome !== "fail" && meant(one) === canonical(value);
  },
  "held twice": ({ operation, other, acquired, released, heldAtFirst }, object) => {
    const untilNs = object.at(operation).returnNs ?? -Infinity;
    const acquires = object.operations.filter(
      (one) => one.function === "acquire" && one.outcome === "ok" && (one.returnNs ?? Infinity) <= untilNs,
    );
    const releases = object.operations.filter(
      (one) => one.function === "release" && one.outcome !== "fail" && one.callNs <= untilNs,
    );
    const { initial } = object.reported;
    return (
      acquires.includes(object.at(operation)) &&
      (other === null ? acquires.length === 1 : other !== operation && acquires.includes(object.at(other))) &&
      acquires.length === acquired &&
      releases.length === released &&
      heldAtFirst === (initial !== null && initial !== false) &&
      acquired + (heldAtFirst ? 1 : 0) - released >= 2
    );
  },
  "no process held it": ({ operation, acquired, released, heldAtFirst }, object) => {
    const untilNs = object.at(operation).returnNs ?? -Infinity;
    const count = (name: string, isCounted: (one: Operation) => boolean): number =>
      object.operations.filter((one) => one.function === name && isCounted(one)).length;
    const { initial } = object.reported;
    return (
      released === count("release", (one) => one.outcome === "ok" && (one.returnNs ?? Infinity) <= untilNs) &&
      acquired === count("acquire", (one) => one.outcome !== "fail" && one.callNs <= untilNs) &&
      heldAtFirst === (initial !== null && initial !== false) &&
      released > acquired + (heldAtFirst ? 1 : 0)
    );
  },
  "never delivered": ({ operation, since, count, unknown }, object) => {
    const dequeues = object.operations.filter((one) => one.function === "dequeue");
    const missing = object.operations
      .filter((one) => one.function === "enqueue" && one.outcome === "ok" && isOver(one, object.at(operation)))
      .filter(({ input }) => !dequeues.some((one) => saw(one, input)));
    return missing.includes(object.at(since)) && exceeds(missing.length, { operation, count, unknown }, object);
  },
  "never out": ({ later, ...claim }, object) => {
    const isMissing = (put: Operation): boolean => !object.operations.some((one) => saw(one, put.input));
    const older = object.operations.filter((one) => one.function === "enqueue" && isOver(one, object.at(later)));
    const overtook = object.claims.find((one) => one.says === "overtook");
    return isMissing(object.at(overtook?.since ?? -1)) && exceeds(older.filter(isMissing).length, claim, object);
  },
  "copies left": (claim, object) => {
    const empty = object.at(claim.operation);
    const inside = object.operations.filter((one) => one.function === "enqueue" && isOver(one, empty)).map(meant);
    for (const value of object.begunBy(object.until(empty)).flatMap(seenBy))
      if (inside.includes(value)) inside.splice(inside.indexOf(value), 1);
    return empty.output === null && exceeds(inside.length, claim, object);
  },
  overtook: ({ operation, since, later }, object) =>
    saw(object.at(operation), object.at(later).input) && isOver(object.at(since), object.at(later)),
  "out later": ({ operation, after }, object) => {
    const second = object.at(operation);
    const first = object.at(after);
    const one = drainPlaceOf(first.input);
    const other = drainPlaceOf(second.input);
    const overtook = object.claims.find((claim) => claim.says === "overtook");
    const isLater = isOver(first, second) || (one?.drain === other?.drain && (one?.place ?? 0) < (other?.place ?? 0));
    return isLater && saw(second, object.at(overtook?.since ?? -1).input);
  },
  "no place": (_, object) =>
    object.judge(
      object.operations,
      object.operations.map(({ index }) => index),
    ) !== "consistent",
  "forked reads": ({ operation, other, holds, lacks }, object) => {
    const one = object.at(operation);
    const two = object.at(other);
    return saw(one, holds) && !saw(one, lacks) && saw(two, lacks) && !saw(two, holds);
  },
  skips: ({ operation, since, later }, object) => {
    const read = object.at(operation);
    const first = object.at(since);
    const second = object.at(later);
    return saw(read, second.input) && !saw(read, first.input) && isOver(first, second);
  },
  behind: ({ operation, since, added }, object) => {
    const answer = object.at(operation);
    const before = object.at(since);
    const adds = object.operations.filter((one) => one.function === "add" && one.outcome !== "fail");
    const sum = adds.reduce(
      (all, one) => all + (isOver(before, one) && isOver(one, answer) ? Number(one.input) : 0),
      0,
    );
    const gap = Number(answer.output) - Number(answer.input) - Number(before.output) - added;
    return isOver(before, answer) && sum === added && gap !== 0 && adds.every(({ input }) => Number(input) * gap <= 0);
  },
  "left in": ({ operation, value, since }, object) => {
    const empty = object.at(operation);
    const put = object.at(since);
    const begun = object.begunBy(object.until(empty)).filter((one) => one.function === "dequeue" && one !== empty);
    // Its only copy was returned by an answered dequeue.
    const isAccounted = object.operations.some((one) => saw(one, value));
    return (
      empty.outcome === "ok" &&
      empty.output === null &&
      meant(put) === canonical(value) &&
      isOver(put, empty) &&
      !begun.some((one) => (one.outcome === "info" && !isAccounted) || saw(one, value))
    );
  },
  "taken again": ({ operation, other, value, taken, put }, object) => {
    const text = canonical(value);
    const takers = object.operations.filter((one) => one.function === "dequeue" && saw(one, value));
    const { initial } = object.reported;
    const first = Array.isArray(initial) ? initial.filter((one: JsonValue) => canonical(one) === text).length : 0;
    const puts = object.operations.filter(
      (one) => one.function === "enqueue" && one.outcome !== "fail" && meant(one) === text,
    );
    return (
      operation !== other &&
      takers.includes(object.at(operation)) &&
      takers.includes(object.at(other)) &&
      takers.length === taken &&
      puts.length + first === put &&
      taken > put
    );
  },
  "holds twice": ({ operation, value }, object) =>
    seenBy(object.at(operation)).filter((seen) => seen === canonical(value)).length > 1,
  lacks: ({ operation, value, since }, object) => {
    const read = object.at(operation);
    const known = object.at(since);
    const knows = known.function === "add" ? meant(known) === canonical(value) : saw(known, value);
    return knows && isOver(known, read) && read.function === "get" && !saw(read, value);
  },
  "not gone": ({ operation, value, after }, object) =>
    saw(object.at(operation), value) && isOver(object.at(after), object.at(operation)),
  "shown again": ({ operation, value }, object) => saw(object.at(operation), value),
  "not shown again": ({ after, value }, object) =>
    !object.operations.some((one) => one.callNs > object.at(after).callNs && saw(one, value)),
  "too little": ({ operation, least }, object) => {
    const { output } = object.at(operation);
    return typeof output === "number" && output < least && least === boundOf(object, object.at(operation), "least");
  },
  "too much": ({ operation, most }, object) => {
    const { output } = object.at(operation);
    return typeof output === "number" && output > most && most === boundOf(object, object.at(operation), "most");
  },
  "less than before": ({ operation, before }, object) => {
    const later = object.at(operation);
    const earlier = object.at(before);
    const now = later.output;
    const then = earlier.output;
    const isLess =
      typeof now === "number" && typeof then === "number"
        ? now < then
        : seenBy(earlier).some((value) => !seenBy(later).includes(value));
    return isLess && isOver(earlier, later) && earlier.process === later.process;
  },
  // What logs say is looked at where there are logs: explain/log-evidence.test.ts,
  // decided-logs.test.ts.
  "log lacks writes": () => false,
  "log lacks": () => false,
  "log repeats": () => false,
  "log agrees": () => false,
};

type Classes = {
  readonly [Name in ViolationClass]?: (object: ObjectHistory, says: ReadonlySet<Claim["says"]>) => boolean;
};

/** What docs/verdict.md asks of each class. */
const classes: Classes = {
  "stale read": (object, says) => {
    const { culprit, operations } = object.violation;
    const answer = object.at(culprit ?? operations.at(-1) ?? -1);
    if (effectOf(answer) !== null && answer.function !== "dequeue") return says.has("not gone");
    if (says.has("no order")) return object.explainsEarlier(answer);
    return [
      "replaced",
      "left behind",
      "still there",
      "left in",
      "shown again",
      "less than before",
      "behind",
      "too little",
      "too much",
    ].some((fact) => says.has(fact as Claim["says"]));
  },
  "dirty read": (object, says) => {
    if (says.has("never acknowledged")) return says.has("left behind");
    const lacks = object.claims.find((claim) => claim.says === "lacks");
    const isAcknowledged = object.operations.some(
      (one) =>
        one.function === "add" &&
        one.outcome === "ok" &&
        lacks?.says === "lacks" &&
        meant(one) === canonical(lacks.value),
    );
    return says.has("not shown again") && !isAcknowledged;
  },
  "lost write": (_, says) =>
    (
      ["gone", "same replaced", "not shown again", "never delivered", "copies left", "too little", "too much"] as const
    ).some((one) => says.has(one)),
  "resurrected write": (_, says) =>
    says.has("saw itself") ||
    says.has("may have come again") ||
    says.has("sent again") ||
    says.has("unless again") ||
    says.has("holds twice") ||
    says.has("taken again") ||
    says.has("too much") ||
    says.has("too little"),
  "forked CAS": (object) =>
    object.claims.some(
      (claim) =>
        claim.says === "same replaced" &&
        [claim.one, claim.other].every((index) => object.at(index).function === "cas"),
    ),
  "read of a failed write": (_, says) => says.has("denied") || says.has("unless denied"),
  "value from nowhere": (_, says) => says.has("from nowhere") || says.has("too much") || says.has("too little"),
  "lock held twice": (_, says) => says.has("held twice"),
  "wrong answer": () => true,
  "replica divergence": () => false,
  crash: () => false,
  unavailable: () => false,
};
