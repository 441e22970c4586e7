// Opens the page of a hunt in a browser while the hunt runs. A script stands for `minos run`, so no node starts, and the
// test decides when each run ends.
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { LivePage, pageFileIn } from "../campaign/course/summary-files.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../campaign/testing/records.js";
import { folderWith } from "../cli/testing/perform.js";
import { describeInBrowser } from "../reports/testing/browser-suite.js";

/** The first run has a violation, and the second is valid. Each ends when a file with its seed appears. */
const madeUpRun = `if (process.argv[2] !== "run") process.exit(0);
const fs = require("node:fs");
const option = (name) => process.argv[process.argv.indexOf(name) + 1];
const isFirst = option("--seed") === "1";
const [family] = option("--nemesis").split(",").slice(1);
const none = { seen: 0, interrupted: 0 };
const transitions = { election: { seen: 7, interrupted: 2 }, "catch-up": none, "snapshot-transfer": none, start: none, shutdown: none };
const reached = { trials: [{ trial: 1, family, begin_ns: 0, confirmed: true }], workloads: [{ name: "set", judged: true }], transitions };
const violation = { class: "lost write", checker: "set", fingerprint: "f", message: "It is gone.", timeNs: 1, trial: { trial: 1, family } };
const directory = option("--results");
const found = { valid: false, violations: [violation], story: ["Minos paused <b>n1</b>."], directory, report: directory + "/report.html" };
const timer = setInterval(() => {
  if (!fs.existsSync("end-" + option("--seed"))) return;
  clearInterval(timer);
  console.log(JSON.stringify({ valid: true, summary: "It has ended.", reached, ...(isFirst && found) }));
  process.exitCode = isFirst ? 1 : 0;
}, 50);`;

describeInBrowser("the page of a hunt in a browser", ({ openAddress }) => {
  test("it is there from the start, shows a find while the hunt goes on, and stops reloading at the end", async () => {
    const { cwd, minos } = folderWith({ "minos.cjs": madeUpRun });
    const { argv } = process;
    process.argv = [process.execPath, join(cwd, "minos.cjs")];
    onTestFinished(() => {
      process.argv = argv;
    });
    const endRun = (seed: number): void => writeFileSync(join(cwd, `end-${seed}`), "");

    const hunt = minos(..."hunt --on local --nodes 3 --workload set --runs 2 --parallel 1 --seed 1".split(" "));
    const folder = join(cwd, "results", "hunts", "latest");
    await expect.poll(() => readdirSync(folder)).toContain("summary.html");
    const page = await openAddress(pathToFileURL(join(folder, "summary.html")).href);
    expect(await page.locator("h1").innerText()).toBe("Under way");

    endRun(1);
    const card = await page.locator(".card").innerText();
    expect(card).toMatch(/lost write\s+Minos paused <b>n1<\/b>\.\s+Not confirmed\b/);
    expect(card).toMatch(/It showed in 1 of 1 run[^]*Next, run .* shrink /);
    expect(await page.locator("figcaption").allInnerTexts()).toContain("7 elections, 2 hit by a fault");
    expect(await page.locator(".pairs td.bad a").getAttribute("href")).toMatch(/report\.html$/);

    endRun(2);
    const { err } = await hunt;
    await page.getByText("2 runs: 1 valid, 1 violation").waitFor();
    await page.locator("#under-way").waitFor({ state: "detached" });
    expect(err).toMatch(/VIOLATION.*lost write[^]*report\.html[^]*run 2\/2 +valid/);
  });

  /** Opens the page of a hunt that is under way. The test controls the browser's clock. */
  async function openLivePage() {
    const record = newRecord(newResultsFolder(), huntWork(null));
    record.entered({ phase: "searching", stopped: null });
    record.ended(0, resultOf(0, { not_tested: [{ id: "clocks", advice: "move the clocks" }] }), true);
    const live = new LivePage(record);
    live.update();

    const page = await openAddress("about:blank");
    await page.setViewportSize({ width: 800, height: 200 });
    await page.clock.install();
    await page.goto(pathToFileURL(pageFileIn(record.folder.directory)).href);
    return { record, live, page };
  }

  test("a reload keeps what the reader has opened in its place, also below a new find and on the last page", async () => {
    const { record, live, page } = await openLivePage();
    const gaps = page.getByText("What was not reached");
    await gaps.click();
    const before = await gaps.boundingBox();

    record.ended(1, resultOf(1), true);
    record.entered({ phase: "ended", stopped: null });
    live.update();
    await page.clock.fastForward(5_000);
    await page.locator(".card").waitFor();

    expect(await page.getByText("move the clocks").isVisible()).toBe(true);
    expect((await gaps.boundingBox())?.y).toBeCloseTo(before?.y ?? NaN, -0.5);
    expect(await page.locator(":focus").innerText()).toBe("What was not reached");
  });

  test("the page of a killed hunt shows its age, and how to go on", async () => {
    const { page } = await openLivePage();
    expect(await page.locator("header").innerText()).toMatch(/^Under way[^]*Last update: .*, \d+ seconds? ago$/);

    await page.clock.fastForward("02:00:30");

    await expect
      .poll(() => page.locator("header").innerText())
      .toMatch(/^Stopped[^]*2 hours ago[^]*probably killed.* hunt --resume /);
  });
});
