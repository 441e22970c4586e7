import { expect, test } from "vitest";
import { judge, linearizable } from "../../checker/index.js";
import { History, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { withInitialValueCause } from "./initial-value-cause.js";

/** The messages of the violations in a history of one client, which calls these operations in turn. */
function messagesOf(...operations: readonly (readonly ["get" | "put", JsonValue])[]): string {
  const events = operations.flatMap(([name, value], index): HistoryEvent[] => {
    const common = { process: 0, function: name, key: "k0" };
    return [
      { ...common, type: "invoke", time: 10 * index, thread: 0, node: null, input: name === "put" ? value : null },
      { ...common, type: "ok", time: 10 * index + 5, output: name === "put" ? null : value },
    ];
  });
  const history = History.of(events);
  const verdict = judge({ mode: "history", events: history, checker: linearizable("cas-register"), initial: null });

  expect(verdict.valid).toBe(false);
  return JSON.stringify(withInitialValueCause(verdict, history, null).violations.map(({ message }) => message));
}

test("a client that answers 0 for an absent key is told to set initialValue", () => {
  expect(messagesOf(["get", 0], ["put", 7], ["get", 7])).toContain("the client answers 0 for a key that nobody");
});

test("an invented value gets no such excuse if the client does answer null", () => {
  expect(messagesOf(["get", null], ["put", 7], ["get", 0])).not.toContain("initialValue");
});

test("a stale read gets no such excuse", () => {
  expect(messagesOf(["put", 7], ["put", 8], ["get", 7])).not.toContain("initialValue");
});
