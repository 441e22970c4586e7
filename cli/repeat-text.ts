// Shows the runs with which `minos replay`, `shrink` and `ci add` repeat a find, and the rate of its failure.
import { type Attempt, type RepeatObserver, type NextRun } from "../campaign/index.js";
import { formatDuration, plural } from "../common/index.js";
import { labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";

/**
 * Calls `work` with an observer that prints a line for each run, and keeps the time that is left in the status line.
 */
export async function showRepeats<T>(terminal: Terminal, work: (observer: RepeatObserver) => Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  /** When the budget ends, by `performance.now()`. */
  let untilMs = 0;
  const timeLeft = (): string => {
    const seconds = Math.round((untilMs - performance.now()) / 1000);
    return seconds > 0 ? formatDuration(1000 * seconds) : "no time";
  };

  const observer: RepeatObserver = {
    onStart(step, leftMs) {
      untilMs = performance.now() + leftMs;
      const showStatus = (): void => terminal.status(`${describeStep(step)}; ${timeLeft()} left`);
      showStatus();
      clearInterval(timer);
      timer = setInterval(showStatus, 1000);
    },
    onAttempt(attempt, number) {
      terminal.err(labelled(`run ${number}`, `${describeAttempt(attempt)}; ${timeLeft()} left`));
    },
  };

  try {
    return await work(observer);
  } finally {
    clearInterval(timer);
  }
}

/** Without a terminal, `showMeasuring` prints a line at most this often. */
const measuringLineEveryMs = 60_000;

/** Like `showRepeats`, but it says at the first run how long the work may take, and keeps single runs to the status line. */
export function showMeasuring<T>(terminal: Terminal, work: (observer: RepeatObserver) => Promise<T>): Promise<T> {
  let lastLineMs: number | null = null;

  return showRepeats(terminal, (ofEachRun) =>
    work({
      onStart(step, leftMs) {
        if (lastLineMs === null) {
          const limit = formatDuration(1000 * Math.round(leftMs / 1000));
          terminal.err(
            labelled("measuring", `how often the failure comes, for up to ${limit}; --budget shortens this`),
          );
          lastLineMs = performance.now();
        }
        ofEachRun.onStart?.(step, leftMs);
      },
      onAttempt(attempt, number) {
        if (terminal.live || performance.now() - (lastLineMs ?? 0) < measuringLineEveryMs) return;
        lastLineMs = performance.now();
        ofEachRun.onAttempt?.(attempt, number);
      },
    }),
  );
}

/** As in "shrinking with 3 faults and 1 workload", or "tuning with twice the rate". */
function describeStep({ stage, candidate: { injected, workloads }, variation }: NextRun): string {
  const faults = injected.length === 0 ? "no fault" : plural(injected.length, "fault");
  return `${stage} with ${variation ?? `${faults} and ${plural(workloads.length, "workload")}`}`;
}

function describeAttempt(attempt: Attempt): string {
  const { end, trials, symptom, summary, tookMs } = attempt;
  const reason = summary.split("\n")[0];
  const results = {
    failed: `${symptom?.class} in trial ${trials.length}`,
    clean: plural(trials.length, "clean trial"),
    other: `another failure: ${reason}`,
    suspect: `may hide the failure: ${reason}`,
    unknown: `does not count: ${reason}`,
    refused: `cannot run: ${reason}`,
  };
  return `${describeStep(attempt)}, ${formatDuration(tookMs)}: ${results[end]}`;
}
