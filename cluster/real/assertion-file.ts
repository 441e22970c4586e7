// Follows the file to which Antithesis' SDKs write a node's assertions as JSON lines (protocol 1.1.0).
import { chmodSync, closeSync, fstatSync, mkdirSync, openSync, readSync, rmSync, watch } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import type { ClusterEvent } from "../cluster.js";
import type { NodeName } from "../names.js";

/** Names the file for an SDK. Only nodes get it: Python's SDK then prints a line, which would break a client. */
export const assertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT";
/** Where a container mounts the file. No image has data below /dev, and no write there is a crash point. */
export const assertionsInside = "/dev/minos-assertions.jsonl";
export const assertionsFileIn = (nodeDirectory: string): string => join(nodeDirectory, "assertions", "sdk.jsonl");
const max = { comparedBytes: 2 ** 14, fileBytes: 2 ** 27, reports: 10_000 } as const;

/** Creates the file, in a private folder because a container may have any user. */
export function followAssertions(node: NodeName, path: string, emit: (event: ClusterEvent) => void) {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  // It stays open, so a node cannot put a link or a pipe in its place.
  const file = openSync(path, "w+");
  const reported = new Set<string | number>();
  const over = new AbortController();
  chmodSync(path, 0o666);
  let offset = 0;
  let before = Buffer.alloc(0);

  /** Reports what is new. `hasEnded`: nothing will follow, so a line without its end counts too. */
  function read(hasEnded = false): void {
    if (over.signal.aborted) return;
    const { size } = fstatSync(file);
    if (size > max.fileBytes) return close("their file is too large");
    const buffer = Buffer.allocUnsafe(Math.max(0, size - offset));
    const bytes = buffer.subarray(0, readSync(file, buffer, { position: offset }));
    // Older SDKs empty the file at each start, so the last bytes are read again and compared.
    if (!bytes.subarray(0, before.length).equals(before)) {
      [offset, before] = [0, Buffer.alloc(0)];
      return read(hasEnded);
    }
    const end = hasEnded ? bytes.length : Math.max(before.length, bytes.lastIndexOf("\n") + 1);
    // A process that goes on writing after another has emptied the file leaves a gap of zeros.
    const lines = bytes.toString("utf8", before.length, end).split(/[\n\0]+/);
    before = Buffer.from(bytes.subarray(Math.max(0, end - max.comparedBytes), end));
    offset += end - before.length;
    for (const line of lines.filter((one) => /"antithesis_(?:assert|sdk)"/.test(one))) {
      const said = saidBy(line);
      if (said === null || reported.size === max.reports) return close(said ? "there are too many" : shown(line));
      // Each failure is new, because the one before may have been excused.
      const key = said.state === "failed" ? reported.size : `${said.state} ${said.id}`;
      if (reported.size < reported.add(key).size) emit({ type: "assertion", node, ...said });
    }
  }

  /** Removes the file. With `why`, it ends the run instead, because what Minos cannot read may be a failure. */
  function close(why?: string): void {
    if (!over.signal.aborted) closeSync(file);
    over.abort();
    if (why) emit({ type: "error", endsRun: true, detail: `the assertions of ${node} cannot be read: ${why}` });
    else rmSync(dirname(path), { recursive: true, force: true });
  }

  try {
    watch(path, { signal: over.signal, persistent: false }, () => read()).on("error", () => undefined);
  } catch {
    // The machine has no watch left. The file is still read at each exit, and at the end of the run.
  }
  return { path, read, close };
}

const shown = (text: string): string => text.slice(0, 500).replaceAll(/\p{Cc}/gu, " ");
/** Go's SDK fails this assertion by itself, which says nothing about the system. */
const idAboutCgo = "Go application under test compiled with CGO enabled";
const flags = { hit: v.boolean(), must_hit: v.boolean(), condition: v.boolean() };
const names = { id: v.string(), message: v.string(), assert_type: v.picklist(["always", "sometimes", "reachability"]) };
const assertSchema = v.looseObject({ ...names, ...flags, location: v.nullish(v.record(v.string(), v.unknown())) });
const lineSchema = v.pipe(v.string(), v.parseJson(), v.object({ antithesis_assert: v.optional(assertSchema) }));

/** Null if the line is torn or malformed. Python writes NaN and Infinity, which JSON lacks. */
function saidBy(text: string): Omit<Extract<ClusterEvent, { type: "assertion" }>, "type" | "node"> | null {
  const { success, output } = v.safeParse(lineSchema, text.replaceAll(/-?(?:NaN|Infinity)(?=[,}\]])/g, "null"));
  const one = success ? output.antithesis_assert : null;
  if (!one || one.id === idAboutCgo) return success ? { state: "declared", id: "" } : null;
  const { assert_type: type, hit, must_hit: mustHit, condition, message, location, details } = one;
  const id = shown(one.id);
  if (hit && (type === "reachability" ? mustHit : condition)) return { state: "reached", id };
  if (!hit || type === "sometimes") return { state: mustHit ? "unmet" : "declared", id };
  const place = [location?.["file"], location?.["begin_line"]].join(":");
  return { state: "failed", id, line: shown(`"${message}" at ${place}, with ${JSON.stringify(details ?? {})}`) };
}
