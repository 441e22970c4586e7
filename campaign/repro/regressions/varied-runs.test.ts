// Begins varied runs early. A script stands in for `minos run`: it notes its start, and ends only if its plan lets it.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { VariedRuns } from "./varied-runs.js";

const script = `
  if (process.argv[2] !== "run") process.exit(0);
  const { appendFileSync, readFileSync } = require("node:fs");
  const plan = JSON.parse(readFileSync(process.argv[process.argv.indexOf("--plan") + 1]));
  const note = (text) => appendFileSync(__dirname + "/notes.txt", text);

  if (plan.name === "endless") setInterval(() => undefined, 1000);
  else console.log(JSON.stringify({ valid: true, summary: "" }));
  process.on("SIGINT", () => process.exit(2)).on("SIGTERM", () => process.exit(2));
  process.on("exit", () => note("ended "));
  note("began ");`;

function variedRuns() {
  const folder = folderWith({ "minos.cjs": script, "notes.txt": "" }).cwd;
  const { signal } = new AbortController();
  const runs = new VariedRuns({ executable: join(folder, "minos.cjs"), resultsFolder: folder, signal });
  return { runs, notes: () => readFileSync(join(folder, "notes.txt"), "utf8") };
}

const planNamed = (name: string) => ({ name, plan: { name }, trials: [] });

test("a run that has begun early is handed over once, and a second request makes a new one", async () => {
  const { runs, notes } = variedRuns();

  runs.beginEarly(planNamed("short"));
  runs.beginEarly(planNamed("short"));
  await expect.poll(notes, { timeout: 10_000 }).toBe("began ended ");

  expect(await runs.run(planNamed("short"))).toHaveProperty("valid", true);
  expect(notes()).toBe("began ended ");

  await runs.run(planNamed("short"));
  expect(notes()).toBe("began ended began ended ");
});

test("closing ends an early run that nobody has asked for", async () => {
  const { runs, notes } = variedRuns();
  runs.beginEarly(planNamed("endless"));
  await expect.poll(notes, { timeout: 10_000 }).toBe("began ");

  expect(await runs.close()).not.toBeNull();

  expect(notes()).toBe("began ended ");
});
