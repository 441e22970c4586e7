// The progress of a campaign. A terminal gets one redrawn line. A log gets a line for each run, and
// at least one a minute. Programs get a JSON object for each event.
import { appendFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { formatDuration, makeFolder, UsageError } from "../campaign/index.js";
import type { Terminal } from "./terminal.js";
import { visible } from "./visible.js";

/** The result of a finished run. */
export type EndWord = "valid" | "VIOLATION" | "unknown" | "crash" | "bad usage";

export interface LiveStart {
  readonly all: number;
  /** Results of the runs from earlier sessions. */
  readonly ended: readonly EndWord[];
  /** The current number of parallel runs. */
  readonly parallel: () => number;
  /** Time left for starting runs; null without a limit. */
  readonly timeLeftMs: () => number | null;
  readonly now: () => number;
}

const shownMost = 3;

/** The progress line and its state. */
export class CampaignLive {
  readonly #start: LiveStart;
  readonly #counts = new Map<EndWord, number>();
  readonly #underWay = new Map<string, number>();
  readonly #durationsMs: number[] = [];
  #phase: "runs" | "canary" = "runs";
  #lies = 0;

  constructor(start: LiveStart) {
    this.#start = start;
    for (const word of start.ended) this.#add(word);
  }

  started(title: string): void {
    this.#underWay.set(title, this.#start.now());
  }

  /** Counts a finished run. `word` is null if it was cancelled before it began. */
  ended(title: string, word: EndWord | null): void {
    const from = this.#underWay.get(title);
    this.#underWay.delete(title);
    if (this.#phase === "canary") this.#lies += 1;
    else if (word !== null) {
      this.#add(word);
      if (from !== undefined) this.#durationsMs.push(this.#start.now() - from);
    }
  }

  canary(): void {
    this.#phase = "canary";
  }

  line(): string {
    const now = this.#start.now();
    const done = [...this.#counts.values()].reduce((sum, count) => sum + count, 0);
    const counts = [...this.#counts].map(([word, count]) => `${count} ${word}`).join(" ");
    const left = this.#phase === "runs" ? this.#leftMs(now, this.#start.all - done) : null;
    const running = [...this.#underWay].map(([title, from]) => `${title} (${formatDuration(seconds(now - from))})`);
    const more = running.length > shownMost ? ` and ${running.length - shownMost} more` : "";
    return [
      `${done}/${this.#start.all}`,
      counts,
      this.#phase === "canary" ? `canary ${this.#lies} done` : "",
      left === null ? "" : `about ${formatDuration(seconds(left))} left`,
      running.length === 0 ? "" : `running: ${running.slice(0, shownMost).join(", ")}${more}`,
    ]
      .filter(Boolean)
      .join("  ");
  }

  #add(word: EndWord): void {
    this.#counts.set(word, (this.#counts.get(word) ?? 0) + 1);
  }

  /** Estimates the remaining time from this session's runs, capped by the budget. */
  #leftMs(now: number, open: number): number | null {
    const count = this.#durationsMs.length;
    if (count === 0 || open === 0) return null;
    const meanMs = this.#durationsMs.reduce((sum, value) => sum + value, 0) / count;
    // Subtract the progress of active runs. An overdue run counts as done.
    const partMs = [...this.#underWay.values()].reduce((sum, from) => sum + Math.min(meanMs, now - from), 0);
    const needMs = (meanMs * open - partMs) / Math.max(1, Math.min(this.#start.parallel(), open));
    const mayMs = this.#start.timeLeftMs();
    return mayMs === null ? needMs : Math.max(0, Math.min(needMs, mayMs + meanMs));
  }
}

/** Rounds to whole seconds, because the line is redrawn once a second. */
const seconds = (milliseconds: number): number => Math.max(1000, Math.round(milliseconds / 1000) * 1000);

const everyMs = 1_000;
const plainEveryMs = 60_000;

/** Draws the line until stopped. Call `refresh` after other output; it defers the next log line. */
export function draw(live: CampaignLive, terminal: Terminal): { refresh(): void; stop(): void } {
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
  return (event) => write(`${JSON.stringify({ at: new Date().toISOString(), ...event })}\n`);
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
