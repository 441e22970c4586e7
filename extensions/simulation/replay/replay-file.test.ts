// Tests that a replay file has the limits of a plan, and that its patch stays inside the sources.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildPatched } from "../../../system/store/patch.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { UsageError } from "../../../common/index.js";
import { readReplayFile } from "./replay-file.js";

const good = readReplayFile("system/store/regressions/m14/replay.json");

function readWith(fields: object) {
  const path = join(temporaryFolder(), "replay.json");
  writeFileSync(path, JSON.stringify({ ...good, plan: { ...good.plan, ...fields } }));
  return readReplayFile(path);
}

test.each([
  ["name", { name: "../beside" }],
  ["nodes", { nodes: 31 }],
  ["keys", { keys: 10_001 }],
  ["concurrency", { concurrency: "3n" }],
  ["time_limit_ms", { time_limit_ms: 25 * 3_600_000 }],
  ["nemesis", { nemesis: undefined }],
  ["triggers", { nemesis: { ...good.plan.nemesis, options: { triggers: 1 } } }],
])("a wrong field %s is refused by its name", (name, fields) => {
  expect(() => readWith(fields)).toThrow(UsageError);
  expect(() => readWith(fields)).toThrow(new RegExp(`replay.json.*${name}`));
});

test("the short runs and large seeds of a hunt are accepted", () => {
  const fields = { time_limit_ms: 300, seed: 2 ** 32 + 1 };
  expect(readWith(fields).plan).toEqual({ ...good.plan, ...fields });
});

test("a patch changes no file outside of the sources", async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "beside"), "old");
  const patch = { file: "../beside", find: "old", replace: "new" };
  await expect(buildPatched(patch, join(folder, "out"))).rejects.toThrow("not among the store's sources");
  expect(readFileSync(join(folder, "beside"), "utf8")).toBe("old");
});
