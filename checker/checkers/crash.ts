// Reports the ends of nodes that were not expected. cluster/crashes.ts has judged each, and the history keeps its result.
import type { HistoryEvent, JsonValue, NodeEvent } from "../../history/index.js";
import { seconds } from "../explain/moments.js";
import { causeOf, unknownReason, type Cause } from "../common/causes.js";
import { startOfPhase } from "../common/events.js";
import { fieldOf, listOf, numberIn, stringIn } from "../common/values.js";
import {
  resultOf,
  systemViolation,
  withWarnings,
  type CheckerResult,
  type UnknownReason,
  type Violation,
} from "../common/verdict.js";

const isUnexpectedEnd = ({ what, expected }: NodeEvent): boolean =>
  !expected && (what === "exited" || what === "panic");

/** Whether the event is an end for which only the node is to blame. */
export const isCrash = (event: NodeEvent): boolean =>
  isUnexpectedEnd(event) && fieldOf(event.detail, "unknown") === undefined;

export function checkCrashes(events: readonly HistoryEvent[]): CheckerResult {
  const violations: Violation[] = [];
  const unknown = new Map<string, UnknownReason>();
  for (const event of events) {
    if (event.type !== "node" || !isUnexpectedEnd(event)) continue;
    const { node, what, time, detail } = event;
    const [end, line] =
      what === "exited"
        ? [`exited at ${seconds(time)}${howOf(detail)}`, lastLineOf(detail)]
        : [`panicked at ${seconds(time)}`, quoted(fieldOf(detail, "line") ?? detail)];
    if (isCrash(event)) {
      const message =
        what === "exited"
          ? `Node ${node} ${end}, which was not requested.${line && ` Its log says: ${line}`}`
          : `Node ${node} ${end}${line && `: ${line}`}.`;
      violations.push({ ...systemViolation("crash", "crash", what, time, message), ...(line && { logLine: line }) });
      continue;
    }
    const { cause, why } = unknownIn(detail);
    const message = `${node} ${end}, which need not be a crash, because ${why}${line && ` (its log says: ${line})`}`;
    if (!unknown.has(`${node} ${cause}`)) unknown.set(`${node} ${cause}`, unknownReason(cause, message));
  }
  const result = resultOf("crash", violations, undefined, [...unknown.values()]);
  return withWarnings(result, violations.length > 0 ? [] : hiddenEnds(events));
}

/** Warns of servers that a supervisor has replaced. Start scripts do that too, so the boot does not count. */
function hiddenEnds(events: readonly HistoryEvent[]): readonly string[] {
  const loadNs = startOfPhase(events, "load") ?? 0;
  const ends = events.flatMap((one) =>
    one.type === "runner" && one.time >= loadNs && fieldOf(one.detail, "replaced") !== undefined ? one : [],
  );
  return ends.slice(0, 1).map(({ time, detail }) => {
    const [program, node] = ["replaced", "node"].map((name) => quoted(fieldOf(detail, name)));
    const more = ends.length > 1 ? ` Servers were replaced ${ends.length} times in all.` : "";
    return `A server in ${node} (${program}) ended by itself, and was replaced at ${seconds(time)}.${more} A supervisor hides the exit code, so this may be a crash: read the node's log, or start the server without its supervisor.`;
  });
}

/** What may have kept a correct node from serving although no fault asked for it, such as a full disk. */
export function outsideCauseIn(events: readonly HistoryEvent[]): ReturnType<typeof unknownIn> | undefined {
  const note = events.find((event) => event.type === "runner" && fieldOf(event.detail, "unknown") !== undefined);
  return note?.type === "runner" ? unknownIn(note.detail) : undefined;
}

function unknownIn(detail: JsonValue): { readonly cause: Cause; readonly why: string } {
  const [stored, why = ""] = ["cause", "why"].map((name) => quoted(fieldOf(fieldOf(detail, "unknown"), name)));
  // A file may name any cause.
  return { cause: causeOf({ code: "infrastructure", cause: stored as Cause, message: why }), why };
}

function howOf(detail: JsonValue): string {
  const signal = stringIn(detail, "signal");
  const code = numberIn(detail, "code");
  if (signal !== null) return ` by ${signal}`;
  return code === null ? "" : ` with code ${code}`;
}

/** The line with which a node ended: its panic, the error above a final stack trace, or else its last line. */
function lastLineOf(detail: JsonValue): string {
  const lines = listOf(fieldOf(detail, "log_tail")).flatMap((line) =>
    typeof line === "string" && line.trim() !== "" ? line : [],
  );
  const isInTrace = (line: string): boolean => /^\s|^[}\]]$|^Node\.js v|^note: run with|^exit status \d+$/.test(line);
  const trace = isInTrace(lines.at(-1) ?? "") ? lines.filter((line) => !isInTrace(line)) : [];
  const error = trace.findLast((line) => /error|exception|panic/i.test(line)) ?? trace.at(-1);
  return quoted(fieldOf(detail, "panic") ?? error ?? lines.at(-1));
}

const quoted = (line: JsonValue | undefined): string => (typeof line === "string" ? line.trim().slice(0, 200) : "");
