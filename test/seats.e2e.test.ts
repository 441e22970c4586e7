// The seats of examples/library: a user's workload and checker, run as the user would.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { expect, test } from "vitest";
import { minos, temporaryFolder } from "./testing/minos.js";
import { unwrapped } from "./testing/unwrapped.js";

const example = resolve("examples/library/seats.mjs");

test("a user's checker passes the correct box office, and finds a seat that the other sells twice", async () => {
  const text = readFileSync(example, "utf8");
  expect(text.trimEnd().split("\n").length).toBeLessThanOrEqual(60);
  expect(readFileSync("docs/library.md", "utf8")).toContain(
    text.slice(text.indexOf("const soldOnce"), text.indexOf("\nfor (")),
  );
  const cwd = temporaryFolder();
  const { status, stdout, stderr } = spawnSync(process.execPath, [example], { cwd, encoding: "utf8" });
  const [valid, validReport = "", violation = "", report = ""] = stdout.split("\n");
  expect(valid, stderr).toMatch(/^Valid: .* Each of \d+ seats was sold once\.$/);
  expect(violation).toMatch(/^Violation: sold twice\. Seat \d+ of k\d went to the processes \d+ and \d+\.$/);
  expect(status).toBe(0);
  expect(readFileSync(resolve(cwd, report), "utf8")).toContain(violation.slice(violation.indexOf("Seat")));
  // The stored history lacks the checker's code, but has its result.
  const again = await minos(["check", dirname(validReport)], { cwd });
  expect([again.code, unwrapped(again.out)]).toEqual([0, expect.stringContaining("a checker of your own")]);
});
