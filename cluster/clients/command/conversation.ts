// The exchange of JSON lines with one process of a client command, the user's client in any language. The process gets
// one request at a time, and must write one reply to each.
//
// Every request gets a reply, whatever the process does. If it writes a wrong line, exits, or stays silent, the reply
// is a `Trouble` (protocol.ts). Silence has two stages:
//
//   request sent ---- limitMs ----> the caller gets "silence" ---- overdueMs ----> the process is killed
//
// An answer that arrives between the two is dropped, and the process can then serve again.
import { within, messageOf } from "../../../common/index.js";
import { type ClientPause, type ClientProcess } from "../../index.js";
import { exit, mistake, maxLineLength, replyIn, printable, silence } from "./protocol.js";
import type { Asked, OutputCheck, Reply, Request, Trouble } from "./protocol.js";

export interface ConversationOptions {
  /** A process gets this long for an answer that is overdue. Then it is killed. */
  readonly overdueMs: number;
  /** Gets each line of standard error. */
  readonly log?: (line: string) => void;
  /** Gets the reason if Minos gives the process up: it has broken the protocol, exited, or stayed silent too long. */
  readonly onLost?: (trouble: Trouble) => void;
}

interface PendingRequest extends Asked {
  readonly resolve: (reply: Reply) => void;
  readonly limitMs: number;
  /** When the request was sent, by `performance.now()`. */
  readonly askedMs: number;
  timer: NodeJS.Timeout;
}

/**
 * How long Minos goes on reading a process's output after its exit. It cannot wait for the end of the output, because a
 * child of the process may keep the pipes open for ever.
 */
const lastOutputMs = 200;
/** How long a process may take to clean up and exit before it is killed. For example, `go run` removes its files. */
const exitGraceMs = 1_000;
/** How many of the last lines of standard error are kept, to be quoted when the process exits. */
const tailLines = 4;
const maxTailLineLength = 200;
const maxLogLineLength = 16_384;

export class Conversation {
  /** The exit code of the process, or else how it ended. Never rejects. */
  readonly ended: ClientProcess["ended"];
  /** The last lines of the process's standard error. */
  readonly errors: string[] = [];
  /** Resolves with the process once it has started, or with null if it could not be started. */
  readonly #started: Promise<ClientProcess | null>;
  #process: ClientProcess | null = null;
  #pending: PendingRequest | null = null;
  #lastId = 0;
  #isOver = false;

  constructor(
    starting: Promise<ClientProcess>,
    private readonly options: ConversationOptions,
  ) {
    this.#started = starting.catch(() => null);
    this.ended = starting
      .then(
        (started) => this.#follow(started),
        (error: unknown) => `it could not be started: ${messageOf(error)}`,
      )
      .then((exitStatus) => {
        this.#abandon(exit(exitStatus, this.#pending, this.errors));
        return exitStatus;
      });
  }

  /** The process has ended or was given up, so it takes no more requests. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** An answer is pending, and may be overdue. */
  get isBusy(): boolean {
    return this.#pending !== null;
  }

  /**
   * Sends a request, and resolves with its reply. Never rejects. If no answer comes within `limitMs`, the reply is
   * `silence`, and the process stays busy until it answers after all. That late answer is dropped.
   */
  ask(request: Request, limitMs: number, check?: OutputCheck): Promise<Reply> {
    if (this.#pending !== null)
      throw new Error("Minos tried to send a request to a client's process that has not answered the last one");
    const id = ++this.#lastId;
    const line = JSON.stringify({ id, ...request });
    if (this.#isOver) return this.ended.then((exitStatus) => exit(exitStatus, { id, line }, this.errors));

    return new Promise((resolve) => {
      const { overdueMs } = this.options;
      const onTimeout = (): void => {
        pending.timer = setTimeout(() => this.#abandon(silence(pending, limitMs + overdueMs)), overdueMs);
        resolve(silence(pending, limitMs));
      };
      const askedMs = performance.now();
      const pending: PendingRequest = {
        id,
        line,
        check,
        resolve,
        limitMs,
        askedMs,
        timer: setTimeout(onTimeout, limitMs),
      };
      this.#pending = pending;
      this.#withProcess(({ input }) => input.write(`${line}\n`));
    });
  }

  /** Stops the process until the pause is over. It does nothing if the process cannot get signals. */
  pause({ until, onPaused }: ClientPause): void {
    const signal = this.#process?.signal;
    if (signal === undefined || until.aborted) return;

    signal("SIGSTOP");
    until.addEventListener("abort", () => signal("SIGCONT"), { once: true });
    onPaused();
  }

  /** Tells the process that no further request comes. */
  endInput(): void {
    this.#withProcess(({ input }) => input.end());
  }

  /** Ends the process. An idle one may exit by itself first. A busy one is killed, and its request is indeterminate. */
  async close(): Promise<void> {
    const pending = this.#pending;
    const waitMs = pending === null ? exitGraceMs : 0;

    // A short run may end before `overdueMs` has passed, and the user would then never hear of a process that hangs. So
    // it is reported here if it has been silent for twice its limit, by when its library should have timed out.
    const silentMs = performance.now() - (pending?.askedMs ?? Infinity);
    if (pending !== null && silentMs > 2 * pending.limitMs) this.#abandon(silence(pending, silentMs));

    this.#isOver = true;
    this.#settle({ kind: "info", error: "the client was closed" });
    this.endInput();
    await within(waitMs, this.ended);
    this.#withProcess((process) => process.kill());
    await within(exitGraceMs, this.ended);
  }

  /** Calls `use` now, or as soon as the process has started. */
  #withProcess(use: (process: ClientProcess) => unknown): void {
    if (this.#process !== null) use(this.#process);
    else void this.#started.then((process) => process !== null && use(process));
  }

  /** Reads the output of the process until it ends. Returns its exit code, or else how it ended. */
  async #follow(process: ClientProcess): Promise<number | string> {
    // A write to a dead process fails. That error is ignored, because the exit itself is reported.
    process.input.on("error", () => undefined);
    const allRead = Promise.all([
      readLines(process.output, maxLineLength, (line, isWhole) => this.#onOutputLine(line, isWhole)),
      readLines(process.errors, maxLogLineLength, (line) => this.#onErrorLine(line)),
    ]);
    this.#process = process;

    const exitStatus = await process.ended;
    await within(lastOutputMs, allRead);
    for (const stream of [process.input, process.output, process.errors]) stream.destroy();
    return exitStatus;
  }

  #onOutputLine(line: string, isWhole: boolean): void {
    if (this.#isOver || (isWhole && line.trim() === "")) return;
    if (!isWhole) return this.#abandon(mistake(line, `which goes on for over ${maxLineLength / 2 ** 20} MiB`));

    const reply = replyIn(line, this.#pending);
    if (reply.kind === "mistake") this.#abandon(reply);
    else this.#settle(reply);
  }

  #onErrorLine(line: string): void {
    this.options.log?.(line);
    if (line.trim() === "") return;
    this.errors.push(printable(line.trim(), maxTailLineLength));
    if (this.errors.length > tailLines) this.errors.shift();
  }

  #settle(reply: Reply): void {
    const pending = this.#pending;
    this.#pending = null;
    clearTimeout(pending?.timer);
    pending?.resolve(reply);
  }

  /**
   * Gives the process up: kills it, and answers its pending request with the trouble. This also follows a single wrong
   * line, because no later line of that process could be trusted.
   */
  #abandon(trouble: Trouble): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#withProcess((process) => process.kill());
    this.#settle(trouble);
    this.options.onLost?.(trouble);
  }
}

/**
 * Calls `onLine` for each line of the stream, and resolves at its end. If more than `maxLength` characters arrive
 * without a line break, they are passed on at once, with `isWhole` false.
 */
function readLines(
  stream: ClientProcess["output"],
  maxLength: number,
  onLine: (line: string, isWhole: boolean) => void,
): Promise<void> {
  let unfinishedLine = "";
  stream.setEncoding("utf8").on("data", (text: string) => {
    const [first = "", ...others] = text.split("\n");
    const lines = [unfinishedLine + first, ...others];
    unfinishedLine = lines.pop() ?? "";
    for (const line of lines) onLine(line, true);
    if (unfinishedLine.length <= maxLength) return;
    onLine(unfinishedLine, false);
    unfinishedLine = "";
  });

  return new Promise((resolve) => {
    stream.on("error", () => resolve());
    stream.on("end", () => {
      if (unfinishedLine !== "") onLine(unfinishedLine, true);
      resolve();
    });
  });
}
