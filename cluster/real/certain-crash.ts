// Judges an end from the last lines of a log, where an error is ordinary: in a sidecar, and in any container during the
// boot. Such a program often gives up with an exception while another one is down, and relies on being started again.
import { describeProcessEnd, type ProcessStatus } from "../../history/index.js";
import { fatalSignalOf, type NodeEnd } from "../crashes.js";
import type { LastWords } from "../cluster.js";
import type { NodeName } from "../names.js";
import { PanicReader } from "./panic-reader.js";

function readerOf(lines: readonly string[]): PanicReader {
  const reader = new PanicReader(() => true);
  for (const line of lines) reader.take(line);
  return reader;
}

/** The last words of a process that has failed after these lines. Undefined if they are all empty. */
export const lastWordsOfLog = (lastLines: readonly string[]): LastWords | undefined =>
  readerOf(lastLines).judgeExit({ code: 1, signal: null }).lastWords;

/** The crash of a process that has ended by a fatal signal or over a mistake. Null for any other end. */
export function certainCrashOf(node: NodeName, process: ProcessStatus, lastLines: readonly string[]): NodeEnd | null {
  const { panic, lastWords } = readerOf(lastLines).judgeExit(process);

  if (panic?.cause === "mistake" && process.signal === null && lastWords !== undefined)
    return { type: "panic", node, process, line: panic.line, cause: panic.cause, lastWords };
  if (fatalSignalOf(process) === undefined) return null;

  const line = panic?.line ?? describeProcessEnd(process);
  return { type: "panic", node, process, line, lastWords: { line, lines: [line], ageMs: 0 } };
}
