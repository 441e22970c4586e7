// `minos campaign --resume` together with `--dry-run`.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import "../extensions/simulation/extension.js";
import { folderWith } from "./testing/perform.js";

test("a dry run of a resume lists the runs that are left, and writes nothing", async () => {
  const { cwd, minos } = folderWith({});
  const filesOfResults = () => readdirSync(join(cwd, "results"), { recursive: true });
  // The budget is over before the first run can start.
  await minos(..."campaign --on simulation --nodes 3 --seed 1..2 --parallel 1 --budget 0s".split(" "));
  const before = filesOfResults();

  const { code, out } = await minos("campaign", "--resume", "latest", "--dry-run");

  expect([code, out]).toEqual([0, "   1 seed 1\n   2 seed 2\n2 runs\n"]);
  expect(filesOfResults()).toEqual(before);
});
