// Writes the files that show a summary: `summary.html` from the start of a session, and `summary.json` at its end.
import { basename, dirname, join, resolve } from "node:path";
import { orElse } from "../../common/index.js";
import { makeFolder, pointLatestAt, writeJson, writeText } from "../../run/index.js";
import type { BatchRecord } from "../record/record.js";
import { newFindsAmong } from "../summary/finds.js";
import { summarise, type Summary } from "../summary/summary.js";
import { summaryPage } from "../views/summary-page.js";

export const pageFileIn = (directory: string): string => resolve(directory, "summary.html");

/** Writes `summary.json` and `summary.html`, and returns the path of the page. */
export function writeSummary(summary: Summary, directory: string): string {
  makeFolder(directory);
  writeJson(join(directory, "summary.json"), summary);
  writeText(pageFileIn(directory), summaryPage(summary, directory));
  return pageFileIn(directory);
}

/** Lets `results/latest` lead to the run of the first find, so that `minos report` and `minos logs` need no path. */
export function pointLatestAtFind({ kind, finds }: Summary, directory: string): void {
  const run = newFindsAmong(finds).find((find) => find.directory !== undefined)?.directory;
  const kindFolder = kind === "hunt" ? dirname(directory) : dirname(dirname(directory));
  // A folder that the user has moved elsewhere has no results folder around it.
  if (run !== undefined && basename(kindFolder) === `${kind}s`) pointLatestAt(dirname(kindFolder), run);
}

const checkEveryMs = 1_000;
/** A page without news is written again after this time, because its age is how a reader tells that the process lives. */
const signOfLifeEveryMs = 5_000;
/** After writing the page, the writer rests this many times as long as that took. A huge campaign has a costly page. */
const restPerWork = 50;
const maxRestMs = 20_000;

/** Keeps the page up to date while a session goes on. */
export class LivePage {
  #timer: NodeJS.Timeout | undefined;
  #shown = { changes: 0, atMs: 0, restMs: 0 };

  constructor(private readonly record: BatchRecord) {}

  start(): void {
    this.update();
    this.#timer = setInterval(() => {
      const { changes, atMs, restMs } = this.#shown;
      const waitMs = changes === this.record.changes ? Math.max(restMs, signOfLifeEveryMs) : restMs;
      if (performance.now() - atMs >= waitMs) this.update();
    }, checkEveryMs);
  }

  update(): void {
    const { folder, tally, changes } = this.record;
    const atMs = performance.now();
    tally.updated = new Date().toISOString();
    // The runs must go on even if the disk is full. The final summary is written anew, and reports such an error.
    orElse(undefined, () => writeText(pageFileIn(folder.directory), summaryPage(summarise(tally), folder.directory)));
    this.#shown = { changes, atMs, restMs: Math.min(maxRestMs, restPerWork * (performance.now() - atMs)) };
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
