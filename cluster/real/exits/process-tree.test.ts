// Shows which failures a node gets from the lines of the program that listens to the kernel.
import { expect, test } from "vitest";
import { ProcessTree, type FailedProcess } from "./process-tree.js";

/** The failures below the process 10, which has started at 5 ms. */
function failuresIn(lines: readonly string[], sinceMs = 0): readonly FailedProcess[] {
  const tree = new ProcessTree(0);
  for (const line of ["fork 9 1 1", "fork 10 5 9", "exec 10 5 /bin/db", ...lines]) tree.take(line);

  const failures: FailedProcess[] = [];
  tree.follow(10, sinceMs, (failure) => failures.push(failure));
  return failures;
}

test("a daemon whose parent has gone fails once, however many threads it has", () => {
  const lines = ["fork 11 6 10", "fork 12 7 11", "exit 11 8 0", "exit 12 9 139", "exit 12 9 139"];

  expect(failuresIn(lines)).toMatchObject([{ pid: 12, program: "db", signal: "SIGSEGV" }]);
});

test("a health check, which the engine starts, is no process of the node", () => {
  expect(failuresIn(["fork 11 6 9", "exit 11 7 11"])).toEqual([]);
});

test("the children of an earlier owner of the pid are no processes of the node", () => {
  expect(failuresIn(["fork 11 6 10", "exit 11 7 11"], 100)).toEqual([]);
});

test("a shell that passes on the signal of its child is no further failure", () => {
  expect(failuresIn(["fork 11 6 10", "fork 12 7 11", "exit 12 8 11", `exit 11 9 ${139 << 8}`])).toHaveLength(1);
});

test("a failure tells how soon after the previous one its program was started again", () => {
  const life = (atMs: number) => [`fork 11 ${atMs} 10`, `exec 11 ${atMs} /bin/job`, `exit 11 ${atMs + 100} 256`];

  expect(failuresIn([10, 120, 900].flatMap(life)).map(({ restartedAfterMs }) => restartedAfterMs)).toEqual([
    Infinity,
    10,
    680,
  ]);
});
