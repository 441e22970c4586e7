// Tests the first screen of a violation that is about one id, on a laptop and on a phone.
import { expect, test } from "vitest";
import { describeInBrowser } from "../../../reports/testing/browser-suite.js";
import { failedId, sampleApplication, work } from "../testing/sample-application.js";

const kind = `UPDATE jobs SET ${"a_column = ?, ".repeat(19)}done = ?`;
const run = sampleApplication([...work(2100, failedId, { kind, broken: "request-lost" }), ...work(5000, failedId)]);

describeInBrowser("the way of an id in a browser", ({ open }) => {
  test.each([
    { width: 1280, height: 800 },
    { width: 390, height: 844 },
  ])("a long broken statement is on the first screen at a width of $width, and can be read in full", async (screen) => {
    const page = await open(run, screen);
    const statement = page.locator(".way-failed .disturbed .way-text");

    const { x = Infinity, y = Infinity, width = 0, height = 0 } = (await statement.boundingBox()) ?? {};
    expect(x + width).toBeLessThan(screen.width);
    expect(y + height).toBeLessThan(screen.height);

    await page.locator(".way-failed").getByText("Show in full").click();
    expect(await statement.innerText()).toBe(kind);
  });
});
