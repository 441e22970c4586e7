// Tests the story and the logs of a report in a browser: the search, the filters, and the shared range of time.
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { describeInBrowser, viewOf } from "./testing/browser-suite.js";
import { sampleRun } from "./testing/sample-run.js";

const run = sampleRun({ outcome: "stale read" });
const violationNs = run.verdict.violations[0]?.timeNs ?? 0;
const hostile = '</script><img src=x onerror="alert(1)">';

const burst = Array.from({ length: 60 }, (_, index) => `INFO request ${index} took 3500 ms`);
const logs = [
  { node: "n1", lines: ["INFO booted", "ERROR disk is gone", hostile], timesNs: [-1e9, 1e9, 2e9] },
  {
    node: "n2",
    lines: ["WARN lease is older than its term", ...burst],
    timesNs: [violationNs - 1e7, ...burst.map(() => violationNs + 2e8)],
  },
];

const linesOf = (page: Page): Promise<string[]> => page.locator("#logs .type-line .text").allInnerTexts();

describeInBrowser("the logs in a browser", ({ open }) => {
  async function openWithLogs(): Promise<Page> {
    const page = await open({ ...run, logs }, { width: 1440, height: 900 });
    await page.waitForSelector("#logs .log-lines");
    return page;
  }

  test("the story, its picture and the proof are visible without scrolling", async () => {
    const page = await openWithLogs();

    for (const selector of [".circumstances", ".story-evidence svg", "#why .core-picture"]) {
      const { y = Infinity, height = 0 } = (await page.locator(selector).boundingBox()) ?? {};
      expect(y + height, selector).toBeLessThan(900);
    }
  });

  test("the first screen names the system and its version, also on a phone", async () => {
    const plan = { ...run.plan, system: "etcd", system_version: "3.5.16" };

    const page = await open({ ...run, plan }, { width: 390, height: 844 });

    expect(await page.locator(".masthead .system").innerText()).toBe("etcd 3.5.16 (bug=M14)");
  });

  test("the heading claims no order among the kinds of violations", async () => {
    const violations = run.verdict.violations.flatMap((found) => [found, { ...found, name: "lost write" }]);

    const page = await open({ ...run, verdict: { ...run.verdict, violations } });

    expect(await page.locator("h1").innerText()).toBe("Violation: stale read, and also lost write");
  });

  test("all lines are there as text, a burst is folded, and a click unfolds it", async () => {
    const page = await openWithLogs();
    expect(await linesOf(page)).toEqual([...(logs[0]?.lines ?? []), "WARN lease is older than its term", burst[0]]);
    expect(await page.locator("#logs img").count()).toBe(0);

    await page.getByRole("button", { name: "× 60" }).click();

    await expect.poll(() => page.locator("#logs .repeat").count()).toBe(59);
  });

  test("a search finds a line inside a fold, in any case", async () => {
    const page = await openWithLogs();

    await page.getByLabel("Search the logs").fill("REQUEST 47");

    await expect.poll(() => linesOf(page)).toEqual(["INFO request 47 took 3500 ms"]);
  });

  test("a search shows each of its hits, also if they differ only in their numbers", async () => {
    const page = await openWithLogs();

    await page.getByLabel("Search the logs").fill("took 3500");

    await expect.poll(() => linesOf(page)).toEqual(burst);
  });

  test("the filters for the level and for the node apply together, and keep the faults", async () => {
    const page = await openWithLogs();

    await page.getByLabel("Level").selectOption("warning");
    await expect.poll(() => linesOf(page)).toEqual(["ERROR disk is gone", "WARN lease is older than its term"]);

    await page.locator("#logs").getByRole("button", { name: "n1", exact: true }).click();
    await expect.poll(() => linesOf(page)).toEqual(["ERROR disk is gone"]);
    expect(await page.locator("#logs .type-event").count()).toBeGreaterThan(0);
  });

  test("a range of time that the timeline selects applies to the logs and to the states of the nodes", async () => {
    const page = await openWithLogs();

    await page.evaluate("window.minos.draw(0.5e9, 1.5e9)");

    await expect.poll(() => linesOf(page)).toEqual(["ERROR disk is gone"]);
    expect(await page.locator("#nodes .node-moment label").innerText()).toContain("1.000 s");
  });

  test("a click on a lead selects its time in the timeline too", async () => {
    const page = await openWithLogs();

    await page.locator(".leads").getByRole("button", { name: "WARN lease" }).click();

    const { fromNs, toNs } = await viewOf(page);
    expect([fromNs < violationNs - 1e7, toNs - fromNs < 1e9]).toEqual([true, true]);
    await expect.poll(() => linesOf(page)).toEqual(["WARN lease is older than its term"]);
  });
});
