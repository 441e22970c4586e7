// Opens reports of synthetic runs in a browser, from a file and offline, and checks their sections.
import { expect, test } from "vitest";
import { describeInBrowser } from "./testing/browser-suite.js";
import { sampleRun } from "./testing/sample-run.js";
import { isNightly } from "../test/testing/cases.js";

describeInBrowser("the report in a browser", ({ open, openText, text, viewer, close }) => {
  test("a violation says in words what broke, when and why, and how to run it again", async () => {
    const run = sampleRun({ outcome: "stale read" });
    const page = await open(run);
    const [violation] = run.verdict.violations;
    expect(await page.title()).toBe("violation: stale read · register-default · Minos");
    expect(await page.locator("h1").innerText()).toBe("Violation: stale read");
    expect(await page.locator(".circumstances").innerText()).toMatch(/At [\d.]+ s, Minos /);
    expect(await page.locator(".sentence").innerText()).toContain(violation?.message);
    const shown = await page.locator("body").innerText();
    expect(shown).toContain(run.rerun);
    expect(shown).toContain("6 nodes in 2 groups of 3");
    expect(shown).toContain("A missing fsync: kill -9 leaves the kernel's page cache alive.");
    expect(await page.locator("#why .core-picture rect.interval").count()).toBe(3);
    expect(await page.locator(".edges").innerText()).toContain("so it comes first");
  });

  test("valid and unknown runs say so, the unknown one with every reason", async () => {
    let page = await open({ outcome: "valid", loadSeconds: 12 });
    expect(await page.locator("h1").innerText()).toBe("Valid");
    await close();
    const run = sampleRun({ outcome: "unknown", loadSeconds: 12 });
    page = await open(run);
    expect(await page.locator("h1").innerText()).toBe("Unknown: vacuous, weak, budget");
    const shown = await page.locator(".verdict").first().innerText();
    for (const { code, message } of run.verdict.unknown) {
      expect(shown).toContain(code);
      expect(shown).toContain(message);
    }
    for (const warning of run.verdict.warnings) expect(shown).toContain(warning);
    expect(await page.locator("#faults").innerText()).toContain("unconfirmed");
  });

  if (isNightly)
    test("keys sort by what they cost, and a valid key shows the order that explains it", async () => {
      const run = sampleRun({ outcome: "valid", loadSeconds: 12 });
      const page = await open(run);
      const table = page.locator("#keys table");
      await table.getByRole("button", { name: "operations" }).click();
      const counts = await table.locator("tbody td:nth-child(3)").allInnerTexts();
      const numbers = counts.map((cell) => Number(cell.replaceAll(/\D/g, "")));
      expect(numbers).toEqual(numbers.toSorted((a, b) => b - a));
      await expect
        .poll(async () => await table.locator("th[aria-sort=descending]").innerText())
        .toContain("operations");
      await table.getByRole("button", { name: "order" }).first().click();
      const items = await page.locator(".linearization li").allInnerTexts();
      expect(items.length).toBeGreaterThan(50);
      expect(items[0]).toMatch(/^(get|put|cas)/);
    });

  test("a click on a key shows only its operations in the timeline", async () => {
    const page = await open({ outcome: "valid", loadSeconds: 12 });
    await page.locator("#keys table").getByRole("button", { name: '"k3"' }).click();
    await page.getByText("The operations in view as a table").click();
    const keys = page.locator(".alternative table tbody td:nth-child(4)");
    await expect.poll(async () => [...new Set(await keys.allInnerTexts())]).toEqual(['"k3"']);
  });

  test("the table of leaders says from when and for how long each leader led", async () => {
    const page = await open({ outcome: "valid", loadSeconds: 12 });
    const rows = await page.locator("#leaders tbody tr").allInnerTexts();
    expect(rows.length).toBeGreaterThan(1);
    for (const row of rows) expect(row).toMatch(/\d s\s+[\d.]+ (ms|s)\s+\d\s+n\d/);
  });

  test("the details of an operation show its index in the system's own log", async () => {
    const run = sampleRun({ outcome: "valid", loadSeconds: 12 });
    const events = [...run.events].map((event) => (event.type === "ok" ? { ...event, systemIndex: 4711 } : event));
    const page = await open({ ...run, events });
    await page.evaluate("location.hash = '#timeline?op=0'");
    await expect.poll(async () => await page.locator(".details dl").innerText()).toMatch(/system's index\s+4711/);
  });

  test("each fault shows its four times and opens its evidence", async () => {
    const page = await open({ outcome: "valid", loadSeconds: 12 });
    const row = page.locator("#faults tbody tr").first();
    const cells = await row.locator("td.number").allInnerTexts();
    expect(cells.filter((cell) => /\d\.\d{3} s/.test(cell))).toHaveLength(4);
    await row.getByRole("button", { name: "evidence" }).click();
    await expect.poll(async () => await page.locator(".evidence").innerText()).toContain('"signal": "SIGKILL"');
  });

  if (isNightly)
    test("each confirmed heal shows how long clients waited after it", async () => {
      const run = sampleRun({ outcome: "valid", loadSeconds: 12 });
      const page = await open(run);
      const rows = await page.locator("#recovery tbody tr").allInnerTexts();
      expect(rows.length).toBeGreaterThan(3);
      for (const row of rows) expect(row).toMatch(/\d s\t(never|[\d.]+ (µs|ms|s))\t/);
    });

  test("the test strength names each minimum that was not required of the run, and why", async () => {
    const page = await open({ outcome: "valid", loadSeconds: 12 });
    const strength = page.locator("#strength");
    expect(await strength.locator(".not-asked tbody tr").allInnerTexts()).toEqual([
      "operations sent to a deposed leader\ta leader that was killed is not there to be asked",
    ]);
    const row = (name: string) => strength.locator("tbody tr", { hasText: name }).first();
    expect(await row("operations sent to a deposed leader").innerText()).toContain("waived");
    expect(await row("runner lag").innerText()).toMatch(/≤ 2\s000\sms\s+✓ below/);
  });

  test("a page without data, or with data that is damaged, says so instead of staying empty", async () => {
    const empty = await openText(viewer());
    expect(await empty.locator("body").innerText()).toContain(
      "This report cannot be read: this page is the empty template of a report",
    );
    await close();
    const whole = text(sampleRun({ outcome: "valid", loadSeconds: 12 }));
    const [, data = ""] = /id="minos-data">([^<]*)</.exec(whole) ?? [];
    const damaged = await openText(whole.replace(data, () => data.slice(0, data.length / 2)));
    expect(await damaged.locator("body").innerText()).toContain("This report cannot be read");
  });
});
