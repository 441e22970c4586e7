// Judges the end of a container in which an error is ordinary: that of a sidecar, or of any container during the boot.
// Such a program often gives up with an exception while another one is down, and relies on being started again.
import { describeProcessEnd, type ProcessStatus } from "../../history/index.js";
import { fatalSignalOf, type NodeEnd } from "../crashes.js";
import type { NodeName } from "../names.js";
import { PanicReader } from "./panic-reader.js";

/** The crash of a process that has ended by a fatal signal or over a mistake. Null for any other end. */
export function certainCrashOf(node: NodeName, process: ProcessStatus, lastLines: readonly string[]): NodeEnd | null {
  const reader = new PanicReader(() => true);
  for (const line of lastLines) reader.take(line);
  const { panic, lastWords } = reader.judgeExit(process);

  if (panic?.cause === "mistake" && process.signal === null && lastWords !== undefined)
    return { type: "panic", node, process, line: panic.line, cause: panic.cause, lastWords };
  if (fatalSignalOf(process) === undefined) return null;

  const line = panic?.line ?? describeProcessEnd(process);
  return { type: "panic", node, process, line, lastWords: { line, lines: [line], ageMs: 0 } };
}
