// Limits for reading, so that a huge or endless input cannot fill the memory or hang Minos.
//
// Readers are synchronous, so no timer could stop them. Instead, `readWithin` sets the limits for everything that it
// calls, and the readers call `guardLimits` in their loops, which throws once a limit is passed. A blocking read of a
// pipe could not be stopped either, so pipes are read without blocking.
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { totalmem } from "node:os";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const mebibyte = 2 ** 20;

/** The largest size of each kind of file, in bytes. */
export const maxBytesOf = {
  /** Plans and campaigns. The limit is low, because the YAML parser may need 500 times a file's size in memory. */
  settings: 4 * mebibyte,
  /** A JSON document, such as a verdict or a patch. */
  document: 128 * mebibyte,
  /** What is read as one string. V8's strings end just below 512 MiB. */
  text: 511 * mebibyte,
  /** One line or message that is parsed at once. */
  line: 32 * mebibyte,
} as const;

/**
 * An input exceeds its limit. The message does not name the file.
 *
 * @example
 * ```ts
 * import { readFileSync } from "node:fs";
 * import { InputTooLarge, readHistory } from "minos-checker";
 *
 * try {
 *   readHistory(readFileSync("history.edn", "utf8"));
 * } catch (error) {
 *   if (error instanceof InputTooLarge) console.error(error.message);
 * }
 * ```
 */
export class InputTooLarge extends Error {
  constructor(maxBytes: number, subject = "it", advice = "check that this is the right input") {
    const size = maxBytes < mebibyte ? `${maxBytes} bytes` : `${Math.floor(maxBytes / mebibyte)} MiB`;
    super(`${subject} is larger than the limit of ${size}; ${advice}`);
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

interface ReadDeadline {
  /** The time that was allowed. */
  readonly timeMs: number;
  /** When that time ends, on the clock of `performance.now()`. */
  readonly atMs: number;
}

const deadlineIn = (timeMs: number): ReadDeadline => ({ timeMs, atMs: performance.now() + timeMs });
/** The deadline of the `readWithin` that is running. */
let deadline: ReadDeadline | null = null;
/** The time that a pipe or a device gets outside of `readWithin`. */
const streamTimeMs = 60_000;
/** The memory limit of the `readWithin` that is running: the memory in use may grow by `maxBytes` above `fromBytes`. */
let memory = { maxBytes: Infinity, fromBytes: 0 };

/**
 * Calls the synchronous `read`. After `timeMs`, the readers in it throw InputTooSlow. If they take more than
 * `memoryMb`, by default half of the machine's memory, they throw OutOfMemory.
 */
export function readWithin<Result>(timeMs: number, read: () => Result, memoryMb?: number): Result {
  const machineBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  deadline = deadlineIn(timeMs);
  stepsSincePoll = 0;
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

/** Paths that name a descriptor which the process has inherited. */
const inheritedPath = /^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/;
/** While a pipe has no data, the pause between two tries doubles from the first value up to the second. */
const firstPauseMs = 0.05;
const maxPauseMs = 20;

/** Lets `use` read a file, pipe or device. Throws InputTooSlow, and the errors of the file system. */
export function withStream<Result>(path: string, use: (fill: Fill, status: Stats) => Result): Result {
  // If the standard input is a socket, it cannot be opened again by its path.
  const isStdinSocket = path === "/dev/stdin" && fstatSync(0).isSocket();
  // The reads must not block, because nothing could interrupt them at the deadline.
  const descriptor = isStdinSocket ? 0 : openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const status = fstatSync(descriptor);
    const readDeadline = deadline ?? (status.isFile() ? null : deadlineIn(streamTimeMs));
    // Until a writer has opened a named pipe, a read returns 0 bytes, as it does at the end. So 0 bytes do not mean the
    // end before the first data has come. An inherited pipe, such as the standard input, already has its writer.
    let awaitsWriter = status.isFIFO() && !inheritedPath.test(path);

    const fill: Fill = (target) => {
      let filled = 0;
      let pauseMs = firstPauseMs;
      while (filled < target.length) {
        guardTime(readDeadline);
        const count = readAvailable(descriptor, target.subarray(filled));
        if (count === null || (awaitsWriter && count === 0)) {
          sleepMs(pauseMs);
          pauseMs = Math.min(maxPauseMs, 2 * pauseMs);
          continue;
        }
        if (count === 0) break;

        filled += count;
        pauseMs = firstPauseMs;
        awaitsWriter = false;
      }
      return filled;
    };
    return use(fill, status);
  } finally {
    if (!isStdinSocket) closeSync(descriptor);
  }
}

/** All bytes of a file, pipe or device. Throws InputTooLarge beyond `maxBytes`, and as `withStream` does. */
export function readBounded(path: string, maxBytes: number): Buffer {
  return withStream(path, (fill, { size }) => {
    const parts: Buffer[] = [];
    let total = 0;
    while (Math.max(size, total) <= maxBytes) {
      // The first part is one byte larger than a regular file. So the file's end shows within it, and no parts have to
      // be joined.
      const part = Buffer.allocUnsafe(parts.length === 0 ? size + 1 : mebibyte);
      const count = fill(part);
      parts.push(part);
      total += count;

      const isAtEnd = count < part.length;
      if (isAtEnd && total <= maxBytes)
        return parts.length === 1 ? part.subarray(0, total) : Buffer.concat(parts, total);
    }
    throw new InputTooLarge(maxBytes);
  });
}

/** Reads without blocking, and returns the number of bytes. Returns null if none have arrived yet, and 0 at the end. */
function readAvailable(descriptor: number, target: Buffer): number | null {
  try {
    return readSync(descriptor, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EAGAIN") return null;
    throw error;
  }
}

/** Sleeps synchronously, by waiting for a change of shared memory that never comes. */
const sleepMs = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/** `guardLimits` looks at the clock and the heap only once for this many items, because looking is slow. */
const stepsBetweenPolls = 4096;
/** The items that `guardLimits` has counted since it last looked. */
let stepsSincePoll = 0;

/**
 * The bytes that this thread uses, including garbage and external memory such as typed arrays.
 * The call is cheap enough to be made now and then inside a loop.
 */
export function heapInUse(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}

/**
 * Throws OutOfMemory beyond the limit of `readWithin`, or if the heap is nearly full, because V8 would soon end the
 * process without a verdict. Throws InputTooSlow after the deadline. Call this for each item that a reader keeps, or
 * once for `count` of them.
 */
export function guardLimits(count = 1): void {
  stepsSincePoll += count;
  if (stepsSincePoll < stepsBetweenPolls) return;
  stepsSincePoll = 0;
  guardTime();

  // The memory in use at the start may have included the garbage of an earlier history. Once that garbage is collected,
  // `fromBytes` is lowered, so that this history does not get the freed memory on top of its limit.
  memory.fromBytes = Math.min(memory.fromBytes, heapInUse());
  if (exceededLimit(1) === null) return;

  // A limit is exceeded, but garbage must not count. So it is collected, and the memory is measured again. What is left
  // must fit into 80 % of the limit. If it could stay just below the limit, nearly every later call would collect
  // again.
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  const exceeded = exceededLimit(0.8);
  if (exceeded !== null)
    throw new OutOfMemory(exceeded.maxBytes, "in memory, the history", `allow more with ${exceeded.option}`);
}

/** The estimated size of V8's young generation. V8's heap limit includes it, but a history cannot be kept there. */
const youngGenerationBytes = 192 * mebibyte;
/** The heap counts as nearly full from this share of the old generation. */
const nearlyFullShare = 0.8;

/**
 * Looks at two limits: that of `readWithin`, and the size of V8's heap. Returns the first of which more than `share` is
 * used, with the option that raises it. Null if both have room.
 */
function exceededLimit(share: number): { readonly maxBytes: number; readonly option: string } | null {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  if (heapInUse() - memory.fromBytes > share * memory.maxBytes)
    return { maxBytes: memory.maxBytes, option: "--checker-memory" };

  const estimatedOldBytes = Math.max(limitBytes / 2, limitBytes - youngGenerationBytes);
  const maxBytes = share * nearlyFullShare * Math.min(estimatedOldBytes, maxOldBytes());
  if (usedBytes <= maxBytes) return null;
  return { maxBytes, option: `NODE_OPTIONS=--max-old-space-size=${2 * Math.ceil(limitBytes / mebibyte)}` };
}

/**
 * The size in bytes of V8's old generation, if the user has set it with `--max-old-space-size`, and else Infinity. It
 * is read from the flags, because V8 reports only the sum of the old and the young generation.
 */
export function maxOldBytes(): number {
  const flags = `${process.env["NODE_OPTIONS"]} ${process.execArgv.join(" ")}`;
  // The last flag wins, and its words may be joined by hyphens or by underscores.
  const [, mebibytes] = /^.*--max.old.space.size=(\d+)/.exec(flags) ?? [];
  return Number(mebibytes) * mebibyte || Infinity;
}
