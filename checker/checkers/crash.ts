// Reports the ends of nodes that were not expected. cluster/crashes.ts has judged each, and the history keeps its result.
import {
  runnerEvents,
  type HistoryEvent,
  type NodeDetails,
  type NodeEvent,
  type OutsideCause,
} from "../../history/index.js";
import { seconds } from "../explain/moments.js";
import { causeOf, unknownReason, type Cause } from "../common/causes.js";
import { startOfPhase } from "../common/events.js";
import {
  resultOf,
  systemViolation,
  withWarnings,
  type CheckerResult,
  type UnknownReason,
  type Violation,
} from "../common/verdict.js";

/** The two ways in which a node ends. One crash may be recorded as both. */
type NodeEnd = NodeEvent<"exited" | "panic">;

function isUnexpectedEnd(event: NodeEvent): event is NodeEnd {
  return !event.expected && (event.what === "exited" || event.what === "panic");
}

/** Whether the event is an end for which only the node is to blame. */
export const isCrash = (event: NodeEvent): boolean => isUnexpectedEnd(event) && event.detail.unknown === undefined;

/** How and when the node ended, as the predicate of a sentence, and the line of its log that shows why. */
function describeEnd(event: NodeEnd): { readonly end: string; readonly line: string } {
  const time = seconds(event.time);
  if (event.what === "panic") return { end: `panicked at ${time}`, line: quoted(event.detail.line) };
  return { end: `exited at ${time}${howOf(event.detail)}`, line: lastLineOf(event.detail) };
}

export function checkCrashes(events: readonly HistoryEvent[]): CheckerResult {
  const violations: Violation[] = [];
  const unknown = new Map<string, UnknownReason>();

  for (const event of events) {
    if (event.type !== "node" || !isUnexpectedEnd(event)) continue;
    const { node, what, time, detail } = event;
    const { end, line } = describeEnd(event);

    if (detail.unknown === undefined) {
      const message =
        what === "exited"
          ? `Node ${node} ${end}, which was not requested.${line && ` Its log says: ${line}`}`
          : `Node ${node} ${end}${line && `: ${line}`}.`;
      violations.push({ ...systemViolation("crash", "crash", what, time, message), ...(line && { logLine: line }) });
      continue;
    }

    const { cause, why } = withKnownCause(detail.unknown);
    const message = `${node} ${end}, which need not be a crash, because ${why}${line && ` (its log says: ${line})`}`;
    if (!unknown.has(`${node} ${cause}`)) unknown.set(`${node} ${cause}`, unknownReason(cause, message));
  }

  const result = resultOf("crash", violations, undefined, [...unknown.values()]);
  return withWarnings(result, violations.length > 0 ? [] : hiddenEnds(events));
}

/** Warns of servers that a supervisor has replaced. Start scripts do that too, so the boot does not count. */
function hiddenEnds(events: readonly HistoryEvent[]): readonly string[] {
  const loadNs = startOfPhase(events, "load") ?? 0;
  const ends = runnerEvents(events, "server-replaced").filter(({ time }) => time >= loadNs);
  return ends.slice(0, 1).map(({ time, detail }) => {
    const { node } = detail;
    const program = quoted(detail.program);
    const more = ends.length > 1 ? ` Servers were replaced ${ends.length} times in all.` : "";
    return `A server in ${node} (${program}) ended by itself, and was replaced at ${seconds(time)}.${more} A supervisor hides the exit code, so this may be a crash: read the node's log, or start the server without its supervisor.`;
  });
}

/** What may have kept a correct node from serving although no fault asked for it, such as a full disk. */
export function outsideCauseIn(events: readonly HistoryEvent[]): KnownOutsideCause | undefined {
  const [first] = runnerEvents(events, "outside-cause");
  return first && withKnownCause(first.detail);
}

type KnownOutsideCause = OutsideCause & { readonly cause: Cause };

/** A file may name any cause. One that Minos does not know counts as a failure of the infrastructure. */
function withKnownCause(stored: OutsideCause): KnownOutsideCause {
  const why = quoted(stored.why);
  return { cause: causeOf({ code: "infrastructure", cause: stored.cause as Cause, message: why }), why };
}

function howOf({ signal, code }: NodeDetails["exited"]): string {
  if (signal !== null) return ` by ${signal}`;
  return code === null ? "" : ` with code ${code}`;
}

/** The line with which a node ended: its panic, the error above a final stack trace, or else its last line. */
function lastLineOf(detail: NodeDetails["exited"]): string {
  const lines = detail.log_tail.filter((line) => line.trim() !== "");
  const isInTrace = (line: string): boolean => /^\s|^[}\]]$|^Node\.js v|^note: run with|^exit status \d+$/.test(line);
  const trace = isInTrace(lines.at(-1) ?? "") ? lines.filter((line) => !isInTrace(line)) : [];
  const error = trace.findLast((line) => /error|exception|panic/i.test(line)) ?? trace.at(-1);
  return quoted(detail.panic ?? error ?? lines.at(-1));
}

const quoted = (line = ""): string => line.trim().slice(0, 200);
