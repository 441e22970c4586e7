// The wait for leaders is a part of the boot.
import { expect, test } from "vitest";
import { BootInterrupted, type Runtime } from "../../cluster/index.js";
import { Recording } from "./recording.js";
import { StatusWatch } from "./status-watch.js";
import type { PreparedTest } from "../prepare/test.js";

test("a signal during the wait for leaders is an interruption, and no crash", async () => {
  const interrupt = new AbortController();
  const nothing = (): void => undefined;
  const runtime = { nowMs: () => 0, sample: nothing, idle: async () => interrupt.abort() } as unknown as Runtime;
  const watch = new StatusWatch({
    runtime,
    recording: new Recording(nothing),
    onSample: nothing,
    onDivergence: nothing,
  });
  const prepared = {
    plan: { nodes: 3, replication: 3 },
    system: { timing: { bootTimeoutMs: 60_000 } },
  } as PreparedTest;
  await expect(watch.start(prepared, interrupt.signal, null)).rejects.toThrow(BootInterrupted);
});
