// The checker of effects against a search through all ways in which a correct application could have behaved.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import { type HistoryEvent, type Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { operation } from "../../../checker/testing/builders.js";
import { effectsModel } from "./checker.js";
import { deliveries, effectsAwaited, effectsPromised, serviceCalled, type EffectsPromise } from "./events.js";

const ids = [1_100_000_001, 1_100_000_002, 1_100_000_003];

function drawSubmits(random: Random): readonly Operation[] {
  const keys = ids.map(() => random.pick(["a", "a", "b"]));
  return Array.from({ length: random.integer(1, 5) }, (_, index) => {
    const choice = random.integer(0, ids.length - 1);
    const outcome = random.pick(["ok", "ok", "ok", "fail", "info"] as const);
    const returnNs = outcome === "info" ? null : 10 * (index + random.pick([0, 0, 1, 3])) + index + 1;
    return operation(index, "submit", ids[choice] ?? 0, null, 10 * index, returnNs, {
      outcome,
      key: keys[choice] ?? "",
    });
  });
}

/**
 * Each way in which the submits can have been applied, as the ids in the order in which the application has stored them.
 * An acknowledged submit is applied within its interval, an indeterminate one at any later time or never.
 */
function* storedOrders(left: readonly Operation[], stored: readonly Operation[] = []): Generator<readonly Operation[]> {
  if (left.every(({ outcome }) => outcome !== "ok")) yield stored;

  for (const next of left) {
    const mustWait = left.some(({ outcome, returnNs }) => outcome === "ok" && (returnNs ?? Infinity) < next.callNs);
    if (next.outcome === "fail" || mustWait) continue;
    const isNew = stored.every(({ input }) => input !== next.input);
    yield* storedOrders(
      left.filter((other) => other !== next),
      isNew ? [...stored, next] : stored,
    );
  }
}

function keepsPromise(stored: readonly Operation[], effects: readonly number[], { delivery, ordered }: EffectsPromise) {
  const firstEffects = [...new Set(effects)];
  const withEffect = stored.filter(({ input }) => effects.includes(Number(input)));
  const placeOf = ({ input }: Operation): number => firstEffects.indexOf(Number(input));
  const isInOrder = withEffect.every((first, index) =>
    withEffect.slice(index).every((second) => first.key !== second.key || placeOf(first) <= placeOf(second)),
  );

  if (withEffect.length < firstEffects.length) return false;
  if (delivery !== "at-most-once" && withEffect.length < stored.length) return false;
  if (delivery !== "at-least-once" && firstEffects.length < effects.length) return false;
  return isInOrder || !ordered;
}

/** The end of a run whose effects have come from the promise's source. */
function endOf(submits: readonly Operation[], effects: readonly number[], promise: EffectsPromise) {
  const promised: HistoryEvent = { time: 0, ...effectsPromised.of(promise) };
  const awaited: HistoryEvent = { time: 900, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 1 }) };
  if (promise.source === "service") {
    const calls = effects.map((id, index): HistoryEvent => {
      const detail = { caller: "n1", method: "POST", path: "/", ids: [id], result: "carried-out" } as const;
      return { time: 500 + index, ...serviceCalled.of(detail) };
    });
    return { operations: submits, events: [promised, ...calls, awaited] };
  }

  // Only the mark of a final read is needed of the listings' calls.
  const finalCall = { type: "invoke", phase: "final-read" } as HistoryEvent;
  const listings = ["a", "b"].map((key, index) =>
    operation(submits.length + index, "effects", null, effects, 500, 501, { key, callEvent: 1 }),
  );
  return { operations: [...submits, ...listings], events: [promised, finalCall, awaited] };
}

test("a history has a violation exactly if no correct application could have caused its effects", () => {
  const seenClasses = new Set<string>();

  for (let seed = 1; seed <= cases(30_000); seed++) {
    const random = createRandom(seed, "effects");
    const submits = drawSubmits(random);
    const submitted = submits.map(({ input }) => Number(input));
    const effects = Array.from({ length: random.integer(1, 3) }, () => random.pick(submitted));
    const source = random.pick(["service", "client"] as const);
    const promise = { delivery: random.pick(deliveries), ordered: random.chance(0.6), source };

    const run = { mode: "run", initial: null, faults: [], ...endOf(submits, effects, promise) } as const;
    const { valid, violations = [] } = effectsModel.checker.check(run);

    const isPossible = [...storedOrders(submits)].some((stored) => keepsPromise(stored, effects, promise));
    expect(valid !== false, `seed ${seed}`).toBe(isPossible);
    for (const violation of violations) seenClasses.add(violation.class);
  }

  expect([...seenClasses].toSorted()).toEqual([
    "duplicate effect",
    "effect of a refused submit",
    "lost effect",
    "reordered effect",
  ]);
});
