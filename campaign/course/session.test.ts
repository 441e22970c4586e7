// A cause that every seed meets is reported once.
import { expect, test } from "vitest";
import { SystemFailed } from "../../cluster/index.js";
import { campaignWork, huntWork, newRecord, newResultsFolder } from "../testing/records.js";
import { performSession } from "./session.js";
import { summarise } from "../summary/summary.js";

test.each([
  ["hunt", huntWork(null)],
  ["campaign", campaignWork(9)],
])("a %s whose node cannot boot names that once, without a stack, and stops", async (_, work) => {
  const record = newRecord(newResultsFolder(), work);
  const requestOf = (): never => {
    throw new SystemFailed("n1 ended while it booted", null, ["starting", "FATAL no such file"]);
  };
  const session = { record, runner: { requestOf, isFinal: () => false }, workers: 2, untilMs: Infinity };
  const stopped = await performSession(session, { signal: new AbortController().signal });
  const { exit_code: code, results } = summarise(record.tally, stopped);
  expect([code, results.flatMap(({ summary }) => summary ?? [])]).toEqual([
    2,
    ["n1 ended while it booted: FATAL no such file"],
  ]);
});
