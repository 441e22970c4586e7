// No write counts as lost until the system has settled. Missing answers are stale, missing log
// entries are unknown, and the run is not valid.
import { expect, test } from "vitest";
import { linearizable } from "../built-in.js";
import { judge, type JudgeInput } from "../judge.js";
import { runnerEvent, smallGet as get, smallPut as put, smallRun } from "../testing/small-run.js";

const detail = { nodes: ["n3"], groups: [1], waited_ms: 10_000 };
const unsettled = runnerEvent(90, "not-settled", detail);
const common = {
  mode: "history",
  checker: linearizable("cas-register"),
  initial: null,
  corruptions: { count: 0 },
} as const;

/** The first value comes back, and everybody sees it. */
const gone = [
  put("k", 1, 0),
  put("k", 2, 2),
  ...["n1", "n2", "n3"].map((node, at) => get("k", 1, 4 + 2 * at, { node })),
];

test("a value that came back is a lost write, but a stale read while the system has not settled", () => {
  const classes = (events: JudgeInput["events"]) =>
    judge({ ...common, events }).violations.map((violation) => violation.class);
  const lastReads = { type: "phase", time: 7, phase: "final-read" } as const;
  expect(classes(smallRun(gone, [lastReads]))).toEqual(["lost write"]);
  expect(classes(smallRun(gone, [lastReads, unsettled]))).toEqual(["stale read"]);
});

/** The log goes on after the write, and does not hold it. */
const read = { id: "1", function: "get", key: "k", input: null };

test("a write that no log holds is not a violation while the system has not settled", () => {
  const judged = (events: JudgeInput["events"]) =>
    judge({
      ...common,
      mode: "run",
      events,
      groups: [{ group: 0, members: ["n1"] }],
      groupOfKey: () => 0,
      decisions: [{ node: "n1", group: 0, decisions: [{ index: 1, hash: "1", command: read }] }],
    });
  const written = [put("k", 1, 0), get("k", 1, 2)];
  expect(judged(smallRun(written)).violations.map((violation) => violation.class)).toEqual(["lost write"]);
  const verdict = judged(smallRun(written, [unsettled]));
  expect(verdict.violations).toEqual([]);
  expect(verdict.unknown.map(({ message }) => message)).toContainEqual(
    expect.stringMatching(/^not seen again, but the system had not settled/),
  );
});

test("a run whose system has not settled is not valid, and says who was missing", () => {
  const { valid, unknown } = judge({ ...common, events: smallRun([put("k", 1, 0), get("k", 1, 2)], [unsettled]) });
  expect(valid).toBe("unknown");
  expect(unknown).toEqual([
    {
      code: "not-settled",
      message:
        "the system had not settled 10000 ms after its last fault was over: n3 had not recovered, group 1 accepted no write",
    },
  ]);
});
