// Tests the section about nodes in a browser: choosing a moment, and scrolling its tables.
import { expect, test } from "vitest";
import { describeInBrowser } from "./testing/browser-suite.js";
import { sampleRun } from "./testing/sample-run.js";

describeInBrowser("the nodes in a browser", ({ open }) => {
  test("the table opens at the violation and follows the slider and a click", async () => {
    const run = sampleRun({ outcome: "stale read" });
    const atNs = run.verdict.violations[0]?.timeNs ?? 0;
    const page = await open(run);
    const moment = page.locator("#nodes .node-moment label");
    expect(await moment.innerText()).toContain(`${(atNs / 1e9).toFixed(3)} s`);
    expect(await page.locator("#nodes tbody tr").count()).toBe(6);
    await page.locator("#nodes input[type=range]").focus();
    await page.keyboard.press("Home");
    expect(await moment.innerText()).toContain("0.000 s");
    const strips = page.locator("#nodes canvas");
    await strips.scrollIntoViewIfNeeded();
    await strips.click({ position: { x: 600, y: 60 } });
    expect(await moment.innerText()).not.toContain(" 0.000 s");
    await page.getByRole("button", { name: "decided entries" }).click();
    expect(await page.getByRole("button", { name: "decided entries" }).getAttribute("aria-pressed")).toBe("true");
  });

  test("a run without samples and logs says so", async () => {
    const { status: _, ...run } = sampleRun({ outcome: "valid", loadSeconds: 12 });
    const page = await open({ ...run, logs: [] });
    const said = await page.locator("#nodes").innerText();
    expect(said).toContain("no status samples in this run");
    await expect.poll(() => page.locator("#logs").innerText()).toContain("have left no logs");
  });

  test("exactly the elements that scroll sideways on a narrow screen are focusable", async () => {
    const counts = `(() => {
      const all = [...document.querySelectorAll(".scroll-x")];
      const wide = all.filter((one) => one.scrollWidth > one.clientWidth);
      return [wide.length, wide.filter((one) => one.tabIndex === 0).length, all.filter((one) => one.tabIndex === 0).length];
    })()`;
    const page = await open(sampleRun({ outcome: "stale read" }), { width: 390 });
    // Poll from outside, because the page's policy forbids evaluating strings.
    const scrollers = async (): Promise<readonly number[]> => await page.evaluate<readonly number[]>(counts);
    const reachedOnNarrow = async (): Promise<boolean> => {
      const [wide = 0, , focusable] = await scrollers();
      return wide > 2 && wide === focusable;
    };
    await expect.poll(reachedOnNarrow).toBe(true);
    await page.setViewportSize({ width: 2400, height: 1000 });
    const reachedOnWide = async (): Promise<boolean> => {
      const [wide, reached, all] = await scrollers();
      return wide === reached && reached === all;
    };
    await expect.poll(reachedOnWide).toBe(true);
  });
});
