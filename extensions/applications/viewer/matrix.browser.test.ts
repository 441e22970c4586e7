// Tests the matrix of a report as a reader uses it, on a laptop and on a phone.
import { expect, test } from "vitest";
import { describeInBrowser } from "../../../reports/testing/browser-suite.js";
import { idOfCell, sampleMatrix } from "../cells/testing/sample-matrix.js";

describeInBrowser("the matrix in a browser", ({ open }) => {
  test.each([1280, 390])("at a width of %i, keys lead from a find to a cell, which a reload keeps", async (width) => {
    const page = await open(sampleMatrix(), { width, address: "#find-1" });
    const chosen = page.locator(".matrix-cell");
    expect(await page.locator(".experiment").innerText()).toContain("If worker fails after COMMIT");

    await page.getByRole("button", { name: "Show it in the matrix" }).press("Enter");
    await chosen.getByText("Failed, find 1.").waitFor();
    await page.keyboard.press("ArrowDown");
    await page.waitForURL(/#matrix\?matrix\.cell=0$/);
    await page.reload();

    await chosen.getByText(`id ${idOfCell(0)}`).waitFor();
    expect(await chosen.locator("li:has(.way-hit)").innerText()).toContain("<img src=x");
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
  });
});
