// Shows that the address of a report holds the whole view: for a link, for a reload and for Back.
import { expect, test } from "vitest";
import { cases } from "../test/testing/cases.js";
import { describeInBrowser, viewOf } from "./testing/browser-suite.js";
import { expectAddressToHoldView, shownBy, visiblePlaceOf } from "./testing/random-reader.js";
import { sampleRun } from "./testing/sample-run.js";

const sample = sampleRun({ outcome: "stale read", ratePerSecond: 20 });
const lines = Array.from({ length: 30 }, (_, index) => `${["INFO", "WARN", "ERROR"][index % 3]} request ${index}`);
const run = {
  ...sample,
  logs: ["n1", "n2"].map((node) => ({ node, lines, timesNs: lines.map((_, index) => index * 1e9) })),
  verdict: { ...sample.verdict, violations: sample.verdict.violations.flatMap((found) => [found, found, found]) },
};

describeInBrowser("the address of a report", (suite) => {
  test.each(Array.from({ length: cases(6, 1) }, (_, index) => index + 1))(
    "after random clicks and keys with seed %i, a new page shows the same",
    async (seed) => {
      const page = await suite.open(run);
      await expectAddressToHoldView(page, await suite.openAddress("about:blank"), seed, cases(5, 2));
    },
  );

  test("a link opens at its section, and one from the third violation opens with that", async () => {
    const page = await suite.open(run, { address: "#strength" });
    await page.waitForSelector("#logs .log-lines");
    await expect.poll(() => visiblePlaceOf(page)).toBe("strength");

    await page.locator("#violation-3 > summary").click();
    await shownBy(page);
    await page.reload();
    await page.waitForSelector("#violation-3[open]");
    await expect.poll(() => visiblePlaceOf(page)).toBe("violation-3");
    expect(await viewOf(page)).toMatchObject({ violation: 2 });
  });

  test("a jump to the logs takes the focus along, their filters enter the address, and Back returns", async () => {
    const page = await suite.open(run);
    const before = await shownBy(page);

    await page.getByText("Show the logs of that time").click();
    expect(await page.evaluate("document.activeElement.id")).toBe("logs");
    await page.locator("#logs select").selectOption("error");
    expect((await shownBy(page)).address).toMatch(/#logs\?from=.*&logs\.level=error$/);

    await page.goBack();
    expect(await shownBy(page)).toEqual(before);
    expect(await visiblePlaceOf(page)).toBe("top");
  });

  test("an address with nonsense opens, and the search says what it does not know", async () => {
    const address = "#%zz?from=-Infinity&to=1&nodes.time=x&logs.level=loud&keys.sort=99&find=colour:red";
    const page = await suite.open(run, { address });
    await expect.poll(() => page.locator(".search output").innerText()).toContain("no field “colour”");
  });
});
