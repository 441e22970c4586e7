// Runs the commands of the pages that test the included store, and the script in README that does so.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { anyLag, temporaryFolder } from "../testing/minos.js";
import { pagesOf } from "./commands.js";
import { linkMinos, shell, testPages } from "./project.js";

testPages(pagesOf("store"));

test("README's test in code passes", async () => {
  const cwd = temporaryFolder();
  linkMinos(cwd);
  const [, script = "throw 'no code'"] = /^```js\n([^]*?)^```$/m.exec(readFileSync("README.md", "utf8")) ?? [];
  // The other tests of the night keep the machine busy, which would rightly make the run unknown.
  const lenient = script.replace("await run({", `await run({ requirements: ${JSON.stringify(anyLag)},`);
  writeFileSync(join(cwd, "test.mjs"), lenient);

  const { code, text } = await shell('"$0" test.mjs', cwd);

  expect(code, text).toBe(0);
});
