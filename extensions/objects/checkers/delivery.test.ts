import { expect, test } from "vitest";
import { failed, timedHistory, type Row } from "../../../checker/testing/timed-history.js";
import { untruthOf } from "../testing/true-claims.js";
import { checkDelivery } from "./delivery.js";

const enqueue = (message: number): Row => [1, "enqueue", message, null, message, message + 0.5];
const dequeue = (message: number | null): Row => [2, "dequeue", null, message, 5, 6];
const unknownDequeue: Row = [3, "dequeue", null, null, 0, null];
const isEmpty = (answer = true, node = "n1"): Row => [4, "is-empty", null, answer, 8, 9, { node }];

test.each<[string, readonly Row[], readonly string[]]>([
  ["messages may come again, in any order", [enqueue(2), dequeue(2), dequeue(1), dequeue(2), isEmpty()], []],
  ["a dequeue may miss a message that comes later", [[2, "dequeue", null, null, 2, 3], dequeue(1), isEmpty()], []],
  ["an indeterminate message need not come", [[5, "enqueue", 2, null, 2, null], dequeue(1), isEmpty()], []],
  ["an acknowledged message must come", [isEmpty()], ["lost write"]],
  ["a redelivery does not make up for a loss", [enqueue(2), dequeue(2), dequeue(2), isEmpty()], ["lost write"]],
  ["a failed dequeue explains no loss", [[2, "dequeue", null, null, 2, 3, failed], isEmpty()], ["lost write"]],
  ["an unknown dequeue leaves one loss open", [unknownDequeue, isEmpty()], ["weak"]],
  ["an unknown dequeue does no harm if nothing is missing", [unknownDequeue, dequeue(1), isEmpty()], []],
  ["a dequeue that finds nothing is no drain", [dequeue(null), isEmpty(false)], ["vacuous"]],
  ["a history without a drain is never valid", [dequeue(1)], ["vacuous"]],
  ["a drain before the last enqueue does not count", [dequeue(1), isEmpty(), enqueue(8)], ["vacuous"]],
  ["a node that is not empty may hold the message", [isEmpty(), isEmpty(false, "n2")], ["vacuous"]],
  ["no client enqueued a message", [dequeue(1), dequeue(7), isEmpty()], ["value from nowhere"]],
  [
    "a refused message must not come",
    [[1, "enqueue", 2, null, 2, 3, failed], dequeue(1), dequeue(2), isEmpty()],
    ["read of a failed write"],
  ],
  ["equal messages cannot be judged", [enqueue(1), dequeue(1), isEmpty()], ["not-applicable"]],
  ["other functions cannot be judged", [[2, "get", null, 1, 2, 3], dequeue(1), isEmpty()], ["malformed"]],
])("%s", (_, rows, expected) => {
  const { violations, unknown } = checkDelivery(timedHistory(enqueue(1), ...rows), null);
  expect([...violations.map((one) => one.class), ...unknown.map(({ code }) => code)]).toEqual(expected);
});

test("a node that was never asked makes the drain incomplete", () => {
  expect(checkDelivery(timedHistory(enqueue(1), isEmpty()), null, ["n1", "n2"])).toMatchObject({
    valid: "unknown",
    keys: [{ valid: "unknown" }],
  });
});

test("one unknown dequeue does not explain two losses, and the sentence is true", () => {
  const operations = timedHistory(unknownDequeue, enqueue(1), enqueue(2), isEmpty());
  const { violations } = checkDelivery(operations, null);
  expect(violations.map(({ message }) => message)).toEqual([
    "is-empty by process 4 (n1) returned true at 9.000 s, but enqueue 1 by process 1 was answered at 1.500 s, and no dequeue returned that message. In all, 2 acknowledged messages are missing, and indeterminate dequeues can have taken at most 1.",
  ]);
  const history = {
    operations,
    model: "unordered-queue",
    initial: null,
    clock: "times",
    attemptsOf: () => null,
  } as const;
  expect(violations.map((one) => untruthOf(one, history))).toEqual([null]);
});
