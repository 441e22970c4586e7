// Runs the installed Chromium headless, for tests and screenshots. It opens pages from file:// and
// records their network requests and errors.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium, type Browser, type Page } from "playwright-core";
import { findProgram } from "../../cluster/index.js";
import { findChromium as findWholeChromium } from "../picture/png.js";

/** Prefers Chromium's headless shell: it has the same engine, and opens pages much faster. */
export function findChromium(): string | null {
  return (process.env["MINOS_CHROMIUM"] ? null : findProgram("chromium-headless-shell")) ?? findWholeChromium();
}

export async function launchChromium(executablePath: string): Promise<Browser> {
  return await chromium.launch({
    executablePath,
    args: [
      "--no-sandbox",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--disable-dev-shm-usage",
    ],
  });
}

export interface OpenedPage {
  readonly page: Page;
  /** URLs that are neither the file itself nor data. */
  readonly requests: readonly string[];
  /** Errors and warnings of the console, and exceptions that nothing caught. */
  readonly complaints: readonly string[];
  close(): Promise<void>;
}

export interface OpenOptions {
  readonly width?: number;
  readonly height?: number;
  readonly dark?: boolean;
  /** Part of the address after the file, `#` included. */
  readonly address?: string;
  /** The selector that marks a ready page. Defaults to the viewer's; static pages use `main`. */
  readonly ready?: string;
}

/** Opens a report's text from a file and waits until the page says that it is ready. */
export async function openReport(browser: Browser, html: string, options: OpenOptions = {}): Promise<OpenedPage> {
  const directory = mkdtempSync(join(tmpdir(), "minos-page-"));
  const path = join(directory, "report.html");
  writeFileSync(path, html);
  const context = await browser.newContext({
    viewport: { width: options.width ?? 1400, height: options.height ?? 1000 },
    colorScheme: options.dark === true ? "dark" : "light",
    reducedMotion: "reduce",
  });
  const page = await context.newPage();
  const url = pathToFileURL(path).href;
  const requests: string[] = [];
  const complaints: string[] = [];
  page.on("request", (request) => {
    if (!request.url().startsWith(url) && !request.url().startsWith("data:")) requests.push(request.url());
  });
  page.on("console", (message) => {
    if (message.type() === "error" || message.type() === "warning") complaints.push(message.text());
  });
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("dialog", (dialog) => {
    complaints.push(`dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  await page.goto(`${url}${options.address ?? ""}`);
  await page.waitForSelector(options.ready ?? "html[data-ready]");
  return {
    page,
    requests,
    complaints,
    close: async () => {
      await context.close();
      rmSync(directory, { recursive: true });
    },
  };
}
