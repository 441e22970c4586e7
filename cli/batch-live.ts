// Shows the progress of a batch. A batch is a set of many runs with one summary: a campaign, whose runs are listed, or
// a hunt, whose runs are drawn from seeds.
//
// On a terminal, one line is redrawn every second. In a log, such as that of CI, a line is printed at least once
// a minute. With --events, a program also gets a JSON object whenever a run starts or ends.
import { appendFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import {
  endsAtConfirmedFind,
  figuresLine,
  isRealHunt,
  isSimulatedHunt,
  reachOf,
  reachSoFar,
  runsAsked,
  labelOf,
  type Labelled,
  type Tally,
} from "../campaign/index.js";
import { maskedValue } from "../history/index.js";
import { UsageError, formatDuration, plural } from "../common/index.js";
import { exitCodes, makeFolder } from "../run/index.js";
import type { Terminal } from "./terminal.js";
import { visible } from "./visible.js";

/** The label of a run's result, with "VIOLATION" in capitals so that it stands out. */
export const loudLabelOf = (run: Labelled): string => labelOf(run).replace("violation", "VIOLATION");

const maxNamedRuns = 3;

/** Builds the progress line, such as `7/20  6 valid 1 unknown  about 3m left  running: seed 8 (12s)`. */
export class BatchProgress {
  /** When each active run began, by the run's title, such as "seed 8". */
  readonly #underWay = new Map<string, number>();
  /** The last line that each active run has printed, which is usually its progress. */
  readonly #lastLines = new Map<string, string>();
  /** How many runs have ended since this process began, and their total duration. */
  readonly #endedRuns = { runs: 0, ms: 0 };

  /**
   * `tally` counts the results of the batch so far. `workers` returns how many runs may be active at a time. No run
   * starts after `untilMs`, a time of `performance.now()`.
   */
  constructor(
    private readonly tally: Tally,
    private readonly workers: () => number,
    private readonly untilMs: number,
  ) {}

  started(title: string): void {
    this.#underWay.set(title, performance.now());
  }

  /** Notes a line that the run with this title has printed. */
  printed(title: string, line: string): void {
    this.#lastLines.set(title, line);
  }

  ended(title: string): void {
    this.#lastLines.delete(title);
    this.#endedRuns.runs += 1;
    this.#endedRuns.ms += performance.now() - (this.#underWay.get(title) ?? performance.now());
    this.#underWay.delete(title);
  }

  /** The line for a log, which gets one each minute. That of a hunt has only its counts, so that the log stays short. */
  logLine(): string {
    return this.tally.header.work.kind === "hunt" ? this.#describeCounts() : this.line();
  }

  line(): string {
    const { tally } = this;
    // The runs of a simulated hunt end faster than anybody could read their titles, so the line shows their totals.
    const activity = isSimulatedHunt(tally.header)
      ? figuresLine(tally.figures())
      : this.#describeRunning(performance.now());
    const reach = isRealHunt(tally.header) && tally.runs > 0 ? reachSoFar(reachOf(tally)) : "";
    // A terminal cuts the line at its width, and the reach changes only when a run ends, so the reach comes last.
    return [this.#describeCounts(), activity, reach].filter(Boolean).join("  ");
  }

  #describeCounts(): string {
    const { tally } = this;
    const nowMs = performance.now();
    const total = runsAsked(tally);
    const progress = total === null ? plural(tally.runs, "run") : `${tally.runs}/${total}`;

    const seenCodes = Object.values(exitCodes).filter((code) => tally.counts[code] > 0);
    const results = seenCodes.map((code) => `${tally.counts[code]} ${loudLabelOf({ exit_code: code })}`).join(" ");

    const leftMs = this.#leftMs(nowMs, (total ?? Infinity) - tally.runs);
    // Only the budget is an upper bound. The time for a number of runs is an estimate.
    const qualifier = total === null && endsAtConfirmedFind(tally.header) ? "at most" : "about";
    const estimate = leftMs === Infinity ? "" : `${qualifier} ${roundedDuration(leftMs)} left`;
    return [progress, results, estimate].filter(Boolean).join("  ");
  }

  #describeRunning(nowMs: number): string {
    const running = [...this.#underWay].map(([title, startedMs]) => `${title} (${roundedDuration(nowMs - startedMs)})`);
    if (running.length === 0) return "";

    // A run may last minutes. If it is the only one, there is room to show whether its system serves.
    const [titleAndLine] = this.#lastLines;
    if (running.length === 1 && titleAndLine !== undefined) return titleAndLine.join(": ");

    const more = running.length > maxNamedRuns ? ` and ${running.length - maxNamedRuns} more` : "";
    return `running: ${running.slice(0, maxNamedRuns).join(", ")}${more}`;
  }

  /**
   * Estimates the remaining time from the mean duration of the runs that have ended. Returns Infinity if there is
   * nothing to estimate from.
   */
  #leftMs(nowMs: number, runsLeft: number): number {
    if (runsLeft === Infinity) return Math.max(0, this.untilMs - nowMs);
    if (this.#endedRuns.runs === 0 || runsLeft === 0) return Infinity;

    const meanMs = Math.max(1, this.#endedRuns.ms / this.#endedRuns.runs);
    // The time that the active runs have already spent is subtracted, but at most one mean duration for each run.
    const progressMs = [...this.#underWay.values()].reduce(
      (sum, startedMs) => sum + Math.min(meanMs, nowMs - startedMs),
      0,
    );
    const neededMs = (meanMs * runsLeft - progressMs) / Math.max(1, Math.min(this.workers(), runsLeft));
    // No run starts after `untilMs`, so the batch ends about one run later at the latest.
    return Math.min(neededMs, Math.max(0, this.untilMs - nowMs) + meanMs);
  }
}

/** Rounds to whole seconds, because the line is redrawn once a second. */
const roundedDuration = (ms: number): string => formatDuration(Math.max(1000, Math.round(ms / 1000) * 1000));

const redrawEveryMs = 1_000;
const logEveryMs = 60_000;

/**
 * Shows the progress line until `stop` is called. Call `refresh` after other output, to draw the line again below it.
 */
export function showProgress(live: BatchProgress, terminal: Terminal): { refresh(): void; stop(): void } {
  // When the progress was last shown. In a log, the next line is due `logEveryMs` later.
  let lastMs = performance.now();
  const timer = setInterval(() => {
    if (terminal.live) terminal.status(live.line());
    else if (performance.now() - lastMs >= logEveryMs) {
      lastMs = performance.now();
      terminal.err(live.logLine());
    }
  }, redrawEveryMs);

  return {
    refresh() {
      lastMs = performance.now();
      terminal.status(live.line());
    },
    stop() {
      clearInterval(timer);
      terminal.status("");
    },
  };
}

/** Reports one event of a batch to the file of --events. */
export type Events = (event: Readonly<Record<string, unknown>>) => void;

/** Opens the file of --events, which gets one JSON object per line. The path `-` means standard output. */
export function openEvents(path: string | undefined): Events {
  if (path === undefined) return () => undefined;
  if (path !== "-") makeFolder(dirname(path));

  const write = (text: string): void => (path === "-" ? writeOut(visible(text)) : appendFileSync(path, text));
  return (event) => write(`${JSON.stringify({ at: new Date().toISOString(), ...maskedValue(event) })}\n`);
}

/**
 * Writes to standard output synchronously, so that an interrupt loses no event. If the pipe is full (EAGAIN), the text
 * is queued instead. If the reader has closed the pipe (EPIPE), the text is dropped.
 */
function writeOut(text: string): void {
  try {
    writeSync(process.stdout.fd, text);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EAGAIN") process.stdout.write(text);
    else if (code !== "EPIPE") throw error;
  }
}

/** If events go to standard output, returns a terminal that prints its text to standard error instead. */
export function terminalBesideEvents(terminal: Terminal, path: string | undefined): Terminal {
  if (path !== "-") return terminal;
  if (terminal.json)
    throw new UsageError(
      "--events - and --json cannot both write to standard output",
      "give --events the name of a file, or leave out --json",
    );
  return { ...terminal, out: (text) => terminal.err(text), document: () => undefined, line: () => undefined };
}
