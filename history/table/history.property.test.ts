// A packed history holds exactly what its file holds, and its queries agree with brute force.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import { canonical } from "../canonical.js";
import { digestOf } from "../digest.js";
import type { HistoryEvent } from "../event.js";
import { formatEvent } from "../jsonl.js";
import { outcomes, type JsonValue, type Operation } from "../operation.js";
import { operationsOf } from "../operations.js";
import { History } from "./history.js";

const awkward: readonly unknown[] = [
  -0,
  -1,
  0.5,
  2 ** 31 - 1,
  2 ** 31,
  2 ** 32,
  1e300,
  "",
  "1",
  "\ud800",
  true,
  false,
  [],
  {},
  [[], [null]],
  JSON.parse('{"a":1,"__proto__":{"b":2},"c":3}'),
  { b: 1, 2: 2, a: 3, gone: undefined },
];
const value = fc.oneof(fc.constantFrom(...awkward), fc.jsonValue({ maxDepth: 2 })) as fc.Arbitrary<JsonValue>;
const keys: readonly unknown[] = ["k", "1", 1, null, "null", 0, -0, [1], {}, { gone: undefined }, { a: [1] }];

/** A step of a thread calls or completes, whichever is next. Equal times are common, as in other tools' files. */
const step = fc.record({
  thread: fc.nat(4),
  afterNs: fc.constantFrom(0, 0, 1, 7, 2 ** 33),
  key: fc.constantFrom(...(keys as readonly JsonValue[])),
  value,
  type: fc.constantFrom(...outcomes),
  hasMore: fc.boolean(),
  count: fc.nat(3),
});
type DrawnEvent = typeof step extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function eventsOf(steps: readonly DrawnEvent[]): HistoryEvent[] {
  const open = new Map<number, { process: number; function: string; key: JsonValue }>();
  let time = 0;
  return steps.map(({ thread, afterNs, key, value: carried, type, hasMore, count }, at): HistoryEvent => {
    time += afterNs;
    if (thread === 4)
      return { type: "runner", time, what: "nemesis", detail: { function: "start", type: "info", value: carried } };
    const about = open.get(thread);
    if (about !== undefined) {
      open.delete(thread);
      const more = hasMore ? { attempts: count, error: `error ${count}`, systemIndex: count * 2 ** 30 } : {};
      return { type, time, ...about, output: carried, ...more };
    }
    const process = hasMore ? at : -at - 1;
    const name = `f${count}`;
    open.set(thread, { process, function: name, key });
    const more = hasMore ? ({ intended: Math.floor((time * count) / 2), phase: "load" } as const) : {};
    const node = count === 0 ? null : `n${thread}`;
    return { type: "invoke", time, process, thread, node, function: name, key, input: carried, ...more };
  });
}

function packed(events: readonly HistoryEvent[]): History {
  const history = new History();
  for (const event of events) history.append(event);
  return history;
}

const stored = (events: readonly HistoryEvent[]) =>
  events.map((event) => JSON.parse(formatEvent(event)) as HistoryEvent);
const histories = fc.array(step, { maxLength: 30, size: "max" }).map(eventsOf);

function expectSameAsFile(events: readonly HistoryEvent[]): void {
  const history = packed(events);
  const lines = stored(events);
  expect(history.eventList().map(formatEvent).join("")).toBe(events.map(formatEvent).join(""));
  expect(JSON.stringify(history.operationList())).toBe(JSON.stringify(operationsOf(lines)));
  expect(digestOf(history)).toBe(digestOf(operationsOf(lines)));
}

test("a history gives back the events and operations of its lines", async () => {
  await fc.assert(
    fc.property(histories, (events) => {
      expectSameAsFile(events);
      // A text would not show an undefined field.
      expect(packed(events).others).toStrictEqual(stored(events).filter(({ type }) => type === "runner"));
    }),
    { numRuns: cases(400) },
  );
});

test("so does a history of several pages", async () => {
  const steps = await fc.sample(step, { numRuns: 40, seed: 1 });
  expectSameAsFile(eventsOf(Array.from({ length: 105 }, () => steps).flat()));
});

test("a later change of an appended event does not reach the history", () => {
  const list = [1];
  const about = { time: 0, process: 0, function: "put" };
  const history = packed([
    { type: "invoke", ...about, thread: 0, node: null, key: list, input: list },
    { type: "ok", ...about, key: list, output: list },
    { type: "runner", time: 0, what: "nemesis", detail: { function: "start", type: "info", value: list } },
  ]);
  list.push(2);
  expect([history.at(0), ...history.others]).toMatchObject([
    { key: [1], input: [1], output: [1] },
    { detail: { value: [1] } },
  ]);
});

test("open operations and the parts of keys are those that brute force finds", async () => {
  await fc.assert(
    fc.property(histories, fc.nat(), fc.nat(), fc.nat(2), (events, one, other, shift) => {
      const lines = stored(events);
      const operations = operationsOf(lines);
      const times = lines.map((event) => ("time" in event ? event.time : 0));
      const picked = [one, other].map((place) => (times[place % times.length] ?? 0) + shift - 1);
      const fromNs = Math.min(...picked);
      const untilNs = Math.max(...picked);
      const isOpen = ({ callNs, returnEvent }: Operation): boolean =>
        callNs <= untilNs && (times[returnEvent ?? -1] ?? Infinity) >= fromNs;
      const byKey = [...new Set(operations.map(({ key }) => canonical(key)))].map((name) => [
        name,
        operations.flatMap(({ key, index }) => (canonical(key) === name ? index : [])),
      ]);
      for (const history of [packed(events), History.of(lines)]) {
        expect(history.openBetween(fromNs, untilNs)).toBe(operations.filter(isOpen).length);
        const parts = history
          .byKey()
          .map((part) => [canonical(part.key), [...part.operations].map(({ index }) => index)]);
        expect(parts).toEqual(byKey);
      }
    }),
    { numRuns: cases(400) },
  );
});

test("two digests are equal exactly if the operations mean the same", () => {
  const about = { time: 0, process: 0, function: "put", key: "k" };
  const [first] = operationsOf([{ type: "invoke", ...about, thread: 0, node: null, input: null }]);
  const digest = (change: object): string => digestOf(first === undefined ? [] : [{ ...first, ...change }]);
  const values = [null, 0, "0", "", [], {}, [0], [[0]], [[], 0], ["a", 0], { a: 0 }, "ab", ["a", "b"], true, false];
  const changes = [
    ...values.map((input) => ({ input })),
    { output: 0 },
    { key: "l" },
    { function: "get" },
    { process: 1 },
    { callNs: 1 },
    { returnNs: 1 },
    { outcome: "ok" },
    // They differ only behind the first buffer.
    ...["a", "b"].map((last) => ({ input: "x".repeat(40_000) + last })),
  ];
  expect(new Set(changes.map(digest)).size).toBe(changes.length);
  expect(digest({ input: { a: -0, b: { c: 1, d: 2, e: 3 } } })).toBe(
    digest({ input: { b: { e: 3, c: 1, d: 2 }, a: 0 } }),
  );
});
