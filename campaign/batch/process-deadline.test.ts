import { expect, onTestFinished, test, vi } from "vitest";
import { afterInterruptionMs, ProcessDeadline } from "./process-deadline.js";

test("a run that outlasts an interruption is killed, even if a later heartbeat asks for more time", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const kill = vi.fn<ProcessDeadline["send"]>();
  const deadline = new ProcessDeadline();
  deadline.send = kill;

  deadline.interrupt();
  deadline.renew(10 * afterInterruptionMs);
  vi.advanceTimersByTime(afterInterruptionMs - 1);
  expect(kill).not.toHaveBeenCalled();

  vi.advanceTimersByTime(1);
  expect(kill).toHaveBeenCalledWith("SIGKILL");
});
