import { expect, test } from "vitest";
import { drawSchedule, type Nemesis } from "./generators/nemesis.js";
import { parseSchedule, storedSchedule, type Schedule } from "./schedule.js";
import { limitsOf } from "./testing/schedule-limits.js";
import { builtInKinds } from "./faults/index.js";
import { trialsOfList } from "./written-list.js";

const kill = { kind: "kill", target: { by: "all" }, at_ms: 0, for_ms: 2_000 } as const;

test.for<Schedule>([
  { type: "trials", trials: trialsOfList([kill]) },
  { type: "overlapping", faults: [kill] },
])("a plan keeps a schedule of the type $type, with its options", (schedule) => {
  const stored = storedSchedule("own", { ...schedule, options: { more: 1 } });

  expect(parseSchedule(JSON.parse(JSON.stringify(stored)), builtInKinds())).toMatchObject({
    ...schedule,
    options: { more: 1 },
  });
});

test("a plan with a flat list and no type is read as trials", () => {
  expect(parseSchedule({ name: "own", options: {}, faults: [kill] }, builtInKinds())).toEqual({
    name: "own",
    options: {},
    type: "trials",
    trials: trialsOfList([kill]),
  });
});

test.for([
  ["a plain list", [kill], 'must return { type: "trials", trials }'],
  ["faults in place of trials", { type: "trials", trials: [kill] }, "must return trials with sequences"],
] as const)("a nemesis that draws %s is told what to draw", ([, drawn, message]) => {
  const nemesis = { name: "own", draw: () => drawn } as unknown as Nemesis;
  expect(() => drawSchedule(nemesis, 1, limitsOf())).toThrow(message);
});
