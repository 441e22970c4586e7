import { expect, onTestFinished, test, vi } from "vitest";
import { afterInterruptionMs, ProcessDeadline } from "./process-deadline.js";

test("a run that outlasts an interruption is killed, even if a later heartbeat asks for more time", () => {
  vi.useFakeTimers();
  const kill = vi.spyOn(process, "kill").mockReturnValue(true);
  onTestFinished(() => {
    kill.mockRestore();
    vi.useRealTimers();
  });
  const deadline = new ProcessDeadline();
  deadline.pid = 4_000_000;

  deadline.interrupt();
  deadline.renew(10 * afterInterruptionMs);
  vi.advanceTimersByTime(afterInterruptionMs - 1);
  expect(kill).not.toHaveBeenCalled();

  vi.advanceTimersByTime(1);
  expect(kill).toHaveBeenCalledWith(deadline.pid, "SIGKILL");
});
