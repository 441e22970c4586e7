// The bank of examples/library: a user's workload and checker, run as the user would.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { expect, test } from "vitest";
import { minos, temporaryFolder } from "./testing/minos.js";

const example = resolve("examples/library/bank.mjs");

test("the bank's own checker passes the correct bank, and finds the lost update of the other", async () => {
  const text = readFileSync(example, "utf8");
  expect(text.trimEnd().split("\n").length).toBeLessThanOrEqual(60);
  expect(readFileSync("docs/own-workload.md", "utf8")).toContain(
    text.slice(text.indexOf("const sum"), text.indexOf("\nfor (")),
  );
  const cwd = temporaryFolder();
  const { status, stdout, stderr } = spawnSync(process.execPath, [example], { cwd, encoding: "utf8" });
  const [valid, validReport = "", violation = "", report = ""] = stdout.split("\n");
  expect(valid, stderr).toMatch(/^Valid: .* All \d+ reads add up to 400\.$/);
  expect(violation).toMatch(/^Violation: wrong total\. The accounts hold .*, not 400\.$/);
  expect(status).toBe(0);
  expect(readFileSync(resolve(cwd, report), "utf8")).toContain(violation.slice(violation.indexOf("The accounts")));
  // The stored history lacks the checker's code, but has its result.
  const again = await minos(["check", dirname(validReport)], { cwd });
  expect([again.code, again.out]).toEqual([0, expect.stringContaining("a checker of your own")]);
});
