// Shows that marks identify a run and a node, survive an empty environment, and cover descendants.
import type { ProcessFacts, ProcessTable } from "../index.js";
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import {
  limitOf,
  markedCommand,
  markedEnvironment,
  markOf,
  markOfEnvironment,
  markOfLimit,
  takeCensus,
  withDescendants,
} from "./marks.js";

const tokens = ["0".repeat(24), "f".repeat(24), "0123456789abcdef01234567"];

test("the limit and the environment identify the run and the node", () => {
  for (const token of tokens)
    for (const node of [0, 1, 255, 4095]) {
      const mark = markOf(token, node);
      expect(markOfLimit(limitOf(mark) * 1024n)).toEqual(mark);
      const environment = Object.entries(markedEnvironment(token, node)).map(([name, value]) => `${name}=${value}`);
      expect(markOfEnvironment(["A=1", ...environment])).toEqual(mark);
    }
});

test("usual limits and environments are not marks", () => {
  for (const limit of [null, 0n, 8_388_608n, 2n ** 40n, 2n ** 62n - 1n, 2n ** 63n, 2n ** 64n - 1n])
    expect(markOfLimit(limit)).toBeNull();
  expect(markOfEnvironment(["PATH=/bin", "MINOS_NODE=1"])).toBeNull();
});

test("a program that is started with an empty environment by a marked one still bears the limit", () => {
  const mark = markOf(tokens[2] ?? "", 3);
  const [file, args] = markedCommand(mark, ["env", "-i", "/bin/cat", "/proc/self/limits"]);
  const limits = execFileSync(file, args, { encoding: "utf8" });
  expect(limits).toMatch(new RegExp(`^Max resident set +${limitOf(mark) * 1024n} `, "m"));
});

test("exactly the descendants of a process are found", () => {
  const facts = (pid: number, parent: number): ProcessFacts => ({
    pid,
    parent,
    state: "running",
    startTime: "1",
    cpuTimeMs: 0,
    residentBytes: 0,
  });
  const all = [facts(9, 7), facts(7, 5), facts(5, 1), facts(6, 1), facts(8, 6)];
  expect(withDescendants(all, ({ pid }) => pid === 5).map(({ pid }) => pid)).toEqual([9, 7, 5]);
});

/** A machine whose processes the test changes. `reads` lists the pids whose facts were read. */
function machineWith(...initial: readonly (readonly [pid: number, parent: number, run?: string])[]) {
  const processes = new Map<number, { parent: number; run: string | undefined; startTime: string }>();
  const machine = { newestPid: 0, reads: [] as number[], starts: 0 };
  function start(pid: number, parent: number, run?: string): void {
    machine.starts += 1;
    machine.newestPid = pid;
    processes.set(pid, { parent, run, startTime: String(machine.starts) });
  }
  for (const entry of initial) start(...entry);

  const table: ProcessTable = {
    pids: () => [...processes.keys()],
    newestPid: () => machine.newestPid,
    factsOf(pid) {
      machine.reads.push(pid);
      const { parent = 0, startTime = "" } = processes.get(pid) ?? {};
      return { pid, parent, startTime, state: "running", cpuTimeMs: 0, residentBytes: 0 };
    },
    commandOf: () => "",
    environmentOf: (pid) => [processes.get(pid)?.run].flatMap((run) => (run ? `MINOS_RUN_TOKEN=${run}` : [])),
    residentLimitOf: () => null,
  };
  const pidsOf = (run: string): readonly number[] => {
    machine.reads = [];
    return takeCensus(table, run).processes.flatMap(({ pid, mark }) => (mark?.run === run ? pid : []));
  };
  return Object.assign(machine, { processes, start, pidsOf });
}

test("a census rereads only the processes of its run, even if Minos has also started those of others", () => {
  const machine = machineWith([10, 1], [11, process.pid, "a"], [12, process.pid, "b"]);
  machine.pidsOf("a");

  expect(machine.pidsOf("a")).toEqual([11]);
  expect(machine.reads).toEqual([11]);
});

test.each([
  ["the pids go on", [20, 10]],
  ["the pids wrap around", [20, 30_000]],
])("a process of the run is found at once under the pid of an unrelated one, if %s", (_, pids) => {
  const machine = machineWith(...pids.map((pid) => [pid, 1] as const));
  machine.pidsOf("a");
  machine.start(20, 1, "a");

  expect(machine.pidsOf("a")).toEqual([20]);
});

test("a child of Minos is found although it had no mark at first", () => {
  const machine = machineWith([10, process.pid]);
  machine.pidsOf("a");
  machine.processes.set(10, { parent: process.pid, run: "a", startTime: "1" });

  expect(machine.pidsOf("a")).toEqual([10]);
});
