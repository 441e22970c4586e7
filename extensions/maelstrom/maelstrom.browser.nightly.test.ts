// The report of a real program's run, in a browser. Skipped without Chromium.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { rebuildReport } from "../../campaign/index.js";
import { runDirectoryAt } from "../../run/index.js";
import { describeInBrowser } from "../../reports/testing/browser-suite.js";
import { documentOf, minos, temporaryFolder } from "../../test/testing/minos.js";

describeInBrowser("the report of a program", (suite) => {
  test("draws a lost broadcast from its request, over the dropped message, to the read that lacks it", async () => {
    const args = "--nodes 2 --time-limit 2 --recovery-bound 1 --nemesis partition --seed 1 --json".split(" ");
    const program = resolve("examples/maelstrom/node.js");
    const ended = await minos(["maelstrom", "broadcast", "--program", program, ...args], {
      cwd: temporaryFolder(),
    });
    const page = await suite.open(rebuildReport(runDirectoryAt(String(documentOf(ended)["directory"]))));
    const causalTrace = (await page.locator("#messages .causal-trace li").allInnerTexts()).join("\n");
    expect(causalTrace).toMatch(/asks n\d: “broadcast [^]*does not arrive \(discarded by a cut\)[^]*read_ok/);
    expect(await page.locator("#messages .lane text").allTextContents()).toEqual(expect.arrayContaining(["n0", "n1"]));
    expect(await page.locator(".facts").innerText()).toContain("messages per operation");
    expect(await page.locator("nav.sections").innerText()).not.toContain("Leaders");
  });
});
