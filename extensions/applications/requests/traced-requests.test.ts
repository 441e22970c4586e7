// A report must come about whatever state the file of requests is in.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readTracedRequests } from "./traced-requests.js";
import { readJsonLines } from "../../../run/stored-runs/results-folder.js";
import { requestsFileName } from "./events.js";

test("a missing file has no requests, and a damaged one has those of its intact lines", () => {
  const path = mkdtempSync(join(tmpdir(), "minos-requests-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const readLines = (fileName: string) => readJsonLines(join(path, fileName));
  expect(readTracedRequests({ readLines })).toEqual([]);

  const request = { time: 1, caller: "api", server: "db", connection: 1, kind: "BEGIN", ids: [] };
  writeFileSync(join(path, requestsFileName), `${JSON.stringify(request)}\n{"time":2}\n{"time":3,"cal`);

  expect(readTracedRequests({ readLines })).toEqual([request]);
});
