import { join } from "node:path";
import { test } from "vitest";
import { describeInBrowser } from "../../reports/testing/browser-suite.js";
import { temporaryFolder } from "../testing/minos.js";
import { packageWithBug } from "../testing/turns-red.js";
import { followEverything } from "./reader.js";

const small = "--on simulation --nodes 3 --keys 1 --time-limit 6s";

describeInBrowser("the printed commands of a simulation", () => {
  test("each does what it says, up to a regression that is red until the fix", { timeout: 1_200_000 }, async () => {
    // The followers answer reads from their own copies, which every seed shows.
    const { root, fix } = await packageWithBug("M15");

    await followEverything({
      cwd: temporaryFolder(),
      program: join(root, "dist/cli/main.js"),
      classes: ["stale read"],
      firstCommands: {
        run: `minos run ${small} --seed 1`,
        campaign: `minos campaign ${small} --seed 1..2 --parallel 1`,
        hunt: "minos hunt --seed 1",
      },
      fix,
    });
  });
});
