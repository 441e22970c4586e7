// A drain is a dequeue for each element, and one that found nothing, each at some moment of the
// drain.
import { expect, test } from "vitest";
import { read, rows } from "../testing/read.js";

const put = (value: number) =>
  `{:type :invoke, :process 9, :f :enqueue, :value ${value}}\n{:type :ok, :process 9, :f :enqueue, :value ${value}}\n`;
const drain = (type: string, value: string) =>
  `{:type :invoke, :process 0, :f :drain, :value nil}\n{:type ${type}, :process 0, :f :drain, :value ${value}}\n`;
const dequeues = (text: string) => {
  const document = read(text, { model: "unordered-queue" });
  return {
    processes: document.operations.filter(({ function: name }) => name === "dequeue").map(({ process }) => process),
    answers: rows(document).flatMap(([name, , , output, outcome]) => (name === "dequeue" ? [[outcome, output]] : [])),
  };
};

test("a drain answers its elements, then that there are no more", () => {
  expect(dequeues(put(1) + put(2) + drain(":ok", "[2 1]"))).toEqual({
    processes: [0, 1000, 2000],
    answers: [
      ["ok", 2],
      ["ok", 1],
      ["ok", null],
    ],
  });
  expect(dequeues(drain(":ok", ":exhausted")).answers).toEqual([["ok", null]]);
});

test("an indeterminate drain may have taken whatever is not seen elsewhere", () => {
  const text = put(1) + put(2) + put(3) + drain(":info", ":timed-out") + drain(":ok", "[3]");
  expect(dequeues(text).answers).toEqual([
    ["info", null],
    ["info", null],
    ["ok", 3],
    ["ok", null],
  ]);
});

test("a drain that failed took nothing", () => {
  expect(rows(read(put(1) + drain(":fail", "nil")))[1]).toEqual(["drain", null, null, null, "fail", 3, 4]);
});
