// Decides when each real test file of the night starts.
//
// A real test mostly waits: for a container, an election or a time-out. So several files can share two cores, but
// their number depends on which ones they are. One for each core always runs. A further one starts whenever the processors have
// had time to spare since the latest start, which leaves a reserve for the moments at which several clusters boot.
import { availableParallelism, cpus } from "node:os";

/** The times of all processors together since the machine started. */
export interface ProcessorTimes {
  readonly busyMs: number;
  readonly totalMs: number;
}

export interface Machine {
  readonly cores: number;
  readonly readTimes: () => ProcessorTimes;
}

const filesPerCore = { min: 1, max: 3 };
const maxBusyShare = 0.72;
const sampleEveryMs = 1_000;
/** The busy share is the average over this many intervals. A file needs about that long to show what it costs. */
const intervalsInAverage = 6;

/** Work of low priority, such as the night's unit tests, gives way to a real test. So its time counts as spare. */
function readTimes(): ProcessorTimes {
  let busyMs = 0;
  let spareMs = 0;
  for (const { times } of cpus()) {
    busyMs += times.user + times.sys + times.irq;
    spareMs += times.idle + times.nice;
  }
  return { busyMs, totalMs: busyMs + spareMs };
}

function hasTimeToSpare(samples: readonly ProcessorTimes[]): boolean {
  const first = samples.at(-1 - intervalsInAverage);
  const last = samples.at(-1);
  if (first === undefined || last === undefined) return false;

  return last.busyMs - first.busyMs <= maxBusyShare * (last.totalMs - first.totalMs);
}

/**
 * Calls `run` once for each of `files`, in their order as far as possible, and resolves when all calls have ended.
 * The files in `takingTurns` run beside the others, but never beside each other. `run` must not reject.
 */
export async function runSideBySide(
  files: readonly string[],
  takingTurns: ReadonlySet<string>,
  run: (file: string) => Promise<void>,
  machine: Machine = { cores: availableParallelism(), readTimes },
): Promise<void> {
  const waiting = new Set(files);
  const running = new Set<string>();
  let samplesSinceStart: ProcessorTimes[] = [];

  while (waiting.size + running.size > 0) {
    samplesSinceStart.push(machine.readTimes());
    const limit = machine.cores * (hasTimeToSpare(samplesSinceStart) ? filesPerCore.max : filesPerCore.min);
    const isTurnTaken = [...running].some((file) => takingTurns.has(file));
    const next = [...waiting].find((file) => !isTurnTaken || !takingTurns.has(file));

    if (next === undefined || running.size >= limit) {
      await new Promise((done) => setTimeout(done, sampleEveryMs));
      continue;
    }

    waiting.delete(next);
    running.add(next);
    samplesSinceStart = [];
    void run(next).then(() => running.delete(next));
  }
}
