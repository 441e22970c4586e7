// The functions of `fs` with callbacks, promises and streams. Each system call takes a little time. So a
// kill can come after `writeFile` has emptied a file and before it has filled it, as in real time.
import real, { type PathLike } from "node:fs";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { refusing } from "../incarnation/not-simulated.js";
import { checkCallback, nextTick, running, type Callback } from "../incarnation/turn.js";
import { bytesOf, optionsOf, syncCalls, type File, type GivenOptions } from "./fs-sync.js";
import { abortError } from "./timers.js";

const callNs = 60_000;
const syncNs = 1_000_000;

type Name = keyof typeof syncCalls extends `${infer Short}Sync` ? Short : never;
type AsyncCall = (...values: never[]) => Promise<unknown>;

const fdOf = (file: unknown): unknown => (file instanceof FileHandle ? file.fd : file);

/** Makes the synchronous call after its time. */
function later(name: Name, first: unknown, ...rest: unknown[]): Promise<unknown> {
  const { loop, realm } = running();
  const file = fdOf(first);
  return new realm.global.Promise((resolve, reject) =>
    loop.request(name.endsWith("sync") ? syncNs : callNs, () => {
      try {
        resolve((syncCalls[`${name}Sync`] as Callback)(file, ...rest));
      } catch (error) {
        reject(error);
      }
    }),
  );
}

const isPieces = (data: unknown): data is AsyncIterable<unknown> =>
  typeof data === "object" &&
  data !== null &&
  !ArrayBuffer.isView(data) &&
  (Symbol.iterator in data || Symbol.asyncIterator in data);

const writing = (defaultFlag: string) => async (file: File | FileHandle, data: unknown, given?: GivenOptions) => {
  const { flag = defaultFlag, encoding, flush, signal } = optionsOf(given);
  if (signal?.aborted === true) throw abortError(signal);
  const whole = isPieces(data) ? data : bytesOf(data, encoding);
  const isOpen = typeof fdOf(file) === "number";
  const fd = isOpen ? fdOf(file) : await later("open", file, flag);
  try {
    if (Buffer.isBuffer(whole)) await later("write", fd, whole);
    else for await (const piece of whole) await later("write", fd, bytesOf(piece, encoding));
    if (flush === true) await later("fsync", fd);
  } finally {
    if (!isOpen) await later("close", fd);
  }
};

/** The buffer may be missing, or be one of the options. */
async function read(fd: number, ...values: unknown[]) {
  const options = (values[0] ?? {}) as { readonly buffer?: unknown };
  const [buffer, ...rest] = ArrayBuffer.isView(options) ? values : [options.buffer ?? Buffer.alloc(16_384), options];
  return { bytesRead: await later("read", fd, buffer, ...rest), buffer };
}

/** A callback gets the members of these results as its arguments. */
const transfers = {
  read,
  write: async (fd: number, buffer: unknown, ...rest: unknown[]) => ({
    bytesWritten: await later("write", fd, buffer, ...rest),
    buffer,
  }),
  writev: async (fd: number, buffers: unknown, position?: unknown) => ({
    bytesWritten: await later("writev", fd, buffers, position),
    buffers,
  }),
};

const names = Object.keys(syncCalls).map((name) => name.replace(/Sync$/, "") as Name);
const calls = {
  ...Object.fromEntries(names.map((name) => [name, later.bind(null, name)])),
  ...transfers,
  writeFile: writing("w"),
  appendFile: writing("a"),
};

function withCallback(name: string, call: AsyncCall): Callback {
  const argumentsOf = (result: unknown): unknown[] => {
    if (name === "exists") return [result];
    if (name in transfers) return [null, ...Object.values(result as object)];
    return result === undefined ? [null] : [null, result];
  };
  const start = (...values: unknown[]): void => {
    const callback = name === "close" && values.length === 1 ? () => undefined : values.pop();
    checkCallback(callback);
    // In a tick, the callback's own ticks come before its promises, and what it throws is no rejection.
    call(...(values as never[])).then(
      (result) => nextTick(callback, ...argumentsOf(result)),
      (error: unknown) => nextTick(callback, error),
    );
  };
  return Object.assign(start, { [promisify.custom]: call }, name === "realpath" && { native: start });
}

const callbacks = Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, withCallback(name, call)]));

/** The streams of Node.js can work on other functions than its own. */
function streamOptions(given: unknown): object {
  const options: { readonly fd?: unknown; readonly encoding?: unknown } = optionsOf(given as GivenOptions);
  const { fd } = options;
  if (!(fd instanceof FileHandle)) return { fs: callbacks, ...options };
  return { ...options, fd: fd.fd, fs: { ...callbacks, close: withCallback("close", () => fd.close()) } };
}

function createReadStream(path: PathLike, given?: { readonly fd?: unknown }): NodeJS.ReadableStream {
  if (path !== "/dev/stdin" && given?.fd !== 0) return real.createReadStream(path, streamOptions(given));
  const { stdin } = running().process;
  const { encoding } = optionsOf(given as GivenOptions);
  return encoding ? stdin.setEncoding(encoding) : stdin;
}

const createWriteStream = (path: PathLike, given?: unknown) => real.createWriteStream(path, streamOptions(given));

class FileHandle {
  constructor(public fd: number) {}

  async close(): Promise<void> {
    const { fd } = this;
    this.fd = -1;
    if (fd >= 0) await later("close", fd);
  }

  [Symbol.asyncDispose] = () => this.close();
  read = (...values: unknown[]) => read(this.fd, ...values);
  write = (data: unknown, ...rest: unknown[]) => transfers.write(this.fd, data, ...rest);
  writev = (views: unknown, position?: unknown) => transfers.writev(this.fd, views, position);
  readFile = (given?: GivenOptions) => later("readFile", this, given);
  writeFile = (data: unknown, given?: GivenOptions): Promise<void> => calls.writeFile(this, data, given);
  appendFile = this.writeFile;
  sync = () => later("fsync", this);
  datasync = this.sync;
  stat = (given?: GivenOptions) => later("fstat", this, given);
  truncate = (size?: number) => later("ftruncate", this, size);
  createReadStream = (options?: object) => createReadStream("", { ...options, fd: this });
  createWriteStream = (options?: object) => createWriteStream("", { ...options, fd: this });
  readLines = (options?: object) => createInterface({ input: this.createReadStream(options), crlfDelay: Infinity });
}
for (const name of ["chmod", "chown", "utimes", "readv", "readableWebStream", "on", "once"])
  Reflect.set(FileHandle.prototype, name, refusing(`FileHandle.${name}`));

export const callbackCalls: object = { ...callbacks, createReadStream, createWriteStream };

export const promiseCalls: object = {
  ...Object.fromEntries(Object.entries(calls).filter(([name]) => name in real.promises)),
  open: async (path: PathLike, flags?: unknown) => new FileHandle((await later("open", path, flags)) as number),
};
