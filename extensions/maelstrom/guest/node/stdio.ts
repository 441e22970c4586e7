// The `process.stdin`, `process.stdout` and `process.stderr` of a simulated program, which behave as pipes, and its
// `console`. They are real streams of Node.js. Every message of a run passes through them, so both directions have a
// fast path for the common case.
import { Console } from "node:console";
import { Readable, Writable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { running } from "../incarnation/turn.js";
import { uptimeMs } from "./clocks.js";

export class Input extends Readable {
  readonly fd = 0;
  /** False after `unref`, with which a program says that waiting for input is not to keep it alive. */
  #hasRef = true;
  /** Caches whether the only listener of "data" is that of `readline`. */
  #reader = { listener: undefined as unknown, isReadline: false };

  /** Whether the program waits for input, which keeps its process alive. */
  get isAwaited(): boolean {
    const isRead = this.readableFlowing === true || this.listenerCount("readable") > 0;
    return isRead && this.#hasRef && !this.destroyed;
  }

  /**
   * Takes new input. The ordinary path encodes the text as bytes. Most programs read with `readline`, which would only
   * decode those bytes again, so `readline` gets the text directly.
   */
  arrive(text: string): void {
    const isFlowing = this.readableFlowing === true && this.readableLength === 0 && !this.destroyed;
    if (isFlowing && this.#feedsOnlyReadline()) this.emit("data", text);
    else this.push(text, "utf8");
  }

  #feedsOnlyReadline(): boolean {
    const listeners = this.listeners("data");
    const listener = listeners.length === 1 ? listeners[0] : undefined;
    // The listener of `readline` is recognized by a symbol in its source code. If Node.js renames that symbol, the
    // input takes the ordinary path, which is only slower.
    if (listener !== this.#reader.listener)
      this.#reader = { listener, isReadline: String(listener).includes("[kNormalWrite]") };
    return this.#reader.isReadline && (this.readableEncoding ?? "utf8") === "utf8";
  }

  override _read(): void {}

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }
}

/** Standard output or standard error. A write never has to wait, as with a reader that keeps up. */
export class Output extends Writable {
  /** Programs call this private member of Node.js, so that no output is lost at their exit. */
  readonly _handle = { setBlocking: () => 0 };
  readonly #send: (text: string) => void;
  #decoder: StringDecoder | undefined;

  constructor(
    readonly fd: number,
    send: (text: string) => void,
  ) {
    super();
    this.#send = send;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  /** Writes bytes. The decoder keeps the start of a character that is split between two calls. */
  writeBytes(bytes: Buffer): void {
    this.#decoder ??= new StringDecoder();
    this.#send(this.#decoder.write(bytes));
  }

  override _write(bytes: Buffer, _: unknown, done: () => void): void {
    this.writeBytes(bytes);
    done();
  }

  override write(chunk: unknown, ...rest: unknown[]): boolean {
    const isPlain = typeof chunk === "string" && rest.length === 0 && this.writableCorked === 0;
    if (!isPlain || this.writableLength > 0) return super.write(chunk, ...(rest as []));
    this.#send(chunk);
    return true;
  }

  /**
   * In Node.js, `pipe` and `pipeline` never close standard output. But they do not recognize this stream as standard
   * output, and do close it. So the stream opens itself again after each close.
   */
  override end(...values: unknown[]): this {
    this.once("close", () => (this as unknown as { _undestroy(): void })._undestroy());
    return super.end(...(values as []));
  }
}

/** A console whose `time`, `timeLog` and `timeEnd` use the virtual clock. */
function VirtualConsole(...values: unknown[]): Console {
  const console = Reflect.construct(Console, values) as Console;
  const beganMs = new Map<string, number>();
  console.time = (label = "default") => void beganMs.set(label, uptimeMs());
  console.timeLog = (label = "default", ...rest: unknown[]) => {
    const sinceMs = beganMs.get(label);
    if (sinceMs !== undefined) console.log("%s: %sms", label, Number((uptimeMs() - sinceMs).toFixed(3)), ...rest);
  };
  console.timeEnd = (label = "default") => {
    console.timeLog(label);
    beganMs.delete(label);
  };
  return console;
}

export function createConsole(): object {
  const { stdout, stderr } = running().process;
  const console = VirtualConsole({ stdout, stderr, ignoreErrors: false, colorMode: false });
  return Object.assign(console, { Console: VirtualConsole });
}
