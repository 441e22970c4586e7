// The interface through which faults stop a node at a crash point.
//
// A crash point is a place where a node changes a file or writes a log line. A kill at a random time rarely falls
// between, say, a write and its fsync. So each node runs under an interceptor (program/interceptor.c), a small parent
// process that sees these system calls before they take effect. A fault uses it like this:
//
//   1. `listen` shows which points the nodes pass (`seen`).
//   2. `arm` gives one node's interceptor an "order", the instruction to hold the next call at a given point.
//   3. The event `reached` says that the node now waits in that call.
//   4. The fault kills the node, makes the call return an error (`fail`), or lets it go on (`release`).
import type { NodeName } from "../../names.js";

/** What a node is about to do at a point. `log` writes a line to standard output or error. */
export const pointCalls = [
  "write",
  "sync",
  "truncate",
  "allocate",
  "create",
  "rename",
  "unlink",
  "mkdir",
  "log",
] as const;

/**
 * The calls that only read: the open of an existing file or folder, a read, and the listing of a folder. A crash there
 * shows nothing new, so they only get errors, and match only a pattern that names the call.
 */
export const readCalls = ["open", "read", "list"] as const;

/** Whether a point or a pattern names one of `readCalls`. */
export const isReadPoint = (point = ""): boolean => readCalls.some((call) => point.startsWith(`${call} `));

/**
 * Whether the interceptor sees such a point only if the node was started with an order for one. To see the reads of
 * files, it must stop those of sockets too, for the rest of the node's life. So other lives are spared that cost.
 */
export const needsOrderAtStart = (point = ""): boolean => point.startsWith("read ") || point.startsWith("list ");

/**
 * The name of a crash point: a call, a space, and a path below the data directory or the first words of a log line, as
 * in `write member/wal/#-#.wal`. `#` stands for a number or a random name, so a point keeps its name
 * on all nodes and in all runs.
 */
export type Point = string;

/**
 * How a call can fail. A `short` write stores only its first part. `short-ENOSPC` is a short write after which the next
 * write at the same point fails with ENOSPC, as on a disk that has just become full.
 */
export const callErrors = ["EIO", "ENOSPC", "short", "short-ENOSPC"] as const;
export type CallError = (typeof callErrors)[number];

/** What an interceptor does when its node reaches a point. */
export interface InterceptorOrder {
  /** The point at which to hold a call. In it, `*` matches any text. */
  readonly point: Point;
  /**
   * Further points that match. The first call at any of the points is held. The interceptor reads only the first 4 kB
   * of the list.
   */
  readonly others?: readonly Point[];
  /** The number of matching calls that pass before one is held. */
  readonly skip: number;
  /**
   * - `hold`: the matching call waits, and so do later calls at the same point.
   * - `hang`: the matching call waits, and so do all later changes of files. The node still uses the network and logs.
   * - `hang-write`: like `hang`, but only a write that is large enough to be cut short counts as matching.
   */
  readonly act: "hold" | "hang" | "hang-write";
}

/** The file of a failed call, and the bytes that it lacks for that. With `call-failed`, it lacks none. */
export type FailedBytes = {
  /** The path, relative to the node's data directory. */
  readonly file: string;
  readonly what: "write-failed" | "short" | "sync-failed" | "call-failed";
  readonly offset: number;
  readonly bytes: number;
};

/**
 * - `seen`: the node has made a call at this point. It is reported at most every 20 ms for each point, except that
 *   the first 128 calls at a point that reads are all reported.
 * - `reached`: the call that an order waited for is being held, and has had no effect yet.
 */
export interface InterceptorEvent {
  readonly type: "seen" | "reached";
  readonly node: NodeName;
  readonly point: Point;
}

export interface Interceptors {
  /** Calls the listener with each later event. Returns a function that removes the listener. */
  listen(listener: (event: InterceptorEvent) => void): () => void;

  /**
   * Replaces the node's order, and resolves when it is in force. A stopped node gets it before the
   * first call of its next start. An order ends with the process that got it.
   */
  arm(node: NodeName, order: InterceptorOrder): Promise<void>;

  /**
   * Ends the order, and makes the held call fail with `error`. If the node then ends or panics, that is not counted as
   * a crash. A short write needs an order with `hang-write`. With `losesData`, a failed sync also drops the data that
   * its file has not synced; this needs an order with `hang`, and a disk that can lose power. The next `retries` calls
   * at the point fail too, unless the error is a short write.
   */
  fail(node: NodeName, error: CallError, losesData: boolean, retries?: number): Promise<readonly FailedBytes[]>;

  /** Ends the order, and lets all waiting calls go on. No `reached` of that order comes afterwards. */
  release(node: NodeName): Promise<void>;
}

/** Says at which functions the threads of a node are held (docs/faults.md#held-threads). */
export interface HoldOrder {
  /** The length of each hold, on the machine's clock. */
  readonly holdMs: number;
  /** Draws some of the program's functions. Default: none is drawn. */
  readonly seed?: number | undefined;
  /** The names of further functions, which are held more often than the drawn ones. */
  readonly functions?: readonly string[] | undefined;
  /** Is called when a hold has begun. */
  readonly onHold: (functionName: string) => void;
}

export interface Threads {
  /** Puts an order in force, also for later starts of the node. Rejects if the node has another order. */
  hold(node: NodeName, order: HoldOrder): Promise<void>;
  /** Ends the order, if the node has it. */
  release(node: NodeName, order: HoldOrder): Promise<void>;
  /** Why no thread of the node's present processes can be held, or null if no reason is known. */
  whyImpossible(node: NodeName): string | null;
  /** Why a process that may be the server cannot be held, although a helper beside it may be. Null if there is none. */
  whyIncomplete(node: NodeName): string | null;
}
