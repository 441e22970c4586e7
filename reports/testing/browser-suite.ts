// Shared setup of the report's browser tests: one viewer and one Chromium for each file. No page
// may use the network or log an error. Without Chromium the tests are skipped, or fail if
// MINOS_REQUIRE_DOCKER=1.
import { readFileSync } from "node:fs";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { fillViewer, type ReportInput } from "../build.js";
import { findChromium, launchChromium, openReport, type OpenedPage, type OpenOptions } from "./browser.js";
import { sampleRun, type SampleOptions } from "./sample-run.js";

/** The part of the page's view that tests look at. */
export interface Shown {
  readonly fromNs: number;
  readonly toNs: number;
  readonly pinned: number | null;
  readonly lanes: string;
  readonly key: number | null;
}

export interface BrowserSuite {
  /** Opens the report of a run, or of a made-up one. */
  open(input: ReportInput | SampleOptions, options?: OpenOptions): Promise<Page>;
  /** Opens any text as a page. */
  openText(html: string): Promise<Page>;
  /** Opens a file that may still change. The page is closed when the test ends. */
  openAddress(url: string): Promise<Page>;
  /** The report of a run as text. */
  text(input: ReportInput): string;
  /** The viewer without a run. */
  viewer(): string;
  /** Call this before a test opens another page. */
  close(): Promise<void>;
}

export async function viewOf(page: Page): Promise<Shown> {
  return await page.evaluate("window.minos.view()");
}

export const spanOf = (shown: Shown): number => shown.toNs - shown.fromNs;

/** Most tests open the same few runs, and making a report costs as much as opening it. */
const sampleReports = new Map<string, string>();

export function describeInBrowser(name: string, tests: (suite: BrowserSuite) => void): void {
  const chromium = findChromium();
  const missing = `no Chromium on PATH and none named by MINOS_CHROMIUM: ${name} is not tested`;
  if (chromium === null && process.env["MINOS_REQUIRE_DOCKER"] === "1")
    test("a Chromium is required here (MINOS_REQUIRE_DOCKER=1)", () => {
      throw new Error(missing);
    });
  else if (chromium === null) console.warn(`skipped: ${missing}`);
  describe.skipIf(chromium === null)(name, () => {
    let browser: Browser;
    let viewer: string;
    let opened: OpenedPage | null = null;
    beforeAll(async () => {
      viewer = readFileSync("dist/reports/viewer.html", "utf8");
      browser = await launchChromium(chromium ?? "");
    });
    afterAll(async () => {
      await browser?.close();
    });
    const close = async (): Promise<void> => {
      const last = opened;
      opened = null;
      if (last === null) return;
      await last.close();
      expect(last.requests).toEqual([]);
      expect(last.complaints).toEqual([]);
    };
    afterEach(close);
    const openText = async (html: string, options?: OpenOptions): Promise<Page> => {
      opened = await openReport(browser, html, options);
      return opened.page;
    };
    const text = (input: ReportInput): string => fillViewer(viewer, input);
    const sampleText = (options: SampleOptions): string => {
      const key = JSON.stringify(options);
      const html = sampleReports.get(key) ?? text(sampleRun(options));
      sampleReports.set(key, html);
      return html;
    };
    tests({
      open: async (input, options) => await openText("plan" in input ? text(input) : sampleText(input), options),
      openText,
      async openAddress(url) {
        const page = await browser.newPage();
        onTestFinished(() => page.close());
        await page.goto(url);
        return page;
      },
      text,
      viewer: () => viewer,
      close,
    });
  });
}
