// Keeps the page of a campaign or a hunt up to date while its runs go on. The page reloads itself until the end.
import { join, resolve } from "node:path";
import { summarise, summaryPage, type BatchRecord } from "../campaign/index.js";
import { writeText } from "../run/index.js";

const checkEveryMs = 1_000;
/** After writing the page, the writer rests this many times as long as that took. A huge campaign has a costly page. */
const restPerWork = 50;

export interface LivePage {
  readonly path: string;
  stop(): void;
}

/** Writes the page at once, and again soon after each run that has ended. */
export function keepPageLive({ folder, tally }: BatchRecord): LivePage {
  const path = resolve(join(folder.directory, "summary.html"));
  let shownRuns = -1;
  let restsUntilMs = 0;

  const update = (): void => {
    const beganMs = performance.now();
    if (tally.runs === shownRuns || beganMs < restsUntilMs) return;
    shownRuns = tally.runs;

    try {
      writeText(path, summaryPage(summarise(tally, null), folder.directory, { live: true }));
    } catch {
      // The runs must go on even if the disk is full. The final summary is written anew, and reports such an error.
    }
    restsUntilMs = beganMs + restPerWork * (performance.now() - beganMs);
  };

  update();
  const timer = setInterval(update, checkEveryMs);
  return { path, stop: () => clearInterval(timer) };
}
