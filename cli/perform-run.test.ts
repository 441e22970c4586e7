// Tests the lines that a run prints before its result.
import { expect, test } from "vitest";
import type { Plan } from "../run/index.js";
import { listedSchedule } from "../test/testing/schedules.js";
import { createColors } from "./colors.js";
import { announce, briefNotesTo, notesTo } from "./perform-run.js";
import type { Terminal } from "./terminal.js";

test.each([
  [1, 1, "1 node"],
  [3, 3, "3 nodes"],
  [6, 3, "6 nodes in groups of 3"],
])("the first line calls %i nodes with %i copies %s", (nodes, replication, description) => {
  const load = { workload: { name: "set" }, on: "local", time_limit_ms: 5_000, seed: 7 };
  const nemesis = listedSchedule([{ kind: "kill", target: { by: "all" }, at_ms: 0, for_ms: 1_000 }]);
  const plan = { ...load, nodes, replication, nemesis } as unknown as Plan;
  const lines: string[] = [];
  announce(plan, { err: (line: string) => void lines.push(line) } as Terminal);
  expect(lines).toEqual([`testing      set on local: ${description}, 5 s, 1 fault, seed 7`]);
});

test.each([
  ["a terminal keeps only the note on a problem", true, ["n1 exited by itself"]],
  ["a log keeps the routine notes too", false, ["3 nodes up", "n1 exited by itself"]],
])("%s", (_, live, expected) => {
  const kept: string[] = [];
  const err = (line: string): void => void kept.push(line);
  const terminal = { live, err, status() {}, colors: createColors(false) } as unknown as Terminal;

  notesTo(terminal).routine("3 nodes up");
  notesTo(terminal).note("n1 exited by itself");

  expect(kept).toEqual(expected);
});

test("brief notes tell a log where a run is, and do not repeat in a second run what the first has said", () => {
  const kept: string[] = [];
  const err = (line: string): void => void kept.push(line);
  const notes = briefNotesTo({ live: false, err, status() {}, colors: createColors(false) } as unknown as Terminal);

  notes.note("db gets only faults");
  notes.routine("run 1 in results/a");
  notes.note("db gets only faults");

  expect(kept).toEqual(["db gets only faults", "run 1 in results/a"]);
});
