// Reads the assertions that a system makes about itself.
//
// A program that uses one of Antithesis' SDKs appends a JSON line (protocol 1.1.0) to a file when it declares an
// assertion, and when it evaluates one. Minos gives each node such a file, follows it as `tail -f` does, and turns the
// lines into `assertion` events. checker/checkers/assertions.ts judges the events.
import { chmodSync, closeSync, fstatSync, mkdirSync, openSync, readSync, rmSync, watch } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import type { ClusterEvent } from "../cluster.js";
import type { NodeName } from "../names.js";

/**
 * The environment variable that tells an SDK where to write. Only nodes get the variable, and clients do not: with it,
 * Python's SDK prints a line to standard output, which would break the protocol of a client command.
 */
export const assertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT";
/**
 * The path at which a container mounts the file. It is below /dev for two reasons. There the mount hides no file of any
 * image, and a write to the file is no crash point, a change of a file at which a fault may kill the node.
 */
export const assertionsInside = "/dev/minos-assertions.jsonl";
/** The path of a node's file on this machine. */
export const assertionsFileIn = (nodeDirectory: string): string => join(nodeDirectory, "assertions", "sdk.jsonl");

/**
 * Each read includes up to this many bytes that were read before. If they have changed, the file was emptied and
 * written anew.
 */
const overlapBytes = 2 ** 14;
/** A larger file, or more events than `maxReports`, ends the run with an error. */
const maxFileBytes = 2 ** 27;
const maxReports = 10_000;
/** Texts from the node are cut to this length. */
const maxQuotedLength = 500;

/** Matches the lines that hold an assertion, and the greeting with which an SDK announces itself. */
const relevantLine = /"antithesis_(?:assert|sdk)"/;

export interface AssertionFollower {
  readonly path: string;
  /** Emits an event for each new assertion. With `hasEnded`, a last line that lacks its line break counts too. */
  readonly read: (hasEnded?: boolean) => void;
  /**
   * Stops following the file. Without a `problem`, it also removes the file. With one, it ends the run with an error
   * instead, because an assertion that Minos cannot read may be a failed one. The teardown of the cluster always calls
   * this without a problem, so the file is removed in the end.
   */
  readonly close: (problem?: string) => void;
}

/**
 * Creates the file at `path` and follows it. Every user may write to the file, because a container may run as any
 * user. The folder around it is private.
 */
export function followAssertions(node: NodeName, path: string, emit: (event: ClusterEvent) => void): AssertionFollower {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  // The file stays open, so a node cannot make Minos read a link or a pipe instead.
  const file = openSync(path, "w+");
  chmodSync(path, 0o666);

  /** One key for each event that was emitted, so that a repeated line is not reported again. */
  const reported = new Set<string | number>();
  const closed = new AbortController();
  /** The last bytes that were handled. They begin at `offset` in the file, and so does the next read. */
  let overlap = Buffer.alloc(0);
  let offset = 0;

  function read(hasEnded = false): void {
    if (closed.signal.aborted) return;
    const { size } = fstatSync(file);
    if (size > maxFileBytes) return close("their file is too large");

    const buffer = Buffer.allocUnsafe(Math.max(0, size - offset));
    const bytes = buffer.subarray(0, readSync(file, buffer, { position: offset }));

    // Older SDKs empty the file at each start of their program.
    const wasRewritten = !bytes.subarray(0, overlap.length).equals(overlap);
    if (wasRewritten) {
      offset = 0;
      overlap = Buffer.alloc(0);
      return read(hasEnded);
    }

    // While the node runs, its last line may be incomplete. That line is left for the next read.
    const end = hasEnded ? bytes.length : Math.max(overlap.length, bytes.lastIndexOf("\n") + 1);
    // If one process empties the file while another writes on at its old position, the gap reads as zero bytes.
    const lines = bytes.toString("utf8", overlap.length, end).split(/[\n\0]+/);
    overlap = Buffer.from(bytes.subarray(Math.max(0, end - overlapBytes), end));
    offset += end - overlap.length;

    for (const line of lines) {
      if (!relevantLine.test(line)) continue;
      const assertion = parseAssertion(line);
      if (assertion === null) return close(excerptOf(line));
      if (reported.size === maxReports) return close("there are too many");

      // Each failure is reported, because an earlier one may not have counted, if a fault had given the node a reason
      // to fail. So a failure gets a number as its key, which is always new. Any other state is reported once for each
      // assertion.
      const key = assertion.state === "failed" ? reported.size : `${assertion.state} ${assertion.id}`;
      if (reported.has(key)) continue;
      reported.add(key);
      emit({ type: "assertion", node, ...assertion });
    }
  }

  function close(problem?: string): void {
    if (!closed.signal.aborted) closeSync(file);
    closed.abort();

    if (problem) emit({ type: "error", endsRun: true, detail: `the assertions of ${node} cannot be read: ${problem}` });
    else rmSync(dirname(path), { recursive: true, force: true });
  }

  try {
    watch(path, { signal: closed.signal, persistent: false }, () => read()).on("error", () => undefined);
  } catch {
    // The machine has reached its limit of watched files. The file is still read at each exit, and after the run.
  }
  return { path, read, close };
}

/** Shortens a text that a node wrote, and replaces its control characters. */
export const excerptOf = (text: string): string => text.slice(0, maxQuotedLength).replaceAll(/\p{Cc}/gu, " ");

/** Go's SDK has an assertion with this id about how the program was compiled. Its failure is no bug of the system. */
const idAboutCgo = "Go application under test compiled with CGO enabled";
/** Python writes NaN and Infinity as values, which JSON does not allow. */
const nonFiniteNumber = /-?(?:NaN|Infinity)(?=[,}\]])/g;

const assertSchema = v.looseObject({
  id: v.string(),
  message: v.string(),
  assert_type: v.picklist(["always", "sometimes", "reachability"]),
  /** False if the line only declares the assertion, and true if the program has evaluated it. */
  hit: v.boolean(),
  /**
   * Whether the program must reach the assertion at least once. For the type `reachability`, true stands for the SDK's
   * `reachable`, and false for its `unreachable`, which fails when it is reached.
   */
  must_hit: v.boolean(),
  condition: v.boolean(),
  location: v.nullish(v.record(v.string(), v.unknown())),
});
const lineSchema = v.pipe(v.string(), v.parseJson(), v.object({ antithesis_assert: v.optional(assertSchema) }));

type Assertion = Omit<Extract<ClusterEvent, { type: "assertion" }>, "type" | "node">;

/**
 * Parses a line into the state of its assertion (see `AssertionState` in ../cluster.ts). Returns null if the line is
 * incomplete or malformed. The greeting of an SDK gives a declaration with an empty id, which shows that an SDK is in
 * use.
 */
function parseAssertion(text: string): Assertion | null {
  const { success, output } = v.safeParse(lineSchema, text.replaceAll(nonFiniteNumber, "null"));
  if (!success) return null;
  const fields = output.antithesis_assert;
  if (!fields || fields.id === idAboutCgo) return { state: "declared", id: "" };

  const { assert_type: type, hit, must_hit: mustHit, condition, message, location, details } = fields;
  const id = excerptOf(fields.id);

  // An assertion of reachability has no condition. Reaching it is right for `reachable`, and wrong for `unreachable`.
  const holds = type === "reachability" ? mustHit : condition;
  if (hit && holds) return { state: "reached", id };
  // A mere declaration is no failure. Neither is a false `sometimes`, which may still become true later.
  if (!hit || type === "sometimes") return { state: mustHit ? "unmet" : "declared", id };

  const source = [location?.["file"], location?.["begin_line"]].join(":");
  return { state: "failed", id, line: excerptOf(`"${message}" at ${source}, with ${JSON.stringify(details ?? {})}`) };
}
