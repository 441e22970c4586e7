// The wait for leaders is a part of the boot.
import { expect, test } from "vitest";
import { BootInterrupted } from "../../cluster/index.js";
import { inVirtualTime } from "../../test/testing/clock.js";
import { StatusWatch, type StatusWatchOptions } from "./status-watch.js";

test("a signal during the wait for leaders is an interruption, and no crash", async () => {
  const interrupt = new AbortController();
  const watch = new StatusWatch({
    input: {
      plan: { nodes: 3, replication: 3 },
      system: { timing: { bootTimeoutMs: 60_000 } },
      signal: interrupt.signal,
    },
    cluster: { nodes: [] },
  } as unknown as StatusWatchOptions);
  const started = watch.start();
  interrupt.abort();
  await expect(inVirtualTime(started)).rejects.toThrow(BootInterrupted);
  await inVirtualTime(watch.end());
});
