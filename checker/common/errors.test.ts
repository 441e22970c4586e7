// Shows that failed and unknown operations are counted by reason, those without one too.
import { expect, test } from "vitest";
import type { Operation } from "../../history/index.js";
import { countErrors, formatErrors } from "./errors.js";
import { historyOf } from "../testing/events-of.js";

const operation = (outcome: Operation["outcome"], error: string | null, returnEvent: number | null = 1): Operation => ({
  index: 0,
  process: 0,
  function: "get",
  key: "x",
  input: null,
  output: null,
  outcome,
  error,
  callNs: 0,
  returnNs: null,
  node: null,
  callEvent: 0,
  returnEvent,
});

test("errors are counted by outcome and reason, in rows and in a line for each outcome", () => {
  const closed = operation("info", "closed connection");
  const errors = countErrors(
    historyOf(
      [
        operation("ok", null),
        closed,
        operation("fail", "closed connection"),
        closed,
        operation("info", null, null),
        operation("fail", ""),
        closed,
      ].map((one, process) => ({ ...one, process })),
    ),
  );
  expect(errors).toEqual([
    { outcome: "fail", reason: "closed connection", count: 1 },
    { outcome: "fail", reason: "no reason was recorded", count: 1 },
    { outcome: "info", reason: "closed connection", count: 3 },
    { outcome: "info", reason: "no answer when the history ended", count: 1 },
  ]);
  expect(formatErrors(errors, 1)).toEqual([
    "failed: closed connection × 1 and 1 other reason",
    "indeterminate: closed connection × 3 and 1 other reason",
  ]);
});
