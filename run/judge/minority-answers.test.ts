// Which answers count as those of a node without a majority. In each history, n1 answers a read from 2.0 s to 2.1 s.
import { expect, test } from "vitest";
import { faultSpans, systemViolation, type Verdict } from "../../checker/index.js";
import { operation } from "../../checker/testing/builders.js";
import { historyOf } from "../../checker/testing/events-of.js";
import type { HistoryEvent } from "../../history/index.js";
import { withMinorityAnswers } from "./minority-answers.js";

const secondNs = 1e9;

/** The events of a fault that takes effect at 1 s, and is healed at `untilS`. */
function fault(kind: string, targets: readonly string[], spec: object = {}, untilS = 3): readonly HistoryEvent[] {
  const stages = [
    ["requested", 1],
    ["confirmed-on", 1],
    ["heal-requested", untilS],
  ] as const;
  const common = { type: "fault", fault: 0, kind, targets, spec: { kind, ...spec }, evidence: {} };
  return stages.map(([stage, timeS]) => ({ ...common, stage, time: Math.round(timeS * secondNs) }) as HistoryEvent);
}

function isMarked(events: readonly HistoryEvent[], replicas = ["n1", "n2", "n3"]): boolean {
  const read = operation(0, "get", null, 1, 2 * secondNs, 2.1 * secondNs, { node: "n1" });
  const history = historyOf([read], events);
  const violation = {
    ...systemViolation("stale read", "linearizability", "read", 2.1 * secondNs, "It was stale."),
    operations: [0],
    window: { fromNs: 0, likelyNs: secondNs, toNs: 2.1 * secondNs },
  };
  const lossByKind = new Map([["partition", "link"] as const, ["pause", "node"] as const]);

  const input = { history, faults: faultSpans(history.others), lossByKind, replicasOf: () => replicas };
  const { violations } = withMinorityAnswers({ violations: [violation] } as unknown as Verdict, input);
  return violations[0]?.window?.hasMinorityAnswer === true;
}

const linksToFirst = ["n2>n1", "n3>n1"];

test.each([
  ["a partition has cut it off", fault("partition", linksToFirst)],
  ["both its peers are paused", fault("pause", ["n2", "n3"])],
  ["its messages are delayed for longer than the read took", fault("link-latency", linksToFirst, { latency_ms: 500 })],
])("a node has answered without a majority if %s", (_, events) => {
  expect(isMarked(events)).toBe(true);
});

test.each([
  ["it still reaches one of its two peers", fault("partition", ["n2>n1"])],
  ["the partition has healed during the read", fault("partition", linksToFirst, {}, 2.05)],
  ["its messages are delayed by less than the read took", fault("link-latency", linksToFirst, { latency_ms: 30 })],
])("a node may have had a majority if %s", (_, events) => {
  expect(isMarked(events)).toBe(false);
});

test("one of only two replicas is never marked", () => {
  expect(isMarked(fault("partition", ["n2>n1"]), ["n1", "n2"])).toBe(false);
});
