// Crashes: an exit that the nemesis did not ask for, or a line in a node's log that means a panic.
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import { seconds } from "../explain/moments.js";
import { fieldOf, listOf } from "../common/values.js";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../common/verdict.js";

export function checkCrashes(events: readonly HistoryEvent[]): CheckerResult {
  const violations: Violation[] = [];
  for (const event of events) {
    if (event.type !== "node" || event.expected) continue;
    if (event.what !== "exited" && event.what !== "panic") continue;
    const sentence =
      event.what === "exited"
        ? `Node ${event.node} exited at ${seconds(event.time)}${howOf(event.detail)}, which was not requested.${lastLogLinesOf(event.detail)}`
        : `Node ${event.node} panicked at ${seconds(event.time)}${lineOf(event.detail)}.`;
    violations.push(systemViolation("crash", "crash", event.what, event.time, sentence));
  }
  return resultOf("crash", violations);
}

function howOf(detail: JsonValue): string {
  const signal = fieldOf(detail, "signal");
  if (typeof signal === "string") return ` by ${signal}`;
  const code = fieldOf(detail, "code");
  return typeof code === "number" ? ` with code ${code}` : "";
}

/** The last line of its log that speaks of an error, or else the last line. */
function lastLogLinesOf(detail: JsonValue): string {
  const lines = listOf(fieldOf(detail, "log_tail")).filter((line) => typeof line === "string");
  const line =
    lines.findLast((one) => /^\S.*(?:error|exception|panic)|^(?:error|panic)/i.test(one)) ??
    lines.findLast((one) => one.trim() !== "");
  return line === undefined ? "" : ` Its log says: ${line.trim().slice(0, 200)}`;
}

function lineOf(detail: JsonValue): string {
  const line = fieldOf(detail, "line") ?? detail;
  return typeof line === "string" ? `: ${line.slice(0, 200)}` : "";
}
