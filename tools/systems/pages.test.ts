import { expect, test } from "vitest";
import { findingCells } from "./pages.js";
import { withResult, type Result, type RunFigures } from "./results.js";

const clean: RunFigures = {
  valid: true,
  tookS: 70,
  loadS: 60,
  operations: 9,
  confirmedFaults: 5,
  found: [],
  message: null,
};
const unknown: RunFigures = { ...clean, valid: "unknown" };

test("an unknown run adds nothing to the time in which nothing was found", () => {
  expect(findingCells([clean, clean, unknown])).toEqual([
    "nothing in 2 minutes with 10 faults",
    "0 of 3; 1 unknown",
    "",
  ]);
  expect(findingCells([unknown])[0]).toBe("no verdict");
});

test("a documented violation links to its source, and any other is bold", () => {
  const stale = { ...clean, valid: false, tookS: 4, found: [{ class: "stale read", source: "https://example.org" }] };
  const crash = { ...clean, valid: false, tookS: 9, found: [{ class: "crash", source: null }] };
  expect(findingCells([stale, crash, clean])).toEqual([
    "[stale read](https://example.org), **crash**",
    "2 of 3",
    "4 to 9 s",
  ]);
});

test("a repeat of an unknown run does not replace it", () => {
  const subject = { table: "runs", system: "etcd", version: "1", settings: "", claim: "", flags: [] } as const;
  const first: Result = { ...subject, seed: 1, date: "", machine: "", run: unknown };
  const runs = withResult([first], { ...first, run: clean }).flatMap(({ run }) => run ?? []);
  expect(findingCells(runs)[1]).toBe("0 of 2; 1 unknown");
});
