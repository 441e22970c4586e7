import { test } from "vitest";
import { describeInBrowser } from "../../reports/testing/browser-suite.js";
import { followEverything } from "./reader.js";
import { registerProject } from "./register-project.js";

describeInBrowser("the printed commands on processes", () => {
  test("each does what it says, up to a regression that is red until the fix", { timeout: 1_800_000 }, async () => {
    await followEverything(registerProject({ system: "./register/system.mjs", on: "local" }));
  });
});
