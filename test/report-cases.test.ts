// Shows that the inputs in test/report-cases/ have the stored format of this version, so that Minos can read them.
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../cli/testing/perform.js";

function copyOfCases() {
  const folder = folderWith({});
  cpSync(join(import.meta.dirname, "report-cases"), folder.cwd, { recursive: true });
  return folder;
}

test.each(["short-step.jsonl", "loss-called-stale.jsonl", "half-transaction.edn", "burst/history.jsonl"])(
  "minos check finds the violation in %s",
  async (file) => {
    const { code, err } = await copyOfCases().minos("check", file);

    expect(code, err).toBe(1);
  },
);

test("the report of later-crash shows its stored verdict, which has a crash that its history lacks", async () => {
  const { cwd, minos } = copyOfCases();

  const { err } = await minos("report", "--issue", "later-crash");

  expect(readFileSync(join(cwd, "later-crash", "report.md"), "utf8"), err).toContain("crash");
});
