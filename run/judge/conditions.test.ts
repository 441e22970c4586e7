// Which faults a violation lists as its conditions. The faults are made up, and each has a trial of its own.
import { expect, test } from "vitest";
import { systemViolation, type FaultSpan, type Verdict } from "../../checker/index.js";
import type { History } from "../../history/index.js";
import { withConditions } from "./conditions.js";

const secondNs = 1e9;

/** The spans of a fault that counts as these kinds. It begins as many seconds into the run as its trial's number says. */
const faultIn = (trial: number, ...kinds: readonly string[]) =>
  kinds.map((kind) => ({ fault: trial, trial, kind, requested: trial * secondNs }) as FaultSpan);

function conditionsAfter(
  faults: readonly FaultSpan[],
  requests: readonly string[] = [],
  others: readonly object[] = [],
) {
  const violation = {
    ...systemViolation("lost write", "set", "element", 2.5 * secondNs, "It was lost."),
    trial: { trial: 2, family: "listed" },
    window: { fromNs: 0, likelyNs: 2 * secondNs, toNs: 2.5 * secondNs, requests },
  };
  const verdict = { violations: [violation], unknown: [] } as unknown as Verdict;

  return withConditions(verdict, { others } as unknown as History, faults).violations[0]?.window?.conditions;
}

test("the best trial's faults stand apart from the earlier ones, and later ones are left out", () => {
  const faults = [...faultIn(1, "partition"), ...faultIn(2, "kill-caller", "kill"), ...faultIn(3, "pause")];

  expect(conditionsAfter(faults, ["COMMIT"])).toEqual({
    within: ["kill-caller", "kill", "broken request COMMIT"],
    before: ["partition", "kill-caller", "kill"],
  });
});

test("the kill that comes with a damaged file does not count as one", () => {
  expect(conditionsAfter(faultIn(2, "damage-file", "kill"))?.within).toEqual(["damage-file"]);
});

test.each([
  ["a call that has failed is told apart from the point itself", "EIO", ["fault at sync log", "error at sync log"]],
  ["a call that was only held is no error", "hold", ["fault at sync log"]],
])("%s", (_, how, hits) => {
  const evidence = { nodes: { n1: { crash_point: "sync log" } } };
  const hit = { type: "fault", stage: "confirmed-on", fault: 2, spec: { how }, evidence };

  expect(conditionsAfter(faultIn(2, "crash-point"), [], [hit])?.within).toEqual(["crash-point", ...hits]);
});

test("a power cut counts as a kill too, so it fits a cause that shrinking has reduced to one", () => {
  expect(conditionsAfter(faultIn(2, "power-cut"))?.within).toEqual(["power-cut", "kill"]);
});

test("a window with several trials lists what all of those have done, and nothing from before it", () => {
  const faults = [...faultIn(1, "partition"), ...faultIn(2, "kill"), ...faultIn(3, "pause")];
  const trials = [2, 3].map((trial) => ({ trial, family: "listed" }));
  const violation = {
    ...systemViolation("lost write", "set", "element", 4 * secondNs, "It was lost."),
    trial: trials[1],
    window: { fromNs: 2 * secondNs, likelyNs: 3 * secondNs, toNs: 4 * secondNs, trials },
  };
  const verdict = { violations: [violation], unknown: [] } as unknown as Verdict;

  const { violations } = withConditions(verdict, { others: [] } as unknown as History, faults);

  expect(violations[0]?.window?.conditionsOfTrials).toEqual(["kill", "pause"]);
});

test.each([
  ["counts if it has dropped a write", [{ file: "log", what: "dropped" }], ["terminate", "power-cut", "kill"]],
  ["does not count if it has changed no file", [], ["terminate"]],
])("a power cut that was not confirmed %s", (_, files, within) => {
  const cut = { type: "fault", stage: "unconfirmed", kind: "power-cut", fault: 7, time: 2.2 * secondNs };
  const event = { ...cut, spec: { trial: 2 }, evidence: { nodes: { n1: { files } } } };

  expect(conditionsAfter(faultIn(2, "terminate"), [], [event])?.within).toEqual(within);
});
