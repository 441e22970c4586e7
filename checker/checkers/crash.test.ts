// Shows what a verdict says about the end of a node.
import { expect, test } from "vitest";
import type { HistoryEvent, NodeDetails } from "../../history/index.js";
import { checkCrashes } from "./crash.js";
import { nodeEvent } from "../../history/testing/node-events.js";

const exited = (detail: Partial<NodeDetails["exited"]>): HistoryEvent =>
  nodeEvent("exited", "n1", 1e9, { expected: false, detail });

test.for([
  [["error: a peer is gone", "open snapshot.tmp: file exists", ""], "open snapshot.tmp: file exists"],
  [["panic: bad", "", "goroutine 1 [running]:", "main.f()", "\ta.go:1"], "panic: bad"],
  [["error: old", "Error: bad", "    at f (a.js:1:1) {", "}", "", "Node.js v20.1.0"], "Error: bad"],
] as const)("a crash quotes the line with which the node ended: %j", ([log_tail, line]) => {
  expect(checkCrashes([exited({ code: 1, log_tail })]).violations[0]?.message).toBe(
    `Node n1 exited at 1.000 s with code 1, which was not requested. Its log says: ${line}`,
  );
});

test("an unknown end is one reason for each node and cause, also if a file names a cause that does not exist", () => {
  const ends = ["disk-full", "disk-full", "other"].map((cause) => exited({ code: 1, unknown: { cause, why: "x" } }));
  const { valid, unknown } = checkCrashes(ends);
  expect([valid, ...unknown.map(({ cause }) => cause)]).toEqual(["unknown", "disk-full", "test-failed"]);
});

test("a server that a supervisor has replaced is a warning, unless a crash explains it", () => {
  const replaced: HistoryEvent = {
    type: "runner",
    time: 1e9,
    what: "server-replaced",
    detail: { program: "db", node: "n1" },
  };
  expect(checkCrashes([replaced, replaced])).toMatchObject({
    valid: true,
    warnings: [expect.stringMatching(/in n1 \(db\) ended by itself.* 2 times/)],
  });
  expect(checkCrashes([replaced, exited({ code: 1 })]).warnings).toBeUndefined();
});
