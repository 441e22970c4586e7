// The asynchronous functions of the simulated `fs`: those with callbacks, promises and streams. Each is built from the
// synchronous ones (fs-sync.ts), and each system call in it takes a little virtual time. So a kill can come after
// `writeFile` has emptied a file and before it has filled it, as in real time.
import real, { type PathLike } from "node:fs";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { refusing } from "../incarnation/not-simulated.js";
import { checkCallback, nextTick, running, type Callback } from "../incarnation/turn.js";
import { bytesOf, optionsOf, syncCalls, type File, type OptionsArgument } from "./fs-sync.js";
import { abortError } from "./timers.js";

/** The mean time of a system call. */
const callNs = 60_000;
/** The mean time of `fsync` and `fdatasync`. */
const syncNs = 1_000_000;

/** The name of a synchronous function without its "Sync", such as "readFile". */
type Name = keyof typeof syncCalls extends `${infer Short}Sync` ? Short : never;
type AsyncCall = (...values: never[]) => Promise<unknown>;

const fdOf = (file: unknown): unknown => (file instanceof FileHandle ? file.fd : file);

/** Waits for the time of a system call, and then calls the synchronous function. */
function callLater(name: Name, first: unknown, ...rest: unknown[]): Promise<unknown> {
  const { loop, realm } = running();
  const file = fdOf(first);
  return new realm.global.Promise((resolve, reject) =>
    // Of the short names, only `fsync` and `fdatasync` end with "sync".
    loop.request(name.endsWith("sync") ? syncNs : callNs, () => {
      try {
        resolve((syncCalls[`${name}Sync`] as Callback)(file, ...rest));
      } catch (error) {
        reject(error);
      }
    }),
  );
}

const isIterableData = (data: unknown): data is AsyncIterable<unknown> =>
  typeof data === "object" &&
  data !== null &&
  !ArrayBuffer.isView(data) &&
  (Symbol.iterator in data || Symbol.asyncIterator in data);

/** Creates `writeFile` or `appendFile`. Opening, writing, syncing and closing each take their own time. */
const createWriteFile =
  (defaultFlag: string) => async (file: File | FileHandle, data: unknown, optionsArgument?: OptionsArgument) => {
    const { flag = defaultFlag, encoding, flush, signal } = optionsOf(optionsArgument);
    if (signal?.aborted === true) throw abortError(signal);

    const content = isIterableData(data) ? data : bytesOf(data, encoding);
    const isOpen = typeof fdOf(file) === "number";
    const fd = isOpen ? fdOf(file) : await callLater("open", file, flag);

    try {
      if (Buffer.isBuffer(content)) await callLater("write", fd, content);
      else for await (const piece of content) await callLater("write", fd, bytesOf(piece, encoding));
      if (flush === true) await callLater("fsync", fd);
    } finally {
      if (!isOpen) await callLater("close", fd);
    }
  };

/** The buffer to read into may be an argument, may be one of the options, or may be missing. */
async function read(fd: number, ...values: unknown[]) {
  const options = (values[0] ?? {}) as { readonly buffer?: unknown };
  const [buffer, ...rest] = ArrayBuffer.isView(options) ? values : [options.buffer ?? Buffer.alloc(16_384), options];
  return { bytesRead: await callLater("read", fd, buffer, ...rest), buffer };
}

/** The functions whose promise gives an object. A callback gets the members of that object as separate arguments. */
const transfers = {
  read,
  write: async (fd: number, buffer: unknown, ...rest: unknown[]) => ({
    bytesWritten: await callLater("write", fd, buffer, ...rest),
    buffer,
  }),
  writev: async (fd: number, buffers: unknown, position?: unknown) => ({
    bytesWritten: await callLater("writev", fd, buffers, position),
    buffers,
  }),
};

const names = Object.keys(syncCalls).map((name) => name.replace(/Sync$/, "") as Name);
/** All functions in the form that returns a promise. */
const calls = {
  ...Object.fromEntries(names.map((name) => [name, callLater.bind(null, name)])),
  ...transfers,
  writeFile: createWriteFile("w"),
  appendFile: createWriteFile("a"),
};

/** Turns a function that returns a promise into one that takes a callback. */
function withCallback(name: string, call: AsyncCall): Callback {
  const argumentsOf = (result: unknown): unknown[] => {
    if (name === "exists") return [result];
    if (name in transfers) return [null, ...Object.values(result as object)];
    return result === undefined ? [null] : [null, result];
  };

  const start = (...values: unknown[]): void => {
    const callback = name === "close" && values.length === 1 ? () => undefined : values.pop();
    checkCallback(callback);
    // The callback runs in a tick, and not in the promise's handler. As in Node.js, the ticks that it plans then run
    // before its promises, and an error that it throws is an uncaught exception and not a rejection.
    call(...(values as never[])).then(
      (result) => nextTick(callback, ...argumentsOf(result)),
      (error: unknown) => nextTick(callback, error),
    );
  };
  return Object.assign(start, { [promisify.custom]: call }, name === "realpath" && { native: start });
}

const callbacks = Object.fromEntries(Object.entries(calls).map(([name, call]) => [name, withCallback(name, call)]));

/** The real streams of Node.js take the functions of `fs` as an option, so they can work on the simulated ones. */
function streamOptions(optionsArgument: unknown): object {
  const options: { readonly fd?: unknown; readonly encoding?: unknown } = optionsOf(optionsArgument as OptionsArgument);
  const { fd } = options;
  if (!(fd instanceof FileHandle)) return { fs: callbacks, ...options };
  return { ...options, fd: fd.fd, fs: { ...callbacks, close: withCallback("close", () => fd.close()) } };
}

function createReadStream(path: PathLike, optionsArgument?: { readonly fd?: unknown }): NodeJS.ReadableStream {
  if (path !== "/dev/stdin" && optionsArgument?.fd !== 0)
    return real.createReadStream(path, streamOptions(optionsArgument));
  const { stdin } = running().process;
  const { encoding } = optionsOf(optionsArgument as OptionsArgument);
  return encoding ? stdin.setEncoding(encoding) : stdin;
}

const createWriteStream = (path: PathLike, optionsArgument?: unknown) =>
  real.createWriteStream(path, streamOptions(optionsArgument));

/** What `fs.promises.open` returns. */
class FileHandle {
  constructor(public fd: number) {}

  async close(): Promise<void> {
    const { fd } = this;
    this.fd = -1;
    if (fd >= 0) await callLater("close", fd);
  }

  [Symbol.asyncDispose] = () => this.close();
  read = (...values: unknown[]) => read(this.fd, ...values);
  write = (data: unknown, ...rest: unknown[]) => transfers.write(this.fd, data, ...rest);
  writev = (views: unknown, position?: unknown) => transfers.writev(this.fd, views, position);
  readFile = (optionsArgument?: OptionsArgument) => callLater("readFile", this, optionsArgument);
  writeFile = (data: unknown, optionsArgument?: OptionsArgument): Promise<void> =>
    calls.writeFile(this, data, optionsArgument);
  appendFile = this.writeFile;
  sync = () => callLater("fsync", this);
  datasync = this.sync;
  stat = (optionsArgument?: OptionsArgument) => callLater("fstat", this, optionsArgument);
  truncate = (size?: number) => callLater("ftruncate", this, size);
  createReadStream = (options?: object) => createReadStream("", { ...options, fd: this });
  createWriteStream = (options?: object) => createWriteStream("", { ...options, fd: this });
  readLines = (options?: object) => createInterface({ input: this.createReadStream(options), crlfDelay: Infinity });
}
for (const name of ["chmod", "chown", "utimes", "readv", "readableWebStream", "on", "once"])
  Reflect.set(FileHandle.prototype, name, refusing(`FileHandle.${name}`));

/** The asynchronous members of the module `fs`. */
export const callbackCalls: object = { ...callbacks, createReadStream, createWriteStream };

/** The members of the module `fs/promises`. */
export const promiseCalls: object = {
  ...Object.fromEntries(Object.entries(calls).filter(([name]) => name in real.promises)),
  open: async (path: PathLike, flags?: unknown) => new FileHandle((await callLater("open", path, flags)) as number),
};
