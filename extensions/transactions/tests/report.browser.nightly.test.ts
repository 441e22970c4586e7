// Tests the picture of an anomaly of transactions in the page.
import { expect, test } from "vitest";
import { describeInBrowser, viewOf } from "../../../reports/testing/browser-suite.js";
import { ring, sampleTransactions } from "../testing/sample-transactions.js";

describeInBrowser("the report of transactions", (suite) => {
  test("a narrow page shows the cycle and the levels, keeps keys as text, and leads to the timeline", async () => {
    const page = await suite.open(sampleTransactions(ring(10, "<img src=x>")), { width: 400 });
    expect(await page.locator("h1").innerText()).toBe("Violation: write skew");
    expect(await page.locator(".cycle").textContent()).toContain("<img src=x>1");
    expect(await page.locator(".level-sets > div", { hasText: "hold" }).innerText()).toContain("snapshot isolation");
    await page.getByTitle("Show all transactions").click();
    await page.getByTitle("Show transaction 8 in the timeline").click();
    expect((await viewOf(page)).pinned).toBe(8);
    expect(await page.locator(".details h3").innerText()).toContain("append 9 to");
    expect(await page.locator("#top").innerText()).not.toMatch(/lineariz|key null/i);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(400);
  });
});
