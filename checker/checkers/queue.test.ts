// The exact results of the queue checker. The property tests compare it with the models.
import { expect, test } from "vitest";
import { linearizable } from "../built-in.js";
import { readHistory, type Operation } from "../../history/index.js";
import { judge } from "../judge.js";
import { failed, timedHistory as history } from "../testing/timed-history.js";
import { checkQueue } from "./queue.js";

const reported = (operations: readonly Operation[]) =>
  checkQueue(operations, null).violations.map((violation) => [violation.class, violation.sentence]);

test("an element that was there when a dequeue found nothing is lost, or came out late", () => {
  const lost = [
    [1, "enqueue", "a", null, 0, 1],
    [2, "dequeue", null, null, 2, 3],
  ] as const;
  const begins =
    'dequeue by process 2 returned null at 3.000 s, but enqueue "a" by process 1 was answered at 1.000 s, before the dequeue began at 2.000 s, and no dequeue that may have taken "a" had begun by then';
  expect(reported(history(...lost))).toEqual([["lost write", `${begins}; no later operation shows it.`]]);
  expect(reported(history(...lost, [3, "dequeue", null, "a", 4, 5]))).toEqual([
    ["stale read", `${begins}; dequeue by process 3 at 5.000 s shows it again.`],
  ]);
  expect(reported(history(...lost, [3, "dequeue", null, null, 2.5, null]))).toEqual([]);
  expect(reported(history(...lost, [3, "dequeue", null, "a", 2.5, 5]))).toEqual([]);
});

test("an element comes out no more often than it was put in, and not before", () => {
  const rows = [
    [1, "enqueue", "a", null, 0, 1],
    [2, "dequeue", null, "a", 2, 3],
    [3, "dequeue", null, "a", 4, 5],
  ] as const;
  expect(reported(history(...rows))).toEqual([
    [
      "resurrected write",
      'dequeue by process 3 returned "a" at 5.000 s, as dequeue by process 2 did at 3.000 s, though it was put in once at most.',
    ],
  ]);
  expect(reported(history(...rows, [4, "enqueue", "a", null, 0, null]))).toEqual([]);
  expect(reported(history([2, "dequeue", null, "b", 2, 3]))[0]?.[0]).toBe("value from nowhere");
  expect(reported(history([1, "enqueue", "b", null, 0, 1, failed], [2, "dequeue", null, "b", 2, 3]))[0]?.[0]).toBe(
    "read of a failed write",
  );
});

test("one lost element among fifty is found, although a search would not end", () => {
  const event = (type: string, process: number, f: string, value: string): string =>
    `{:type ${type}, :process ${process}, :f ${f}, :value ${value}}`;
  const elements = Array.from({ length: 50 }, (_, at) => at);
  const puts = elements.flatMap((at) => [":invoke", ":ok"].map((type) => event(type, 0, ":enqueue", String(at))));
  const drains = [
    event(":invoke", 1, ":drain", "nil"),
    event(":invoke", 2, ":drain", "nil"),
    event(":ok", 1, ":drain", `[${elements.slice(0, 20).join(" ")}]`),
    event(":ok", 2, ":drain", `[${elements.slice(21).join(" ")}]`),
  ];
  const document = readHistory([...puts, ...drains].join("\n"), { model: "unordered-queue" });
  if (document instanceof Error) throw document;
  const { events, model, initial } = document;
  const verdict = judge({
    mode: "history",
    events,
    checker: linearizable(model),
    initial,
    budget: { configurations: 100 },
  });
  expect(verdict.valid).toBe(false);
  expect(verdict.violations[0]?.sentence).toMatch(/enqueue 20 by process 0 .* no dequeue that may have taken 20/);
});
