// A watch that stays broken must end the run, and one that recovers must not.
import { EventEmitter } from "node:events";
import { expect, test, vi } from "vitest";
import { keepWatching } from "./keep-watching.js";

test.each([
  ["a watch that recovers goes on", 15_000, []],
  ["a watch that stays broken is reported once", 25_000, ["refused"]],
])("%s", async (_, outageMs, expected) => {
  const losses: unknown[] = [];
  const events = new EventEmitter();
  let isDown = false;
  async function start(): Promise<void> {
    if (isDown) events.emit("error", "refused");
  }
  await keepWatching(Object.assign(events, { start, stop: async () => undefined }), (error) => losses.push(error));

  isDown = true;
  events.emit("error", "reset");
  await vi.advanceTimersByTimeAsync(outageMs);
  isDown = false;
  await vi.advanceTimersByTimeAsync(60_000);

  expect(losses).toEqual(expected);
});
