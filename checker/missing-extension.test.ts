// A history that an extension has written to is judged only by a Minos that has this extension.
import { expect, test } from "vitest";
import { defineEvent, isInteger, type HistoryEvent } from "../history/index.js";
import { endNs, judged, run, saying, withEvent } from "./testing/changed-runs.js";

const observedBy = (extension: string): readonly HistoryEvent[] =>
  run.events.map((event) => (event.type === "header" ? { ...event, extensions: [extension] } : event));

test("a valid history is unknown if its header names an extension that is not installed", () => {
  const { valid, unknown } = judged({ events: observedBy("ledger") });

  expect(judged({}).valid).toBe(true);
  expect(valid).toBe("unknown");
  expect(unknown).toMatchObject([
    { cause: "missing-extension", message: 'the extension "ledger" has observed this run, and it is not installed' },
  ]);
});

test("a valid history is unknown if it has an event that no installed extension declares", () => {
  const balance = defineEvent<number>({ what: "balance", detail: isInteger });

  const { valid, unknown } = judged(withEvent({ ...balance.of(7), time: endNs + 1 }));

  expect(valid).toBe("unknown");
  expect(unknown).toMatchObject([
    {
      cause: "missing-extension",
      message: 'the history has an event "balance", which no installed extension declares',
    },
  ]);
});

test("a violation is not reported without the extension, whose events might excuse it", () => {
  const checker = saying({ valid: false, violations: [{ class: "lost write", message: "a write was lost" }] });

  expect(judged({ checker }).valid).toBe(false);
  expect(judged({ checker, events: observedBy("ledger") }).valid).toBe("unknown");
});
