// One process of a client: one request at a time, each with one reply.
import { within, messageOf } from "../../../common/index.js";
import { type ClientProcess } from "../../index.js";
import { type JsonValue } from "../../../history/index.js";
import { exit, mistake, maxLineLength, replyIn, shown, silence } from "./protocol.js";
import type { Asked, Reply, Request, Trouble } from "./protocol.js";

export interface ConversationOptions {
  /** A process gets this long for an answer that is overdue. Then it is killed. */
  readonly overdueMs: number;
  /** Gets each line of standard error. */
  readonly log?: (line: string) => void;
  /** Gets the reason if the process is lost: a mistake, an exit, or lasting silence. */
  readonly onLost?: (trouble: Trouble) => void;
}

/** Says what is wrong with the output of an `ok`, after "the client answered …, ". Null if nothing is. */
export type OutputCheck = (output: JsonValue) => string | null;

interface Open extends Asked {
  readonly check: OutputCheck | undefined;
  readonly resolve: (reply: Reply) => void;
  readonly limitMs: number;
  readonly askedMs: number;
  timer: NodeJS.Timeout;
}

/** A child of the process can keep its pipes open for ever. */
const lastOutputMs = 200;
/** How long a process may take to end by itself. `go run` then removes its temporary files. */
const farewellMs = 1_000;
const tailLines = 4;
const maxTailLineLength = 200;
const maxLogLineLength = 16_384;

export class Conversation {
  /** The exit code of the process, or else how it ended. Never rejects. */
  readonly ended: ClientProcess["ended"];
  /** The last lines of its standard error. */
  readonly errors: string[] = [];
  readonly #started: Promise<ClientProcess | null>;
  #process: ClientProcess | null = null;
  #open: Open | null = null;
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
      .then((how) => {
        this.#lose(exit(how, this.#open, this.errors));
        return how;
      });
  }

  /** It takes no more requests. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** An answer is pending, and may be overdue. */
  get isBusy(): boolean {
    return this.#open !== null;
  }

  /** Never rejects. After `silence`, the process stays busy until its late answer, which is dropped. */
  ask(request: Request, limitMs: number, check?: OutputCheck): Promise<Reply> {
    if (this.#open !== null) throw new Error("a client's process takes one request at a time");
    const id = ++this.#lastId;
    const line = JSON.stringify({ id, ...request });
    if (this.#isOver) return this.ended.then((how) => exit(how, { id, line }, this.errors));
    return new Promise((resolve) => {
      const { overdueMs } = this.options;
      const onLimit = (): void => {
        open.timer = setTimeout(() => this.#lose(silence(open, limitMs + overdueMs)), overdueMs);
        resolve(silence(open, limitMs));
      };
      const askedMs = performance.now();
      const open: Open = { id, line, check, resolve, limitMs, askedMs, timer: setTimeout(onLimit, limitMs) };
      this.#open = open;
      this.#withProcess(({ input }) => input.write(`${line}\n`));
    });
  }

  /** Tells the process that no further request comes. */
  endInput(): void {
    this.#withProcess(({ input }) => input.end());
  }

  /** Ends the process: at once if it is busy. An open request gets an indeterminate outcome. */
  async close(): Promise<void> {
    const open = this.#open;
    const waitMs = open === null ? farewellMs : 0;
    // A short run may end before a silent process is due to be killed. A library's own time-outs are over by now.
    const silentMs = performance.now() - (open?.askedMs ?? Infinity);
    if (open !== null && silentMs > 2 * open.limitMs) this.#lose(silence(open, silentMs));
    this.#isOver = true;
    this.#settle({ kind: "unknown", error: "the client was closed" });
    this.endInput();
    await within(waitMs, this.ended);
    this.#withProcess((process) => process.kill());
    await within(farewellMs, this.ended);
  }

  #withProcess(use: (process: ClientProcess) => unknown): void {
    if (this.#process !== null) use(this.#process);
    else void this.#started.then((process) => process !== null && use(process));
  }

  async #follow(process: ClientProcess): Promise<number | string> {
    // A write to a dead process fails, and its exit is reported anyway.
    process.input.on("error", () => undefined);
    const read = Promise.all([
      readLines(process.output, maxLineLength, (line, isWhole) => this.#take(line, isWhole)),
      readLines(process.errors, maxLogLineLength, (line) => this.#keep(line)),
    ]);
    this.#process = process;
    const how = await process.ended;
    await within(lastOutputMs, read);
    for (const stream of [process.input, process.output, process.errors]) stream.destroy();
    return how;
  }

  #take(line: string, isWhole: boolean): void {
    if (this.#isOver || (isWhole && line.trim() === "")) return;
    if (!isWhole) return this.#lose(mistake(line, `which goes on for over ${maxLineLength / 2 ** 20} MiB`));
    const reply = replyIn(line, this.#open);
    const problem = reply.kind === "ok" ? (this.#open?.check?.(reply.output) ?? null) : null;
    if (problem !== null) this.#lose(mistake(line, problem));
    else if (reply.kind === "mistake") this.#lose(reply);
    else this.#settle(reply);
  }

  #keep(line: string): void {
    this.options.log?.(line);
    if (line.trim() === "") return;
    if (this.errors.push(shown(line.trim(), maxTailLineLength)) > tailLines) this.errors.shift();
  }

  #settle(reply: Reply): void {
    const open = this.#open;
    this.#open = null;
    clearTimeout(open?.timer);
    open?.resolve(reply);
  }

  /** After a mistake, no later line of the process can be trusted. */
  #lose(trouble: Trouble): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#withProcess((process) => process.kill());
    this.#settle(trouble);
    this.options.onLost?.(trouble);
  }
}

/** Resolves at the end of the stream. A line beyond `maxLength` comes in pieces that are not whole. */
function readLines(
  stream: ClientProcess["output"],
  maxLength: number,
  take: (line: string, isWhole: boolean) => void,
): Promise<void> {
  let rest = "";
  stream.setEncoding("utf8").on("data", (text: string) => {
    const [first = "", ...others] = text.split("\n");
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? "";
    for (const line of lines) take(line, true);
    if (rest.length <= maxLength) return;
    take(rest, false);
    rest = "";
  });
  return new Promise((resolve) => {
    stream.on("error", () => resolve());
    stream.on("end", () => {
      if (rest !== "") take(rest, true);
      resolve();
    });
  });
}
