// Prints a trace event as one aligned line: the time in ms, the node, and what happened.
import type { TracedChange, TraceEvent } from "../../../cluster/index.js";

const maxCommandsShown = 4;

function changeText(change: TracedChange): string {
  switch (change.type) {
    case "promised":
      return `promised ${change.ballot}`;
    case "accepted":
      return `accepted under ${change.ballot}`;
    case "truncate":
      return `drops all from entry ${change.length + 1} on`;
    case "decided":
      return `decided ${change.length}`;
    case "append": {
      const { index, count, commands } = change;
      const shown = commands.slice(0, maxCommandsShown).map(({ text }) => text);
      const rest = count > maxCommandsShown ? `; and ${count - maxCommandsShown} more` : "";
      const entries = count > 1 ? `entries ${index + 1} to ${index + count}` : `entry ${index + 1}`;
      return `${entries}: ${shown.join("; ")}${rest}`;
    }
    case "other":
      return change.text;
  }
}

/** The changes of one disk write in one line. Log entries count from 1. */
export const changesText = (changes: readonly TracedChange[]): string => changes.map(changeText).join(" · ");

/** What happened, without time and node. */
function eventText(event: TraceEvent): string {
  switch (event.what) {
    case "send": {
      const fate = event.fate === "sent" ? "" : `  [${event.fate}]`;
      return `→ ${event.to}  ${event.message.text}${fate}`;
    }
    case "receive":
      return `← ${event.from}  ${event.message.text}`;
    case "ask":
      return `client ${event.thread} asks  ${event.command.text}`;
    case "asked":
      return `← client ${event.thread}  ${event.command.text}`;
    case "answer":
      return `→ client ${event.thread}  ${event.command.text}`;
    case "answered":
      return `client ${event.thread} receives  ${event.command.text}`;
    case "write":
      return `write ${event.write}  ${changesText(event.changes)}`;
    case "durable":
      return `write ${event.write} is durable`;
    case "state": {
      const { role, phase, promised, length, decided, leader } = event.state;
      return `is ${role} ${phase}, promised ${promised}, log ${length}, decided ${decided}, leader ${leader ?? "none"}`;
    }
    case "crash": {
      const lost = event.batch === undefined ? "" : `; write ${event.write ?? "?"} under way: ${event.batch}`;
      return `*** crash: ${event.text}${lost}`;
    }
    case "violation":
      return `*** VIOLATION ${event.text} (${event.invariant})`;
    case "cut":
    case "heal":
    case "shape":
      return `*** ${event.what} → ${event.to ?? "?"} ${event.text}`.trimEnd();
    case "log":
      return `logs  ${event.text}`;
    case "disk":
      return `*** disk: ${event.text}`;
    default:
      return `*** ${event.text}`;
  }
}

/** One line for an event, such as `   865.356565  n2   ← n5  Accept 1.n5 …`. */
export function traceText(event: TraceEvent): string {
  const time = (event.time_ns / 1e6).toFixed(6).padStart(13);
  return `${time}  ${(event.node ?? "").padEnd(4)} ${eventText(event)}`;
}
