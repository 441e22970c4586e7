// Tests the space-time diagram in a browser, with a made-up trace. Skipped without Chromium.
import { expect, test } from "vitest";
import { describeInBrowser } from "../../reports/testing/browser-suite.js";
import type { OpenOptions } from "../../reports/testing/browser.js";
import { expectAddressToHoldView } from "../../reports/testing/random-reader.js";
import { sampleRun } from "../../reports/testing/sample-run.js";
import { command, lateAccept, TraceWriter } from "./trace/testing/sample-trace.js";

describeInBrowser("the space-time diagram in a browser", (suite) => {
  const run = sampleRun({ outcome: "stale read", ratePerSecond: 50 });
  const open = (trace: ReturnType<typeof lateAccept>, options?: OpenOptions) => suite.open({ ...run, trace }, options);

  test.each([1, 2, 3])(
    "after random clicks and keys with seed %i, its address shows the same in a new page",
    async (seed) => {
      const page = await open(lateAccept(true));
      await expectAddressToHoldView(page, await suite.openAddress("about:blank"), seed, 4);
    },
  );

  test("follows the span of the timeline, and the section of the logs points to the trace", async () => {
    const simulated = {
      ...run,
      environment: { virtual_time: true },
      trace: lateAccept(true),
      traceCommand: "minos trace run",
    };
    const page = await suite.open(simulated, { address: "#messages?from=0.015&to=0.025" });

    expect(await page.locator("#messages details summary").innerText()).toContain("10.0 ms in view");
    expect(await page.locator("#logs code").innerText()).toBe("minos trace run");
  });

  test("names the cause, numbers the causal trace on the lanes and beside them, and goes by keys from event to event", async () => {
    const page = await open(lateAccept(true));
    expect(await page.locator("#messages .cause").innerText()).toBe(
      "Seen in the trace: n2 takes “put a = 1” from n1, whose ballot 1.n1 is over: n2 has promised 2.n3 and should have ignored it. The trace does not prove that this has led to the violation.",
    );
    const steps = await page.locator("#messages .causal-trace li").allInnerTexts();
    expect(await page.locator("#messages .disc").count()).toBe(steps.length);
    expect(steps.at(-1)).toContain("Wrong:");
    expect(await page.locator("#messages .lane text").allTextContents()).toEqual(["n1", "n2", "n3"]);
    const diagram = page.locator("#messages .space-time");
    const details = page.locator("#messages .event-details");
    await diagram.focus();
    await page.keyboard.press("ArrowDown");
    const first = await details.innerText();
    await page.keyboard.press("ArrowDown");
    expect(await details.innerText()).not.toBe(first);
    await page.keyboard.press("ArrowUp");
    expect(await details.innerText()).toBe(first);
    const ticks = async (): Promise<string> => (await page.locator("#messages .tick").allTextContents()).join(" ");
    const whole = await ticks();
    await page.keyboard.press("+");
    expect(await ticks()).not.toBe(whole);
    await page.keyboard.press("0");
    expect(await ticks()).toBe(whole);
    await page.locator("#messages [data-key=m1] .hit").click({ force: true });
    expect(await details.innerText()).toContain("n1 → n2, arrived after 50.0 ms (held by a cut): Accept 1.n1");
  });

  test("topics can be hidden, the causal trace stays, and the text shows the same events", async () => {
    const page = await open(lateAccept(true));
    const lines = page.locator("#messages line.message");
    expect(await lines.count()).toBe(2);
    await page.getByRole("checkbox", { name: "agreement" }).uncheck();
    await expect.poll(async () => await lines.count()).toBe(1);
    await page.getByRole("checkbox", { name: "agreement" }).check();
    await page.getByText("The same as text").click();
    // The browser fires the toggle event in a later task than the click.
    await expect.poll(async () => await page.locator("#messages pre").innerText()).toContain("n2   ← n1  Accept 1.n1");
    // Clicking a step zooms to it. Steps out of view leave the causal trace's column.
    await page.locator("#messages .causal-trace button").last().click();
    await expect.poll(async () => await page.locator("#messages .causal-trace li").count()).toBe(1);
  });

  test("the diagram shows only the causes or effects of a chosen event, until it is reset", async () => {
    const page = await open(lateAccept(true));
    const lines = page.locator("#messages line.message");
    expect(await lines.count()).toBe(2);
    await page.locator("#messages [data-key=m2] .hit").click({ force: true });
    await page.getByRole("button", { name: "Only what led to it" }).click();
    await expect.poll(async () => await lines.count()).toBe(1);
    expect(await page.locator("#messages .cone").innerText()).toContain("Only what could have led to n3 → n2");
    await page.locator("#messages .space-time").focus();
    await page.keyboard.press("Escape");
    await expect.poll(async () => await lines.count()).toBe(2);
  });

  test("a hostile value stays text", async () => {
    const hostile = `</script><img src=x onerror="document.title='broken in'">`;
    const asked = command(`put a = "${hostile}"`, "1/1");
    const writer = new TraceWriter().asks(1, 0, "n1", asked).answers(2, 0, "n1", asked, hostile);
    const page = await open(writer.document);
    expect(await page.locator("#messages").innerText()).toContain(hostile);
    expect(await page.title()).not.toBe("broken in");
  });

  test("a narrow screen does not scroll sideways, and paper keeps the diagram and the causal trace", async () => {
    const page = await open(lateAccept(true), { width: 390, height: 800, dark: true });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(390);
    await page.emulateMedia({ media: "print" });
    expect(await page.locator("#messages .toolbar").isVisible()).toBe(false);
    expect(await page.locator("#messages .space-time svg").isVisible()).toBe(true);
    expect(await page.locator("#messages .causal-trace li").first().isVisible()).toBe(true);
  });

  test("a run without a trace has no such section", async () => {
    const page = await suite.open({ outcome: "valid", loadSeconds: 12 });
    expect(await page.locator("#messages").count()).toBe(0);
    expect(await page.locator("nav.sections a[href='#messages']").count()).toBe(0);
  });
});
