// Decides when each job starts. A job is one vitest with one or a few files of real tests.
//
// A real test often waits: for a container, an election or a time-out. So several jobs can share two cores, but their
// number depends on which ones they are. One for each core always runs. A further one starts whenever the processors
// have had time to spare since the latest start, which leaves a reserve for the moments at which several clusters boot.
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

const jobsPerCore = { min: 1, max: 2 };
const maxBusyShare = 0.85;
const sampleEveryMs = 1_000;
/** The busy share is the average over this many intervals. A job needs about that long to show what it costs. */
const intervalsInAverage = 3;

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

export interface JobRunner<Job> {
  /** Runs one job to its end, and must not reject. */
  readonly run: (job: Job) => Promise<void>;
  /** Whether the job needs the machine for itself. */
  readonly isExclusive: (job: Job) => boolean;
}

/** Runs the exclusive jobs one by one, and then starts the others in their order. Resolves when all have ended. */
export async function runSideBySide<Job>(
  jobs: readonly Job[],
  { run, isExclusive }: JobRunner<Job>,
  machine: Machine = { cores: availableParallelism(), readTimes },
): Promise<void> {
  for (const job of jobs.filter(isExclusive)) await run(job);

  const waiting = new Set(jobs.filter((job) => !isExclusive(job)));
  const running = new Set<Job>();
  let samplesSinceStart: ProcessorTimes[] = [];

  while (waiting.size + running.size > 0) {
    samplesSinceStart.push(machine.readTimes());
    const limit = machine.cores * (hasTimeToSpare(samplesSinceStart) ? jobsPerCore.max : jobsPerCore.min);
    const [job] = waiting;

    if (job === undefined || running.size >= limit) {
      await new Promise((done) => setTimeout(done, sampleEveryMs));
      continue;
    }

    waiting.delete(job);
    running.add(job);
    samplesSinceStart = [];
    void run(job).then(() => running.delete(job));
  }
}
