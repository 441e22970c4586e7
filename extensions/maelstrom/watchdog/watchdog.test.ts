// Shows what trips the watchdog of a program, and what does not.
import { expect, onTestFinished, test, vi } from "vitest";
import { watchProgram } from "./watchdog.js";

/** Watches a program whose process gets this share of a processor. */
function watched(share = 1) {
  const cpu = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 25_000 * share, system: 0 });
  const resident = vi.spyOn(process.memoryUsage, "rss").mockReturnValue(0);
  const turns = { current: 1 as number | null, memoryMb: 0 };
  let said: string | null = null;
  const end = watchProgram({ turns, timeLimitMs: 1_000, others: () => 0 }, (why) => {
    said ??= why;
  });
  onTestFinished(() => {
    end();
    for (const spy of [cpu, resident]) spy.mockRestore();
  });
  const after = (ms: number): string | null => {
    vi.advanceTimersByTime(ms);
    return said;
  };
  return { turns, resident, after };
}

test("only a single turn of over 3 s never waits", () => {
  const { turns, after } = watched();
  expect(after(2_900)).toBeNull();
  turns.current = null;
  expect(after(5_000)).toBeNull();
  turns.current = 2;
  expect(after(2_900)).toBeNull();
  expect(after(200)).toMatch(/^never waits/);
});

test("a turn without a processor gets more time, but not forever", () => {
  const { after } = watched(0);
  expect(after(20_000)).toBeNull();
  expect(after(10_000)).toMatch(/^never waits/);
});

test("memory that grows within one turn trips it, although the thread reports none", () => {
  const { resident, after } = watched();
  expect(after(100)).toBeNull();
  resident.mockReturnValue(400 * 2 ** 20);
  expect(after(100)).toMatch(/too much memory/);
});
