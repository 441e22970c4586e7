// Adds the assertions of nodes to a valid run, and judges it.
import { expect, test } from "vitest";
import type { HistoryEvent, NodeDetails } from "../../history/index.js";
import { faultSpans } from "../common/faults.js";
import { endNs, judged, run, withEvent } from "../testing/changed-runs.js";
import { reachedAssertions, unmetAssertions } from "./assertions.js";

function said(state: NodeDetails["assertion"]["state"], id: string, node = "n1", time = endNs + 1): HistoryEvent {
  const detail = { state, id, line: `"${id}" at main.go:14, with {}` };
  return { type: "node", time, node, what: "assertion", expected: state !== "failed", detail };
}

test("a run without a line of an SDK says nothing about assertions", () => {
  expect(JSON.stringify(judged({}))).not.toMatch(/assertion/i);
});

test("a valid verdict counts each assertion once, and an unmet one leaves it valid", () => {
  const events = [said("reached", "a"), said("reached", "a", "n2"), said("unmet", "b"), said("declared", "c")];
  const { valid, summary } = judged(withEvent(...events));
  expect(valid).toBe(true);
  expect(summary).toMatch(/ Assertions: 1 reached, 0 failed\.$/);
  expect(judged(withEvent(said("declared", ""))).summary).toMatch(/ Assertions: 0 reached, 0 failed\.$/);
});

test("an assertion is not tested unless some node has met it", () => {
  const events = [said("unmet", "a"), said("unmet", "b"), said("unmet", "b", "n2"), said("reached", "a", "n2")];
  expect(reachedAssertions(events)).toEqual(["a"]);
  expect(unmetAssertions(events)).toEqual([
    { id: "assertion b", topic: "unmet assertions", message: 'The assertion "b" was never met.' },
  ]);
});

test.for(["run", "history"] as const)("each failed assertion is one violation, named by its id: %s", (mode) => {
  const { violations } = judged({
    ...withEvent(said("failed", "a"), said("failed", "a", "n2"), said("failed", "b")),
    mode,
  });
  expect(violations.map(({ class: name, fingerprint }) => [name, fingerprint])).toEqual([
    ["assertion", "assertion/assertions/a"],
    ["assertion", "assertion/assertions/b"],
  ]);
  expect(violations[0]?.message).toMatch(
    /^At [\d.]+ s, during no fault, node n1 failed the assertion "a" at main\.go:14, with \{\}\.$/,
  );
});

test("a violation names the fault that was on", () => {
  const { fault, kind, confirmedOn } = faultSpans(run.events)[0] ?? expect.fail("the run has no fault");
  const at = run.events.findIndex((event) => event.type === "fault" && event.stage === "confirmed-on");
  const { violations } = judged({ events: run.events.toSpliced(at, 0, said("failed", "a", "n1", confirmedOn ?? 0)) });
  expect(violations[0]?.message).toContain(`during fault ${fault} (${kind}), node n1`);
});

test("an excused failure is a warning, and hides no later one", () => {
  const { valid, warnings } = judged(withEvent(said("excused", "a")));
  expect([valid, warnings]).toEqual([true, ['n1 had a reason to fail "a" at main.go:14, with {}']]);
  expect(judged(withEvent(said("excused", "a"), said("failed", "a"))).valid).toBe(false);
});
