import { expect, test } from "vitest";
import { checkSchedule } from "./check-schedule.js";
import { drawSchedule, type Nemesis } from "./generators/nemesis.js";
import { readSchedule, storedSchedule, timings } from "./schedule.js";
import { limitsOf } from "./testing/schedule-limits.js";

const kill = { kind: "kill", target: { by: "all" }, at_ms: 0, for_ms: 2_000 } as const;

test.each(timings)("a plan keeps the timing %s", (timing) => {
  const schedule = { timing, faults: [timing === "paced" ? { ...kill, paced: true } : kill], options: { more: 1 } };
  expect(readSchedule(storedSchedule("own", schedule))).toEqual({ ...schedule, triggers: [], scenes: [] });
});

test("a paced fault in a timetable is refused, because its plan would be read as paced", () => {
  expect(checkSchedule({ timing: "timetable", faults: [{ ...kill, paced: true }] }, limitsOf())).toEqual([
    'faults[0]: is paced, but the timing of its schedule is "timetable"',
  ]);
});

test("a nemesis that draws a plain list is told what to draw", () => {
  const nemesis = { name: "own", draw: () => [kill] } as unknown as Nemesis;
  expect(() => drawSchedule(nemesis, 1, limitsOf())).toThrow("must return { timing, faults }");
});
