// Rests keep the order of faults, end overlapping ones, and leave short schedules unchanged.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { drawQuietPeriods, insertQuietPeriods, totalQuietMs } from "./quiet-periods.js";
import { drawRandomFaults } from "./random-faults.js";

const at = (at_ms: number, for_ms: number) => ({ at_ms, for_ms });

test("a rest delays later faults and ends overlapping ones", () => {
  const rests = [
    { atMs: 100, lastsMs: 1000 },
    { atMs: 200, lastsMs: 500 },
  ];
  expect(insertQuietPeriods([at(10, 20), at(90, 50), at(100, 50), at(150, 900), at(200, 7)], rests)).toEqual([
    at(10, 20),
    at(90, 10),
    at(1100, 50),
    at(1150, 50),
    at(1700, 7),
  ]);
});

test("a load of less than half a minute has no rest", () => {
  expect(drawQuietPeriods(createRandom(1, "rests"), 29_999)).toEqual([]);
  expect(insertQuietPeriods([at(1, 2)], [])).toEqual([at(1, 2)]);
});

test("each of 200 one-minute schedules has two rests of ten seconds and at least ten faults", () => {
  for (let seed = 1; seed <= 200; seed += 1) {
    const rests = drawQuietPeriods(createRandom(seed, "rests"), 60_000);
    expect(totalQuietMs(rests)).toBeGreaterThanOrEqual(20_000);
    const timeLimitMs = 60_000 - totalQuietMs(rests);
    const faults = insertQuietPeriods(
      drawRandomFaults({ seed, groups: 2, timeLimitMs, electionTimeoutMs: 500, minFaults: 10 }),
      rests,
    );
    expect(faults.length).toBeGreaterThanOrEqual(10);
    let before = 0;
    for (const { atMs, lastsMs } of rests) {
      const fromMs = atMs + before;
      const on = faults.filter(({ at_ms, for_ms }) => at_ms < fromMs + lastsMs && at_ms + for_ms > fromMs);
      expect([seed, on]).toEqual([seed, []]);
      before += lastsMs;
    }
    for (const { at_ms, for_ms } of faults) {
      expect(for_ms).toBeGreaterThan(0);
      expect(at_ms + for_ms).toBeLessThanOrEqual(60_000);
    }
  }
});
