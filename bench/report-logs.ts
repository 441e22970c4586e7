// Measures what large logs cost the reader of a report, in a headless Chromium without GPU.
//   npm run bench -- report-logs            one report with 200,000 lines, beside the same report without logs
//   npm run bench -- report-logs --write    put the table into bench/RESULTS.md
// Needs the viewer (npm run build:viewer), and Chromium.
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { chromium, type Browser } from "playwright-core";
import { createRandom } from "../common/index.js";
import { findChromium, writeReport, type NodeLog } from "../reports/index.js";
import { madeUpRun } from "./made-up-run.js";
import { machine, quantile, writePart } from "./results.js";

const lineCount = 200_000;
const nodes = ["n1", "n2", "n3", "n4"];
const openings = 5;
/** The length of a made-up run, and about the operations of a default one. */
const loadSeconds = 60;
const operationCount = 10_000;

/** Lines like those of etcd, of about 170 characters, with random ids that do not compress well. */
function madeUpLog(node: string): NodeLog {
  const random = createRandom(1, node);
  const messages = ["apply request took too long", "sent a snapshot", "lost a peer", "compacted the index"];
  const timesNs = Array.from(
    { length: lineCount / nodes.length },
    (_, index) => (index * loadSeconds * 1e9 * nodes.length) / lineCount,
  );

  const lines = timesNs.map((timeNs) =>
    JSON.stringify({
      level: random.pick(["info", "info", "warn"]),
      ts: new Date(timeNs / 1e6).toISOString(),
      caller: "server/util.go:170",
      msg: random.pick(messages),
      took: `${random.integer(1, 99_999) / 100}ms`,
      request: random.integer(0, 2 ** 30).toString(16),
    }),
  );
  return { node, lines, timesNs };
}

/** A script for the page. It types a query, and resolves to the milliseconds until the frame with its result. */
const searching = (query: string): string => `new Promise((resolve) => {
  const box = document.querySelector("#logs input");
  const beganMs = performance.now();
  box.value = ${JSON.stringify(query)};
  box.dispatchEvent(new Event("input"));
  requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - beganMs)));
})`;

async function measure(browser: Browser, path: string, hasLogs: boolean) {
  const times = { readyMs: [] as number[], logsMs: [] as number[], searchMs: [] as number[] };
  for (let turn = 0; turn < openings; turn += 1) {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await page.goto(pathToFileURL(path).href);
    await page.waitForSelector("html[data-ready=true]");
    times.readyMs.push(await page.evaluate<number>("window.minos.readyMs"));

    if (hasLogs) {
      await page.waitForSelector("#logs .log-lines");
      times.logsMs.push(await page.evaluate<number>("performance.now()"));
      for (const query of ["s", "snapshot", "snapshot 3fa", "no such line"])
        times.searchMs.push(await page.evaluate<number>(searching(query)));
    }
    await page.close();
  }
  return times;
}

const { values } = parseArgs({ options: { write: { type: "boolean", default: false } } });
const executablePath = findChromium();
if (executablePath === null) throw new Error("this benchmark needs Chromium on PATH, or its path in MINOS_CHROMIUM");

const folder = mkdtempSync(join(tmpdir(), "minos-bench-report-"));
const path = join(folder, "report.html");
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
try {
  const rows: string[] = [];
  for (const logs of [[], nodes.map(madeUpLog)]) {
    const beganMs = performance.now();
    writeReport(path, { ...madeUpRun(operationCount), logs });
    const writingS = (performance.now() - beganMs) / 1000;

    const { readyMs, logsMs, searchMs } = await measure(browser, path, logs.length > 0);
    const figures = [quantile(readyMs, 0.5), quantile(logsMs, 0.5), quantile(searchMs, 0.5), quantile(searchMs, 1)];
    const cells = figures.map((ms) => (Number.isNaN(ms) ? "–" : ms.toFixed(0)));
    const size = (statSync(path).size / 1e6).toFixed(2);
    rows.push(`| ${[logs.length > 0 ? lineCount : 0, size, writingS.toFixed(1), ...cells].join(" | ")} |`);
  }

  const text = [
    "## A report with large logs\n",
    `Command: \`npm run bench -- report-logs\`. Machine: ${machine()}, Chromium ${browser.version()} without GPU.`,
    `Each report is opened ${openings} times. The page appears first, and then unpacks its logs. A search lasts until its result is painted.\n`,
    "| log lines | file MB | writing s | page ready, ms | logs ready, ms | search ms: median | max |",
    "|---:|---:|---:|---:|---:|---:|---:|",
    ...rows,
  ].join("\n");
  console.log(text);
  if (values.write) await writePart("report-logs", text);
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
