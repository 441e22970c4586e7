// Limits for reading, so that a huge or endless input cannot fill the memory or hold Minos.
import { closeSync, constants, fstatSync, openSync, readSync } from "node:fs";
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
  /** Transactions in a format that is read as one buffer. */
  buffer: 2047 * mebibyte,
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

/** Calls the synchronous `read`. After `timeMs`, the readers in it throw InputTooSlow. */
export function readWithin<Result>(timeMs: number, read: () => Result): Result {
  deadline = deadlineIn(timeMs);
  try {
    return read();
  } finally {
    deadline = null;
  }
}

/** Throws InputTooSlow after the deadline, by default that of `readWithin`. */
export function guardTime(until = deadline): void {
  if (until !== null && performance.now() > until.atMs) throw new InputTooSlow(until.timeMs);
}

/**
 * Reads a file, pipe or device to its end. Throws InputTooLarge if it holds more than `maxBytes`,
 * InputTooSlow, and the errors of the file system.
 */
export function readBounded(path: string, maxBytes: number): Buffer {
  // Nothing could interrupt a call that blocks.
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const status = fstatSync(descriptor);
    const { size } = status;
    const until = deadline ?? (status.isFile() ? null : deadlineIn(streamTimeMs));
    // A named pipe seems to be at its end until its writer comes. An inherited one has its writer.
    const awaitsWriter = status.isFIFO() && !/^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/.test(path);
    if (size > maxBytes) throw new InputTooLarge(maxBytes);
    const fullParts: Buffer[] = [];
    // The extra byte lets a regular file end within the first part, which then needs no copy.
    let part = Buffer.allocUnsafe(size + 1);
    let filled = 0;
    for (let total = 0, pauses = 0; total <= maxBytes;) {
      guardTime(until);
      const count = readAvailable(descriptor, part.subarray(filled));
      if (count === null || (awaitsWriter && total + count === 0)) {
        sleepMs(Math.min(20, 0.05 * 2 ** pauses++));
        continue;
      }
      pauses = 0;
      if (count === 0)
        return fullParts.length === 0 ? part.subarray(0, total) : Buffer.concat([...fullParts, part], total);
      total += count;
      filled += count;
      if (filled < part.length) continue;
      fullParts.push(part);
      part = Buffer.allocUnsafe(mebibyte);
      filled = 0;
    }
    throw new InputTooLarge(maxBytes);
  } finally {
    closeSync(descriptor);
  }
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
 * Throws InputTooLarge if the heap is nearly full; V8 would soon end the process without a verdict.
 * A reader calls it for each item that it keeps, because objects need many times their text's size.
 * It also guards the time.
 */
export function guardLimits(): void {
  steps = (steps + 1) % stepsBetweenPolls;
  if (steps > 0) return;
  guardTime();
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  // The limit includes the young generation, which keeps nothing for long.
  const maxBytes = 0.8 * Math.max(limitBytes / 2, limitBytes - 192 * mebibyte);
  if (usedBytes <= maxBytes) return;
  // The garbage of an earlier history must not count. The margin keeps these collections rare.
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  if (getHeapStatistics().used_heap_size <= 0.8 * maxBytes) return;
  const advice = `allow more with NODE_OPTIONS=--max-old-space-size=${2 * Math.ceil(limitBytes / mebibyte)}`;
  throw new InputTooLarge(0.8 * maxBytes, "in memory, the history", advice);
}
