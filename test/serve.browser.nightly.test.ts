// Tests `minos serve` in a real browser: filters, reports, narrow screens
// and dark mode. It is skipped without Chromium; reports/report.browser.test.ts reports that.
import { expect, test } from "vitest";
import { findChromium, launchChromium } from "../reports/testing/browser.js";
import { minos, startMinos, temporaryFolder } from "./testing/minos.js";

const chromium = findChromium();

test.skipIf(chromium === null)("runs are filtered and opened", async () => {
  const cwd = temporaryFolder();
  const run = "run --on simulation --time-limit 5s --nodes 3 --rate 50 --nemesis none --seed".split(" ");
  for (const args of [
    [...run, "1"],
    [...run, "2", "--workload", "set"],
  ])
    await minos(args, { cwd });
  const { child } = startMinos(["serve", "--port", "0", "--json"], { cwd });
  const line = await new Promise<string>((resolve) => child.stdout?.once("data", (text: string) => resolve(text)));
  const { url } = JSON.parse(line) as { readonly url: string };
  const browser = await launchChromium(chromium ?? "");
  try {
    const page = await browser.newPage();
    // Chromium aborts its own requests when the machine's networks change, as they do beside tests with Docker.
    await page.route("**", async (route) => route.fulfill({ response: await route.fetch() }));
    const complaints: string[] = [];
    page.on("console", (message) => void (message.type() === "error" && complaints.push(message.text())));
    page.on("pageerror", (error) => void complaints.push(error.message));
    await page.goto(url);
    expect(await page.locator("header p").innerText()).toMatch(/^2 of 2 runs/);

    await page.getByLabel("workload").selectOption("set");
    await page.getByRole("button", { name: "Filter" }).click();
    expect(await page.locator("header p").innerText()).toMatch(/^1 of 2 runs/);
    await page.getByRole("link", { name: "all" }).click();

    for (const [width, colorScheme] of [
      [400, "dark"],
      [1_200, "light"],
    ] as const) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      for (const path of ["", "campaigns", "violations"]) {
        await page.goto(`${url}${path}`);
        expect(await page.evaluate<number>("document.documentElement.scrollWidth - innerWidth")).toBeLessThanOrEqual(0);
      }
    }

    await page.goto(url);
    await page.locator("a.mark").first().click();
    for (const name of ["plan.json", "verdict.json", "history.jsonl", "report.html"])
      expect(await page.getByRole("link", { name, exact: true }).count()).toBe(1);

    await page.getByRole("link", { name: "Report", exact: true }).click();
    await expect.poll(() => page.locator("h1").innerText()).toMatch(/^(Valid|Unknown|Violation)/);
    // The report's scripts run in the sandbox.
    await expect.poll(() => page.locator("canvas").count()).toBeGreaterThan(0);
    expect(complaints).toEqual([]);
  } finally {
    await browser.close();
  }
});
