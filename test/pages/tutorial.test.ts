// The tutorial in docs/cluster.md plants its bug with a patch, which must follow the store's source.
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { mutants } from "../../system/store/mutants/index.js";
import { temporaryFolder } from "../testing/minos.js";

test("the patch of the tutorial applies, and plants the bug of the mutant M13", () => {
  const { patch } = mutants.get("M13") ?? expect.fail("there is no mutant M13");
  const file = join("system/store", patch.file);
  const copy = temporaryFolder();
  cpSync(file, join(copy, file));

  execFileSync("git", ["apply", resolve("examples/lost-write.patch")], { cwd: copy });

  expect(readFileSync(join(copy, file), "utf8")).toBe(readFileSync(file, "utf8").replace(patch.find, patch.replace));
});
