// The folder of a run while the run goes on. stored-runs/ defines its files, and reads them later.
import { steadyUnixMs, type BootReport } from "../cluster/index.js";
import { plural } from "../common/index.js";
import { FileSink, type Recorder } from "../history/index.js";
import { PackedHistory } from "../reports/index.js";
import { noteRoutine } from "./progress.js";
import { describeEnvironment, type Environment } from "./environment.js";
import type { JudgedFiles } from "./judge/judge-run.js";
import type { RunInput } from "./run-options.js";
import { createRunDirectory, writeJson, type RunDirectory } from "./stored-runs/results-folder.js";

/**
 * While the load runs, events are packed, which means converted to the compact form that the report holds. This many
 * are packed at a time. Packing blocks the event loop, but this many take only a few milliseconds, so they hardly delay
 * a request.
 */
const packBatchSize = 2048;

/** The id by which a cluster knows its run. It joins the folder's name, the seed, and the id of this process. */
export function runIdOf(directory: RunDirectory, seed: number): string {
  const folderName = directory.path.split(/[/\\]/).at(-1) ?? "";
  const timestamp = folderName.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
  return `${timestamp}-${seed.toString(36)}-${process.pid.toString(36)}`;
}

let lastStartMs = 0;

/** The runs of one process may have the same seed, so only their times keep their ids apart. */
function uniqueStartTime(): Date {
  const nowMs = Date.now();
  const isTaken = nowMs <= lastStartMs && lastStartMs - nowMs < 1_000;
  lastStartMs = isTaken ? lastStartMs + 1 : nowMs;
  return new Date(lastStartMs);
}

export class RunFolder {
  readonly startedAt = uniqueStartTime();
  readonly directory: RunDirectory;
  readonly id: string;
  /** The content of environment.json, which is written again after the boot and when the load begins. */
  environment: Environment;
  /** Writes the history file. Null until the load begins. */
  sink: FileSink | null = null;
  /** The history so far, in the form that the report needs. Null unless `packWhileRecording` was called. */
  packed: PackedHistory | null = null;

  /**
   * Creates the folder, and writes the plan into it before anything starts. If other runs share the process, their
   * clients must not wait for the disk or for this run's report, so the folder syncs nothing and packs nothing.
   */
  constructor(
    private readonly input: RunInput,
    private readonly sharesProcess = false,
  ) {
    const { plan, results, provenance } = input;
    this.directory = createRunDirectory(results, plan.name, this.startedAt);
    this.id = runIdOf(this.directory, plan.seed);
    this.environment = describeEnvironment(input, null, provenance);

    writeJson(this.directory.planFile, plan, { durable: !sharesProcess });
    writeJson(this.directory.environmentFile, this.environment, { durable: !sharesProcess });
  }

  get judgedFiles(): JudgedFiles {
    const { directory, environment, sink, packed } = this;
    return { directory, environment, historySha256: sink?.hasFailed === false ? sink.sha256() : null, packed };
  }

  /** Stores what the cluster reports of its boot, and tells the user. */
  booted(report: BootReport): void {
    const { plan, observer, provenance } = this.input;
    this.environment = describeEnvironment(this.input, report, provenance);
    writeJson(this.directory.environmentFile, this.environment, { durable: !this.sharesProcess });

    const { started = plural(plan.nodes, "node"), nodes_run_in: image, settings, rights, keys } = report.details;
    noteRoutine(observer, `${started} up in ${(report.bootMs / 1000).toFixed(1)} s`);
    if (image !== undefined) observer.note(`they run in ${image}`);
    if (settings !== undefined) noteRoutine(observer, settings);
    for (const note of [rights, keys]) if (note !== undefined) observer.note(note);
  }

  /** Call this when the history's clock has just started. Opens the history file. */
  begin(): FileSink {
    if (!this.environment.virtual_time) this.environment = { ...this.environment, clock_zero_unix_ms: steadyUnixMs() };
    // The clock is running, so the file is written without a sync, which could delay the load on a slow disk.
    writeJson(this.directory.environmentFile, this.environment, { durable: false });

    this.sink = new FileSink(this.directory.historyFile);
    return this.sink;
  }

  /** Packs the operations for the report while they come, so that the report is ready soon after a long run. */
  packWhileRecording(recorder: Recorder): void {
    if (this.sharesProcess) return;

    const packed = new PackedHistory(recorder.history);
    this.packed = packed;

    let isScheduled = false;
    recorder.subscribe(() => {
      if (isScheduled || packed.backlog < packBatchSize) return;
      // The event may be a call whose request is about to leave. Packing must not delay that, so it is put off until
      // the next iteration of the event loop.
      isScheduled = true;
      setImmediate(() => {
        isScheduled = false;
        packed.catchUp();
      });
    });
  }
}
