// What a valid run lacks of the looks of a failed one. A regression does not count such a run.
import { expect, test } from "vitest";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../../checker/index.js";
import type { GroupStatus, StatusSample } from "../../cluster/index.js";
import { History, type HistoryEvent, type NodeDetails, type RunnerDetails } from "../../history/index.js";
import type { CompletedCheck } from "../run-record.js";
import { isLookOfCheck, looksAfterTrial, looksOfRun, type LookInput } from "./looks.js";

interface Run {
  readonly checkers?: readonly CheckerResult[];
  readonly notTested?: readonly string[];
  readonly events?: readonly HistoryEvent[];
  /** The status of each node. */
  readonly statuses?: readonly Partial<GroupStatus>[];
  readonly completedChecks?: readonly CompletedCheck[];
  readonly witnessedFaults?: readonly number[];
}

const header = { type: "header", format: "minos-history", version: 2, keyed: true } as HistoryEvent;

function looksOf(run: Run): readonly string[] {
  const { checkers = [], notTested = [], events = [], statuses = [], completedChecks = [], witnessedFaults = [] } = run;
  const samples = statuses.map((status, index) => ({ node: `n${index + 1}`, status: { groups: [status] } }));
  const input: LookInput = {
    verdict: {
      checkers,
      violations: checkers.flatMap(({ violations }) => violations),
      unknown: [],
      notTested: notTested.map((id) => ({ id, message: "" })),
      tested: witnessedFaults.map((fault) => ({ id: "any", fault, node: "n1", write: 0, read: 1, message: "" })),
    },
    record: {
      history: History.of([header, ...events]),
      samples: samples as unknown as readonly StatusSample[],
      decisions: [],
      completedChecks,
    },
    systemChecker: "audit, quota",
  };
  return [...looksOfRun(input), ...looksAfterTrial(input, 2)];
}

const found = (checker: string, fields: Partial<Violation> = {}): CheckerResult =>
  resultOf(checker, [{ ...systemViolation("unavailable", checker, "any", 1, ""), ...fields }]);
const counting = (result: CheckerResult, value: number) => ({ ...result, figures: [{ name: "things", value }] });
const staleRead = found("linearizability", { operations: [0, 1] });
const leaksAfter = (trial: number, hasObjected = false) => [{ trial, name: "leaks", hasObjected }];

const assertion = (state: NodeDetails["assertion"]["state"]): HistoryEvent => ({
  type: "node",
  time: 1,
  node: "n1",
  what: "assertion",
  expected: true,
  detail: { id: "balanced", state },
});
const settled = (type: "ok" | "fail"): readonly HistoryEvent[] => [
  { type: "invoke", time: 1, process: 0, thread: 0, node: "n1", function: "settled", key: null, input: null },
  { type, time: 2, process: 0, function: "settled", key: null, output: false, error: "no" },
];
const cut: HistoryEvent = {
  type: "fault",
  time: 1,
  fault: 0,
  stage: "confirmed-on",
  kind: "partition",
  spec: { kind: "partition" },
  targets: [],
  evidence: {},
};

const divergence = found("digests", { class: "replica divergence" });
const compared = (detail: Partial<RunnerDetails["replicas-compared"]>): HistoryEvent => ({
  type: "runner",
  time: 1,
  what: "replicas-compared",
  detail: { nodes: ["n1", "n2", "n3"], ...detail },
});

test.each<[claim: string, failed: Run, valid: Run, lacking: readonly string[]]>([
  [
    "a new check between trials must look again",
    { checkers: [found("leaks")], completedChecks: leaksAfter(2, true) },
    { completedChecks: leaksAfter(1) },
    ["check leaks between trials"],
  ],
  [
    "such a check may also look after a later trial",
    { checkers: [found("leaks")], completedChecks: leaksAfter(2, true) },
    { completedChecks: leaksAfter(3) },
    [],
  ],
  ["a checker of the system must still be there", { checkers: [found("quota")] }, {}, ["check quota"]],
  [
    "a checker that has counted something must count again",
    { checkers: [counting(found("audit"), 7)] },
    { checkers: [counting(resultOf("audit", []), 0)] },
    ["check audit with figures"],
  ],
  ["a checker of Minos that only reports its finds need not appear", { checkers: [found("progress")] }, {}, []],
  [
    "an entry that was tested must not return to the list",
    { checkers: [found("crash")], notTested: ["snapshots"] },
    { notTested: ["snapshots", "worker-crashes"] },
    ["no gap in worker-crashes"],
  ],
  [
    "each node must still report its position",
    { checkers: [found("catch-up")], statuses: [{ decidedIndex: 1 }, { decidedIndex: 0 }] },
    { statuses: [{ decidedIndex: 1 }, {}] },
    ["status with decidedIndex"],
  ],
  [
    "a function must still get answers",
    { checkers: [found("progress")], events: settled("ok") },
    { events: settled("fail") },
    ["answer to settled"],
  ],
  [
    "a fault must still have a witness",
    { checkers: [staleRead], events: [cut], witnessedFaults: [0] },
    { events: [cut] },
    ["witness of partition"],
  ],
  [
    "the failed assertion must be evaluated",
    { checkers: [found("assertions")], events: [assertion("unmet"), assertion("failed")] },
    { events: [assertion("unmet")] },
    ["assertion balanced"],
  ],
  [
    "an assertion that a line is unreachable need not be evaluated",
    { checkers: [found("assertions")], events: [assertion("declared"), assertion("failed")] },
    { events: [assertion("declared")] },
    [],
  ],
  [
    "each node must still give a digest",
    { checkers: [divergence], events: [compared({})] },
    { events: [compared({ nodes: ["n1", "n3"] })] },
    ["check digest of n2"],
  ],
  [
    "the digests must still have the field that differed, and need no other",
    { checkers: [divergence], events: [compared({ fields: ["count", "size"], differing_fields: ["count"] })] },
    { events: [compared({})] },
    ["check digest with count"],
  ],
  [
    "a stale read needs no digests, no statuses and no other check",
    {
      checkers: [staleRead, counting(resultOf("digests", []), 1)],
      statuses: [{ decidedIndex: 1 }],
      completedChecks: leaksAfter(2),
    },
    { notTested: ["differing-replicas", "lagging-replicas"] },
    [],
  ],
])("%s", (_, failed, valid, lacking) => {
  const looks = looksOf(valid);

  expect(looksOf(failed).filter((look) => !looks.includes(look))).toEqual(lacking);
});

test("a failed assertion is required like a check, however seldom the clean trials have evaluated it", () => {
  const looks = looksOf({ checkers: [found("assertions")], events: [assertion("unmet"), assertion("failed")] });

  expect(looks.filter(isLookOfCheck)).toContain("assertion balanced");
});
