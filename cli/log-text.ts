// Formats a log entry: seconds on the runner's clock, node and text. `**` marks an event.
import type { LogEntry } from "../run/index.js";
import type { Terminal } from "./terminal.js";
import { visible } from "./visible.js";

/** `nodes` are all those whose lines are shown, so that their texts align. */
export function logText(entry: LogEntry, colors: Terminal["colors"], nodes: readonly string[] = []): string {
  const nodeColumns = Math.max(4, ...nodes.map((node) => node.length));
  const seconds = (entry.timeNs / 1e9).toFixed(3).padStart(9);
  if (entry.kind === "line") {
    const mark = entry.clock === "runner" ? "~" : " ";
    return `${seconds}${mark} ${colors.cyan(entry.node.padEnd(nodeColumns))} ${visible(entry.text)}`;
  }
  return colors.yellow(`${seconds}  ${"**".padEnd(nodeColumns)} ${visible(eventText(entry.event))}`);
}

function eventText(event: Extract<LogEntry, { kind: "event" }>["event"]): string {
  switch (event.type) {
    case "fault":
      return `fault ${event.fault}: ${event.kind} ${event.targets.join(", ")}: ${event.stage === "void" ? "skipped" : event.stage}`;
    case "node":
      return `${event.node} ${event.what}${event.expected ? "" : ", unasked"} ${JSON.stringify(event.detail)}`;
    case "runner":
      return `runner: ${event.what} ${JSON.stringify(event.detail)}`;
    case "ok":
    case "fail":
    case "info": {
      const error = event.error === undefined ? "" : `: ${event.error}`;
      return `client ${event.process}: ${event.function} ${JSON.stringify(event.key)} ${event.type}${error}`;
    }
  }
}
