// Limits for reading, so that a huge or endless input cannot fill the memory or hold Minos.
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { totalmem } from "node:os";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const mebibyte = 2 ** 20;

/** The largest size of each kind of file, in bytes. */
export const maxBytesOf = {
  /** Plans and campaigns. The YAML parser may need 500 times their size. */
  settings: 4 * mebibyte,
  /** A JSON document, such as a verdict or a patch. */
  document: 128 * mebibyte,
  /** What is read as one string. V8's strings end just below 512 MiB. */
  text: 511 * mebibyte,
  /** One line or message that is parsed at once. */
  line: 32 * mebibyte,
} as const;

/** An input exceeds its limit. The message does not name the file. */
export class InputTooLarge extends Error {
  constructor(maxBytes: number, what = "it", advice = "check that this is the right input") {
    const size = maxBytes < mebibyte ? `${maxBytes} bytes` : `${Math.floor(maxBytes / mebibyte)} MiB`;
    super(`${what} is larger than the limit of ${size}; ${advice}`);
    this.name = "InputTooLarge";
  }
}

/** A history does not fit in the memory that Minos may use. */
export class OutOfMemory extends InputTooLarge {}

/** An input did not end in time. The message does not name the file. */
export class InputTooSlow extends Error {
  constructor(timeMs: number) {
    super(`reading did not end within ${timeMs} ms`);
    this.name = "InputTooSlow";
  }
}

const deadlineIn = (timeMs: number) => ({ timeMs, atMs: performance.now() + timeMs });
let deadline: ReturnType<typeof deadlineIn> | null = null;
/** The time for a pipe or device outside of `readWithin`. */
const streamTimeMs = 60_000;
/** How much the memory in use may grow, and from where. */
let memory = { maxBytes: Infinity, fromBytes: 0 };

/**
 * Calls the synchronous `read`. After `timeMs`, the readers in it throw InputTooSlow. If they take more than
 * `memoryMb`, by default half of the machine's memory, they throw OutOfMemory.
 */
export function readWithin<Result>(timeMs: number, read: () => Result, memoryMb?: number): Result {
  const machineBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  deadline = deadlineIn(timeMs);
  steps = 0;
  memory = { maxBytes: memoryMb === undefined ? machineBytes / 2 : memoryMb * mebibyte, fromBytes: heapInUse() };
  try {
    return read();
  } finally {
    deadline = null;
    memory = { maxBytes: Infinity, fromBytes: 0 };
  }
}

/** Throws InputTooSlow after the deadline, by default that of `readWithin`. */
export function guardTime(until = deadline): void {
  if (until !== null && performance.now() > until.atMs) throw new InputTooSlow(until.timeMs);
}

/** Fills `target` with the next bytes. Returns their count: fewer only at the end. */
export type Fill = (target: Buffer) => number;

/** Lets `use` read a file, pipe or device. Throws InputTooSlow, and the errors of the file system. */
export function withStream<Result>(path: string, use: (fill: Fill, status: Stats) => Result): Result {
  // A socket cannot be opened again.
  const isInherited = path === "/dev/stdin" && fstatSync(0).isSocket();
  // Nothing could interrupt a call that blocks.
  const descriptor = isInherited ? 0 : openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const status = fstatSync(descriptor);
    const until = deadline ?? (status.isFile() ? null : deadlineIn(streamTimeMs));
    // A named pipe seems to be at its end until its writer comes. An inherited one has its writer.
    let awaitsWriter = status.isFIFO() && !/^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/.test(path);
    const fill: Fill = (target) => {
      let filled = 0;
      for (let pauses = 0; filled < target.length;) {
        guardTime(until);
        const count = readAvailable(descriptor, target.subarray(filled));
        if (count === null || (awaitsWriter && count === 0)) sleepMs(Math.min(20, 0.05 * 2 ** pauses++));
        else if (count === 0) break;
        else {
          filled = filled + count;
          pauses = 0;
          awaitsWriter = false;
        }
      }
      return filled;
    };
    return use(fill, status);
  } finally {
    if (!isInherited) closeSync(descriptor);
  }
}

/** All bytes of a file, pipe or device. Throws InputTooLarge beyond `maxBytes`, and as `withStream` does. */
export function readBounded(path: string, maxBytes: number): Buffer {
  return withStream(path, (fill, { size }) => {
    const parts: Buffer[] = [];
    // The extra byte lets a regular file end within the first part, which then needs no copy.
    for (let total = 0, length = size + 1; Math.max(size, total) <= maxBytes; length = mebibyte) {
      const part = Buffer.allocUnsafe(length);
      const count = fill(part);
      parts.push(part);
      total += count;
      if (count < length && total <= maxBytes)
        return parts.length === 1 ? part.subarray(0, total) : Buffer.concat(parts, total);
    }
    throw new InputTooLarge(maxBytes);
  });
}

/** The number of bytes that were read. Null: none have arrived yet. */
function readAvailable(descriptor: number, target: Buffer): number | null {
  try {
    return readSync(descriptor, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EAGAIN") return null;
    throw error;
  }
}

const sleepMs = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

const stepsBetweenPolls = 4096;
let steps = 0;

/**
 * The bytes that this thread uses, including garbage and external memory such as typed arrays.
 * It is cheap enough for occasional calls inside a loop.
 */
export function heapInUse(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}

/**
 * Throws OutOfMemory beyond the limit of `readWithin`, or if the heap is nearly full; V8 would soon end the process
 * without a verdict. It also guards the time. Call it for each item that is kept, or for `count` of them.
 */
export function guardLimits(count = 1): void {
  if ((steps += count) < stepsBetweenPolls) return;
  steps = 0;
  guardTime();
  // What was in use at the start may have been the garbage of an earlier history.
  memory.fromBytes = Math.min(memory.fromBytes, heapInUse());
  if (lackOfMemory(1) === null) return;
  // Garbage must not count. The margin keeps these collections rare.
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  const lack = lackOfMemory(0.8);
  if (lack !== null) throw new OutOfMemory(lack.maxBytes, "in memory, the history", `allow more with ${lack.option}`);
}

/** The limit of which more than this share is used, or null. */
function lackOfMemory(share: number) {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  if (heapInUse() - memory.fromBytes > share * memory.maxBytes) return { ...memory, option: "--checker-memory" };
  // The limit includes the young generation, which keeps nothing for long.
  const maxBytes = share * 0.8 * Math.min(Math.max(limitBytes / 2, limitBytes - 192 * mebibyte), maxOldBytes());
  if (usedBytes <= maxBytes) return null;
  return { maxBytes, option: `NODE_OPTIONS=--max-old-space-size=${2 * Math.ceil(limitBytes / mebibyte)}` };
}

/** The limit that the user has given to the old generation. V8 tells only the sum of both generations. */
export function maxOldBytes(): number {
  const flags = `${process.env["NODE_OPTIONS"]} ${process.execArgv.join(" ")}`;
  return Number(/^.*--max.old.space.size=(\d+)/.exec(flags)?.[1]) * mebibyte || Infinity;
}
