import { expect, test } from "vitest";
import { convertedEvent } from "./earlier-events.js";

const exit = { type: "node", time: 1, node: "n1", what: "exited", expected: false };

test("the panic of an earlier exit becomes its last words", () => {
  const converted = convertedEvent({ ...exit, detail: { code: 2, panic: "panic: no leader" } });

  expect(converted["detail"]).toEqual({
    code: 2,
    last_words: { line: "panic: no leader", lines: ["panic: no leader"], ms_ago: 0 },
  });
});

test("a renamed cause gets its current name, in an exit and in the findings of a run", () => {
  const findings = { results: [{ unknown: [{ cause: "unknown-outcomes" }, { cause: "cut-short" }] }] };

  expect(convertedEvent({ ...exit, detail: { unknown: { cause: "boot-not-reset" } } })).toMatchObject({
    detail: { unknown: { cause: "state-not-reset" } },
  });
  expect(convertedEvent({ type: "phase", findings })).toMatchObject({
    findings: { results: [{ unknown: [{ cause: "indeterminate-operations" }, { cause: "cut-short" }] }] },
  });
});

test("the values of an operation stay as they are", () => {
  const answer = { type: "ok", output: { cause: "unknown-outcomes" } };

  expect(convertedEvent(answer)).toEqual(answer);
});
