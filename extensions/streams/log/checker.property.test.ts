// The checker against a search through all logs that could explain a small history.
import { expect, test } from "vitest";
import type { Recorded } from "../../../checker/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { checkOffsetLog, offsetLog } from "./checker.js";
import type { Pair } from "./operations.js";

const offsets = [0, 1, 2, 3, 4];
const values: readonly JsonValue[] = ["a", ["b"], 1];
const lastNs = 20;

/** Answers from one log, of which a few are changed. */
function historyOf(random: Random): readonly Operation[] {
  const places = random.shuffle(offsets);
  const log = values.map((value, at): Pair => [places[at] ?? 0, value]).toSorted(([one], [other]) => one - other);
  const mostly = <Value>(value: Value, others: readonly Value[]) => (random.chance(0.06) ? random.pick(others) : value);
  const sends = mostly(log, [log.toReversed()]).map(([offset, input], at) => {
    const outcome = mostly<Operation["outcome"]>(random.pick(["ok", "ok", "info"]), ["fail"]);
    const [process, lastsNs] = outcome === "ok" && random.chance(0.6) ? [0, 1] : [1 + at, random.integer(1, 9)];
    return {
      function: "send",
      input,
      output: outcome === "ok" ? mostly(offset, offsets) : null,
      outcome,
      process,
      callNs: 2 * at,
      lastsNs,
    };
  });
  const polls = [4, 5, 6].map((process) => {
    const input = random.integer(0, 2);
    const part = log.filter(([offset]) => mostly(offset >= input, [true, false])).slice(0, random.integer(0, 4));
    const output = part.map(([offset, value]) => [
      mostly(offset, offsets),
      structuredClone(mostly(value, [...values, "1"])),
    ]);
    return {
      function: "poll",
      input,
      output,
      outcome: "ok" as const,
      process,
      callNs: random.integer(1, 9),
      lastsNs: random.integer(1, 9),
    };
  });
  return [...sends, ...polls]
    .toSorted((one, other) => one.callNs - other.callNs)
    .map(({ lastsNs, ...one }, index) => {
      const returnNs = one.outcome === "info" ? null : one.callNs + lastsNs;
      return { ...one, index, key: "k", node: null, error: null, returnNs, callEvent: 0, returnEvent: 0 };
    });
}

type Placed = readonly (readonly [offset: number, send: Operation])[];

/** Whether some log gives each answer. Each send is in it at most once. */
function hasLog(
  operations: readonly Operation[],
  [send, ...rest] = operations.filter((one) => one.function === "send"),
  log: Placed = [],
): boolean {
  if (send === undefined)
    return operations.every((one) =>
      fits(
        one,
        log.toSorted(([low], [high]) => low - high),
      ),
    );
  const free = offsets.filter((offset) => log.every(([taken]) => taken !== offset));
  const possible = free.filter((offset) => send.outcome === "info" || send.output === offset);
  return (
    (send.outcome !== "ok" && hasLog(operations, rest, log)) ||
    possible.some((offset) => hasLog(operations, rest, [...log, [offset, send]]))
  );
}

function fits({ function: name, outcome, input, output, process, index, returnNs }: Operation, log: Placed): boolean {
  if (outcome !== "ok") return true;
  if (name === "send")
    return log.every(
      ([offset, send]) =>
        send.process !== process || send.outcome !== "ok" || send.index >= index || offset < Number(output),
    );
  const part = log.filter(([offset]) => offset >= Number(input)).slice(0, (output as readonly Pair[]).length);
  const expected = part.map(([offset, send]) => [offset, send.input]);
  return (
    part.every(([, send]) => send.callNs <= Number(returnNs)) && JSON.stringify(expected) === JSON.stringify(output)
  );
}

const runOf = (operations: readonly Operation[]): Recorded => ({
  mode: "history",
  initial: null,
  operations,
  events: [],
  faults: [],
});
const opened = (one: Operation): Operation => ({
  ...one,
  outcome: "info",
  output: null,
  returnNs: null,
  returnEvent: null,
});

test("it rejects exactly the histories that no log explains, and the named operations alone prove it", () => {
  const seen = new Set<unknown>();
  for (let seed = 0; seed < cases(20_000, 600); seed++) {
    const operations = historyOf(createRandom(seed, "log"));
    const { valid, violations } = checkOffsetLog(runOf(operations));
    expect(valid !== false, `seed ${seed}`).toBe(hasLog(operations));
    seen.add(valid);
    for (const { operations: named, fingerprint } of violations) {
      seen.add(fingerprint);
      const alone = operations.map((one) => (named.includes(one.index) ? one : opened(one)));
      expect(hasLog(alone), `seed ${seed}: ${fingerprint}`).toBe(false);
    }
  }
  // Three verdicts, and nine kinds of contradiction.
  expect(seen.size).toBe(12);
});

test("it rejects a growing history as soon as no log explains it", () => {
  for (let seed = 0; seed < cases(5_000, 150); seed++) {
    const whole = historyOf(createRandom(seed, "log"));
    const soFar = [] as Operation[];
    for (let nowNs = seed % 2; nowNs <= lastNs; nowNs += 2) {
      for (const one of whole)
        if (one.callNs <= nowNs) soFar[one.index] = (one.returnNs ?? Infinity) <= nowNs ? one : opened(one);
      expect(offsetLog.checkPrefix?.(runOf(soFar)).valid, `seed ${seed} at ${nowNs}`).toBe(hasLog(soFar));
    }
  }
});
