import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createRandom } from "../../common/index.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { damageOne } from "./files.js";
import { killAllIn, start } from "./processes.js";

test.each([1, 2, 3])("a running program is removed, because it cannot be written (seed %i)", (seed) => {
  const folder = temporaryFolder();
  const path = join(folder, "sleep");
  copyFileSync("/bin/sleep", path);
  start(path, ["600"], "/");
  onTestFinished(() => killAllIn(folder));
  expect(damageOne([path], createRandom(seed, "strike"))).toEqual({ path, how: "removed" });
  expect(existsSync(path)).toBe(false);
});
