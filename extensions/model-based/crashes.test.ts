// What a model's `afterCrash` allows and forbids, on lists in memory.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../history/index.js";
import { FaultsSeen } from "./faults-seen.js";
import type { ObjectModel } from "./model.js";
import { beginRun, listOperations, type List } from "./testing/lists.js";

/** A power cut may take the latest two items. */
const afterCrash: ObjectModel<List>["afterCrash"] = (list, { kind }) =>
  kind === "power-cut" ? [list, list.slice(0, -1), list.slice(0, -2)] : [list];

const exit = (signal: string) => ({
  type: "node",
  time: 0,
  node: "n2",
  what: "exited",
  expected: true,
  detail: { code: null, signal, log_tail: [] },
});

/** A run in which a crash of this kind has changed the list, and an audit has followed. */
async function runWithCrash(kind: string, change: (list: number[]) => unknown, changes: Partial<ObjectModel<List>>) {
  const { add, list } = listOperations;
  const run = beginRun({ operations: { add, list }, ...changes });
  for (let count = 0; count < 3; count += 1) await run.trial("pause");

  run.paused = "all";
  run.fault(kind, "requested");
  change(run.lists.get("list-0") ?? []);
  run.observer?.see?.(exit("SIGKILL") as HistoryEvent);
  run.fault(kind, "confirmed-on");
  run.fault(kind, "confirmed-off");
  return { result: await run.end(), problems: run.problems() };
}

test.for([
  ["power-cut", 0, true],
  ["power-cut", 2, true],
  ["power-cut", 9, false],
  ["kill", 1, false],
] as const)("a %s that takes the latest %i items is valid: %s", async ([kind, count, valid]) => {
  const { result } = await runWithCrash(kind, (list) => list.splice(list.length - count), { afterCrash });

  expect(result?.valid).toBe(valid);
});

test("a power cut must leave a prefix, if the model says so", async () => {
  const { problems } = await runWithCrash("power-cut", (list) => list.splice(-2, 1), { afterCrash });

  expect(problems).toMatchObject([{ kind: "wrong answer" }]);
});

test("what the model says that a crash takes away must be gone", async () => {
  const { result } = await runWithCrash("kill", () => undefined, { afterCrash: () => [[]] });

  expect(result?.valid).toBe(false);
});

test("a state in place of a list of states is a mistake of the model", async () => {
  const { result } = await runWithCrash("kill", () => undefined, { afterCrash: (list) => list as never });

  expect(result).toMatchObject({ valid: "unknown", unknown: [{ cause: "object-model-mistake" }] });
});

/** `chosen` are the fields that the fault has chosen at its start. */
function crashesOf(kind: string, happenings: readonly string[], chosen = {}) {
  const faultsSeen = new FaultsSeen();
  for (const what of ["requested", ...happenings]) {
    const ofFault = {
      type: "fault",
      fault: 0,
      stage: what,
      kind,
      spec: { kind, ...(what !== "requested" && chosen) },
      targets: ["n2"],
      time: 0,
      evidence: {},
    };
    faultsSeen.see((what.startsWith("SIG") ? exit(what) : ofFault) as HistoryEvent);
  }
  return faultsSeen.crashes.map(({ crash, isCertain }) => `${isCertain ? "" : "maybe "}${crash.kind}`);
}

test("a shutdown that ends in SIGKILL is a kill", () => {
  expect(crashesOf("terminate", ["SIGTERM", "confirmed-on"])).toEqual(["terminate"]);
  expect(crashesOf("terminate", ["SIGKILL", "confirmed-on"])).toEqual(["kill"]);
});

test("an exit that is reported after the confirmation of its fault may have happened at either moment", () => {
  expect(crashesOf("kill", ["confirmed-on", "SIGKILL"])).toEqual(["maybe kill", "maybe kill"]);
});

test("a crash point that chooses to cut the power counts as a power cut", () => {
  expect(crashesOf("crash-point", ["SIGKILL", "confirmed-on"], { power_cut: true })).toEqual([
    "kill",
    "maybe power-cut",
  ]);
});
