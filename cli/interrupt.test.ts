// Shows when a second signal ends Minos at once, and when it is only a copy of the first.
import { expect, onTestFinished, test, vi } from "vitest";
import { interruptible, LeftAtOnce } from "./interrupt.js";

const silent = { err: () => undefined, status: () => undefined };

/** Lets work that can be interrupted receive a SIGINT at each of these times. Resolves with whether it was aborted. */
function receiveSignalsAt(...timesMs: readonly number[]): Promise<boolean> {
  const now = vi.spyOn(performance, "now");
  onTestFinished(() => now.mockRestore());

  return interruptible(silent, null, async (signal) => {
    // Only the newest listener is called, because the others belong to the test runner.
    const listener = process.listeners("SIGINT").at(-1);
    for (const timeMs of timesMs) {
      now.mockReturnValue(timeMs);
      listener?.("SIGINT");
    }
    return signal.aborted;
  });
}

test("one Ctrl-C that a wrapper has also passed on still asks for a clean end", async () => {
  await expect(receiveSignalsAt(1_000, 1_005)).resolves.toBe(true);
});

test("a second Ctrl-C ends the work at once", async () => {
  await expect(receiveSignalsAt(1_000, 1_500)).rejects.toThrow(LeftAtOnce);
});
