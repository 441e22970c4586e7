// The index copes with large runs and large results folders.
import { linkSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { runPage } from "../../reports/index.js";
import { newResultsFolder } from "../testing/records.js";
import { ResultsIndex } from "./results-index.js";

test("a run with too many files to list has a page, with its own files and a note about the others", async () => {
  const store = newResultsFolder();
  const id = "register/20260101T000000.000Z";
  const plan = join(store, id, "plan.json");
  const data = join(store, id, "nodes/n1/data");
  mkdirSync(data, { recursive: true });
  writeFileSync(plan, "{}");
  for (let at = 0; at < 2_000; at++) linkSync(plan, join(data, String(at)));
  const details = await new ResultsIndex(store).run(id);
  const page = details === null ? "" : runPage({ ...details, again: "", violations: [], unknown: [], warnings: [] });
  expect(page).toMatch(/the first 2,?000 files[^]*>plan\.json<[^]*>nodes\/n1\/data\/0</);
});

test("requests share a slow listing, and it does not expire as soon as it is made", async () => {
  const index = new ResultsIndex(newResultsFolder());
  const first = index.runs();
  vi.advanceTimersByTime(30_000);
  const runs = await index.runs();
  expect(await first).toBe(runs);
  vi.advanceTimersByTime(29_000);
  expect(await index.runs()).toBe(runs);
  vi.advanceTimersByTime(2_000);
  expect(await index.runs()).not.toBe(runs);
});
