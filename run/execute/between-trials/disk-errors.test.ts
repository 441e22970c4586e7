// Which writes follow an error of a disk, with and without keys that are written once.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { aroundDiskError, type DiskErrorContext } from "./disk-errors.js";

/** A run whose history gets one of the events in each wait. */
function runWith(events: object[], steps: string[] = []): DiskErrorContext {
  let tell: (event: HistoryEvent) => void = () => undefined;
  let nowMs = 0;

  return {
    writtenOnce: undefined,
    isWrite: (call) => call.function === "put",
    bursts: { request: () => undefined },
    changes: {
      pause() {
        steps.push("rest");
        return { end: () => steps.push("go on") } as never;
      },
    },
    recorder: {
      subscribe(listener) {
        tell = listener;
        return () => undefined;
      },
    },
    runtime: {
      nowMs: () => nowMs,
      async delay(ms) {
        nowMs += ms;
        for (const event of events.splice(0, 1)) tell(event as HistoryEvent);
      },
    },
  };
}

test("the load rests from before a disk error until the new keys are written", async () => {
  const steps: string[] = [];
  const writtenOnce = { writeAfterDiskError: async () => steps.push("write") };

  await aroundDiskError(async () => steps.push("error") > 0, { ...runWith([], steps), writtenOnce });

  expect(steps).toEqual(["rest", "error", "write", "go on"]);
});

test("of the load's operations, only the writes between the error and the end of a node count", async () => {
  const ok = { type: "ok", process: 1 };
  const answered = (name: string) => [{ type: "invoke", process: 1, function: name }, ok];
  const events = [ok, ...answered("put"), ...answered("get"), { type: "node", what: "exited" }, ...answered("put")];

  expect(await aroundDiskError(async () => true, runWith(events))).toBe(1);
});
