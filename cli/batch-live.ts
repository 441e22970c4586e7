// The progress of a campaign or a hunt. A terminal gets one redrawn line. A log gets at least one
// line a minute. Programs get a JSON object for each event.
import { appendFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { figuresLine, isSimulatedHunt, runsAsked, labelOf, type Labelled, type Tally } from "../campaign/index.js";
import { maskedValue } from "../history/index.js";
import { UsageError, formatDuration } from "../common/index.js";
import { exitCodes, makeFolder } from "../run/index.js";
import type { Terminal } from "./terminal.js";
import { visible } from "./visible.js";

/** The label for a run's result. A violation stands out. */
export const loudLabelOf = (run: Labelled): string => labelOf(run).replace("violation", "VIOLATION");

const maxShown = 3;

/** The progress line. */
export class BatchLive {
  /** When each run began, by its title. */
  readonly #underWay = new Map<string, number>();
  readonly #ended = { runs: 0, ms: 0 };

  /** `workers` gives the current number of runs at a time. No run starts after `untilMs`. */
  constructor(
    private readonly tally: Tally,
    private readonly workers: () => number,
    private readonly untilMs: number,
  ) {}

  started(title: string): void {
    this.#underWay.set(title, performance.now());
  }

  ended(title: string): void {
    this.#ended.runs += 1;
    this.#ended.ms += performance.now() - (this.#underWay.get(title) ?? performance.now());
    this.#underWay.delete(title);
  }

  line(): string {
    const { tally } = this;
    const now = performance.now();
    const all = runsAsked(tally);
    const counts = Object.values(exitCodes).filter((code) => tally.counts[code] > 0);
    const left = this.#leftMs(now, (all ?? Infinity) - tally.runs);
    const running = [...this.#underWay].map(([title, from]) => `${title} (${seconds(now - from)})`);
    const more = running.length > maxShown ? ` and ${running.length - maxShown} more` : "";
    const named = running.length === 0 ? "" : `running: ${running.slice(0, maxShown).join(", ")}${more}`;
    return [
      all === null ? `${tally.runs} runs` : `${tally.runs}/${all}`,
      counts.map((code) => `${tally.counts[code]} ${loudLabelOf({ exit_code: code })}`).join(" "),
      left === Infinity ? "" : `about ${seconds(left)} left`,
      // The runs of a simulated hunt end faster than anybody reads.
      isSimulatedHunt(tally.header) ? figuresLine(tally.figures()) : named,
    ]
      .filter(Boolean)
      .join("  ");
  }

  /** Estimates the remaining time from this session's runs, capped by the budget. Infinity: unknown. */
  #leftMs(now: number, open: number): number {
    if (open === Infinity) return Math.max(0, this.untilMs - now);
    if (this.#ended.runs === 0 || open === 0) return Infinity;
    const meanMs = Math.max(1, this.#ended.ms / this.#ended.runs);
    // Subtract the progress of active runs. An overdue run counts as done.
    const partMs = [...this.#underWay.values()].reduce((sum, from) => sum + Math.min(meanMs, now - from), 0);
    const needMs = (meanMs * open - partMs) / Math.max(1, Math.min(this.workers(), open));
    return Math.min(needMs, Math.max(0, this.untilMs - now) + meanMs);
  }
}

/** Rounds to whole seconds, because the line is redrawn once a second. */
const seconds = (ms: number): string => formatDuration(Math.max(1000, Math.round(ms / 1000) * 1000));

const everyMs = 1_000;
const plainEveryMs = 60_000;

/** Draws the line until stopped. Call `refresh` after other output; it defers the next log line. */
export function draw(live: BatchLive, terminal: Terminal): { refresh(): void; stop(): void } {
  let lastMs = performance.now();
  const timer = setInterval(() => {
    if (terminal.live) terminal.status(live.line());
    else if (performance.now() - lastMs >= plainEveryMs) {
      lastMs = performance.now();
      terminal.err(live.line());
    }
  }, everyMs);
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

export type Events = (event: Readonly<Record<string, unknown>>) => void;

/** Writes one JSON object per line. The path `-` means standard output. */
export function openEvents(path: string | undefined): Events {
  if (path === undefined) return () => undefined;
  if (path !== "-") makeFolder(dirname(path));
  const write = (text: string): void => (path === "-" ? writeOut(visible(text)) : appendFileSync(path, text));
  return (event) => write(`${JSON.stringify({ at: new Date().toISOString(), ...maskedValue(event) })}\n`);
}

/** Writes synchronously, so that an interrupt loses nothing. Ignores a closed pipe. */
function writeOut(text: string): void {
  try {
    writeSync(process.stdout.fd, text);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EAGAIN") process.stdout.write(text);
    else if (code !== "EPIPE") throw error;
  }
}

/** Redirects text to standard error if events go to standard output. */
export function besideEvents(terminal: Terminal, path: string | undefined): Terminal {
  if (path !== "-") return terminal;
  if (terminal.json) throw new UsageError("--events - and --json both want standard output", "name a file for one");
  return { ...terminal, out: (text) => terminal.err(text), document: () => undefined, line: () => undefined };
}
