import { expect, test } from "vitest";
import { systemViolation } from "../../checker/index.js";
import { smallPut, smallRun } from "../../checker/testing/small-run.js";
import type { HistoryEvent } from "../../history/index.js";
import { connectionFindings } from "./findings.js";

const evidence = { operation: 0, how: "answer-lost", request: 1, new_connections: 1, later_requests: 1 } as const;
const kill = {
  type: "fault",
  fault: 0,
  kind: "kill",
  stage: "requested",
  targets: ["n1"],
  spec: { kind: "kill" },
} as const;

function kindsOf(isSentAgain: boolean, violatedAtS: readonly number[]) {
  const detail = { ...evidence, sent_again: isSentAgain, started_again: false };
  const events: readonly HistoryEvent[] = [
    ...smallRun([smallPut("k", 1, 1)]),
    { type: "runner", time: 20e9, what: "broken-connection", detail },
    { ...kill, time: 30e9, evidence: {} },
  ];
  const violations = violatedAtS.map((seconds) => ({
    ...systemViolation("duplicate", "test", "put", seconds * 1e9, "It came twice."),
    brokenConnection: 0,
  }));
  return [...connectionFindings({ events, verdict: { violations } })].map(({ kind, advice }) => `${kind}: ${advice}`);
}

test("a violation after a broken connection is the client's only while no node has had a fault", () => {
  expect(kindsOf(true, [25])).toEqual([expect.stringMatching(/^wrong: .*retries off/)]);
  expect(kindsOf(true, [35])).toEqual([expect.stringMatching(/^risky: /)]);
});

test("a library that hides a break is reported without a violation too", () => {
  expect(kindsOf(false, [])).toEqual([expect.stringMatching(/^risky: .*retries and reconnects off/)]);
});

test("a client that has reported a late request honestly is not called wrong, although a violation has met that request", () => {
  const late = { how: "request-held", answered_late: true, arrived_during: 2 } as const;
  const detail = { ...evidence, ...late, later_requests: 0, sent_again: false, started_again: false };
  const events: readonly HistoryEvent[] = [
    ...smallRun([{ ...smallPut("k", 1, 1), outcome: "info" }, smallPut("k", 2, 3)]),
    { type: "runner", time: 20e9, what: "broken-connection", detail },
  ];
  const violation = { ...systemViolation("lost update", "test", "put", 25e9, "It was lost."), brokenConnection: 0 };

  const findings = [...connectionFindings({ events, verdict: { violations: [violation] } })];

  expect(findings).toMatchObject([{ kind: "risky", message: expect.stringMatching(/^a late request may have led/) }]);
});
