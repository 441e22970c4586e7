// A node's disk that can lose power. docs/faults.md#power-cuts describes it for users.
//
// The disk is ext4 on a loop device. A separate program, the disk holder (cluster/scripts/disk-holder.pl), mounts it
// and does all work on it. This class sends requests to the holder, and puts the steps of a power cut in the right
// order.
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import {
  cutResultShape,
  describeMismatch,
  isInteger,
  isNumber,
  listOf,
  orNull,
  powerCutsShape,
  type PowerCutRecord,
  type Shape,
} from "../../history/index.js";
import { ClusterError, type ClusterEvent } from "../cluster.js";
import type { DiskHolderRequest } from "./disk-holder.js";
import { measureClockOffset, spanOf, tracePortionShape, type ClockOffset, type TracePortion } from "./flush-trace.js";
import type { NodeName } from "../names.js";
import type { CutResult, PowerCut, ProcessObservation, TracedSpan } from "../parts.js";

/** A disk holder that takes longer to answer has failed. */
const answerWithinMs = 20_000;
/** How long a killed node may take to exit, and how often that is checked. */
const exitWithinMs = 5_000;
const exitPollMs = 5;
/**
 * How long a power cut waits for its kill to return, before it thaws the disk anyway. Docker's kill returns only after
 * the exit, and a process that is blocked on a frozen disk cannot exit.
 */
const signalWithinMs = 1_000;
/** A disk keeps this many readings of its trace, the latest ones. */
const maxTraceReadings = 100;

export interface LoopDiskOptions {
  readonly node: NodeName;
  /**
   * The input and output of the disk holders, one for each of the node's file systems. All lose their power together.
   */
  readonly holders: readonly { readonly requests: Writable; readonly answers: Readable }[];
  readonly emit: (event: ClusterEvent) => void;
}

/** The processes that write to a disk. */
export interface DiskUser {
  end(signal: "SIGKILL"): void | Promise<void>;
  observe(): Pick<ProcessObservation, "state"> | Promise<Pick<ProcessObservation, "state">>;
  /** Called as soon as the processes have exited, because the work on the disk that follows takes a while. */
  afterExit?(): Promise<void>;
}

export class LoopDisk {
  readonly #answers: readonly AsyncIterator<string, undefined>[];
  /** Whether the disk has files that Minos itself has changed, and that may not be durable yet. */
  #hasUnsyncedChanges = true;
  #isClosed = false;
  /** Each reading of the trace has one answer from each holder. The answers are parsed only after the load. */
  readonly #traceReadings: { readonly answers: readonly string[]; readonly clock: ClockOffset }[] = [];

  constructor(private readonly options: LoopDiskOptions) {
    // A write to a disk holder that has ended fails. That error can be ignored, because `ask` notices the missing
    // answer.
    for (const { requests } of options.holders) requests.on("error", () => undefined);
    this.#answers = options.holders.map(({ answers }) => createInterface({ input: answers })[Symbol.asyncIterator]());
  }

  /** Creates the disk, and mounts it. */
  async create(): Promise<void> {
    await this.ask("create");
  }

  /** Rejects unless the disk is mounted. */
  async check(): Promise<void> {
    await this.ask("check");
  }

  /** Makes all files durable. */
  async flush(): Promise<void> {
    await this.ask("flush");
  }

  /** Removes all files. */
  async empty(): Promise<void> {
    await this.ask("empty");
  }

  /**
   * Call this when Minos itself changes files on the disk. `beforeStart` then syncs them, so that no later power cut
   * undoes Minos' change.
   */
  touch(): void {
    this.#hasUnsyncedChanges = true;
  }

  /**
   * Call this before the node starts. It syncs the disk only if Minos has changed files on it. Otherwise the data that
   * a killed node has not synced stays unsynced, so that a later power cut can still lose it.
   */
  async beforeStart(): Promise<void> {
    await this.#readTrace();
    await this.ask(this.#hasUnsyncedChanges ? "flush" : "check");
    this.#hasUnsyncedChanges = false;
  }

  /**
   * Kills the node, and then drops what it has not synced. The kill must come first, because an fsync during the
   * shutdown of the file system can report success for data that is gone.
   *
   * With `flush`, the cut is a control experiment: it takes the same steps, but keeps all data.
   */
  async cutPower(user: DiskUser, cut: PowerCut): Promise<CutResult> {
    const { hangMs, flush, unsynced = "drop", seed = 0, watchNamesMs = 0 } = cut;
    // The holder watches for files that are created or renamed, so that the cut can undo what was not synced of that.
    if (watchNamesMs > 0 && !flush) await this.ask("watch-names");

    // During a hang, the disk is frozen and the node's writes block. A control has no hang, because its flush could not
    // save the blocked writes.
    if (hangMs > 0 && !flush) await this.ask("hang");
    await elapse(hangMs + watchNamesMs);

    // Send the kill while the disk is still frozen, so that no blocked write gets through. Then thaw the disk, because
    // the node cannot exit before that.
    const killed = (async () => user.end("SIGKILL"))();
    await Promise.race([killed, elapse(signalWithinMs, null, { ref: false })]).catch(() => undefined);
    await this.ask("thaw");
    await killed;

    const giveUpMs = performance.now() + exitWithinMs;
    while ((await user.observe()).state !== "exited") {
      if (performance.now() > giveUpMs)
        throw new ClusterError(`${this.options.node} did not end, so Minos did not cut the power of its disk`);
      await elapse(exitPollMs);
    }
    await user.afterExit?.();

    await this.#readTrace();

    // The cut may rewrite files, for example to tear them, and those changes must be durable before the next start.
    this.touch();
    const answers = await this.ask(`cut ${flush ? "flush" : unsynced} ${seed}`);
    const results = answers.map((text) => this.#parse(text, cutResultShape) as CutResult);

    // The marker is a file that the holder writes without a sync just before the cut. A real cut must lose it, and a
    // control must keep it. A file system that has done the opposite is `spoiled`, and its marker is then reported for
    // the whole cut, so that the caller sees that the cut has not worked.
    const spoiled = results.find(({ marker }) => marker === (flush ? "lost" : "kept"));
    return { marker: spoiled?.marker ?? (flush ? "kept" : "lost"), files: results.flatMap(({ files }) => files) };
  }

  /**
   * Drops the unsynced data of one file, and returns the range that has changed, if any. `inode` is "DEVICE INODE".
   * Nothing may write to the file meanwhile.
   */
  async loseUnsynced(inode: string): Promise<{ readonly offset: number; readonly bytes: number } | undefined> {
    const [offset, bytes] = (await this.ask(`lose ${inode}`)).join("").split(" ").map(Number);
    return offset === undefined || bytes === undefined ? undefined : { offset, bytes };
  }

  /** See `Power.cuts`. */
  async cuts(): Promise<readonly PowerCutRecord[]> {
    const answers = await this.ask("cuts");
    return answers.flatMap((text) => this.#parse(text, powerCutsShape) as readonly PowerCutRecord[]);
  }

  /** See `Power.traceWrites`. */
  async traceWrites(): Promise<readonly TracedSpan[]> {
    await this.#readTrace();
    const unreadByHolder = (await this.ask("unread")).map(
      (text) => new Set(this.#parse(text, listOf(isInteger)) as readonly number[]),
    );

    return this.#traceReadings.map(({ answers, clock }) => {
      const traces = answers.map((text, holder) => ({
        portion: this.#parse(text, tracePortionShape) as TracePortion,
        unreadInodes: unreadByHolder[holder] ?? new Set<number>(),
      }));
      return spanOf(traces, clock);
    });
  }

  /**
   * Takes the writes and syncs out of the kernel's buffer, if the disk is traced. This is done while the node is down,
   * and before Minos syncs anything itself, so that no sync of Minos seems to cover a write of the node.
   */
  async #readTrace(): Promise<void> {
    // All holders of a node run on one machine, so they have the same clock.
    const clock = await measureClockOffset(async () => {
      const times = (await this.ask("clock")).map((text) => this.#parse(text, orNull(isNumber)) as number | null);
      return times.includes(null) ? null : (times[0] ?? null);
    });
    if (clock === null) return;

    this.#traceReadings.push({ answers: await this.ask("trace"), clock });
    if (this.#traceReadings.length > maxTraceReadings) this.#traceReadings.shift();
  }

  /** Ends the disk holder, which thaws the disk first. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { requests } of this.options.holders) requests.end();
    await this.#nextAnswers();
  }

  /** Sends a request to all holders, and returns their results. If one fails, this ends the run and throws. */
  protected async ask(request: DiskHolderRequest): Promise<readonly string[]> {
    const { node, holders } = this.options;
    if (this.#isClosed) throw new ClusterError(`the disk that Minos mounted for ${node} is no longer available`);

    for (const { requests } of holders) requests.write(`${request}\n`);
    const answers = await this.#nextAnswers();

    const failure = answers.find((line) => !line.startsWith("ok "));
    if (failure === undefined) return answers.map((line) => line.slice("ok ".length));

    throw this.#failure(`the disk of ${node} failed at "${request}": ${failure.replace(/^error /, "")}`);
  }

  /**
   * Parses a holder's JSON and checks its shape, because verdicts rest on it and no compiler checks the Perl script.
   */
  #parse(text: string, shape: Shape): unknown {
    const answer: unknown = JSON.parse(text);
    const mismatch = shape(answer);
    if (mismatch === null) return answer;

    throw this.#failure(`the answer about the disk of ${this.options.node} ${describeMismatch(mismatch)}`);
  }

  /** Ends the run, because a node on a broken disk says nothing about the system. Returns the error to throw. */
  #failure(detail: string): ClusterError {
    this.options.emit({ type: "error", detail, endsRun: true });
    return new ClusterError(detail, "docs/faults.md#power-cuts says what power cuts need");
  }

  /** The next line from each holder. If a holder has ended or is too slow, the result has the reason in words. */
  #nextAnswers(): Promise<readonly string[]> {
    return Promise.race([
      Promise.all(
        this.#answers.map(async (lines) => (await lines.next()).value ?? "the process that holds its disk has ended"),
      ),
      elapse(answerWithinMs, [`no answer within ${answerWithinMs} ms`], { ref: false }),
    ]);
  }
}
