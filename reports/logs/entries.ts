// Builds the one log of a run: the lines of all nodes, and between them what Minos did and saw. A reader can then tell
// which event has caused which line. The page, the Markdown and `minos logs` all show this log.
import type { TransitionKind } from "../../history/index.js";
import type { MarkRecord } from "../payload.js";
import { nameOf } from "../verdict-labels.js";
import { labelOf } from "../viewer/src/describe-operation.js";
import { targetText, type FaultSpan } from "../viewer/src/faults.js";
import { duration } from "../viewer/src/format.js";
import { badgeOf, coreOf, describeClient, operationOf, type Run } from "../viewer/src/run.js";
import { logLevels, type LogLevel } from "./line.js";

/** The lines of all nodes in order of time (`table.ts`). The lists from `stepsMs` to `texts` have one item for each. */
export interface LogTable {
  readonly nodes: readonly string[];
  /** The names in `nodes` that belong to other services, such as a sidecar or an operator. */
  readonly services: readonly string[];
  /** The milliseconds since the line before. The first line counts from the start of the load, and may lie before it. */
  readonly stepsMs: readonly number[];
  /** Indices into `nodes`, and into `logLevels`. */
  readonly node: readonly number[];
  readonly level: readonly number[];
  /** A number that is equal for the lines of one kind. */
  readonly kind: readonly number[];
  readonly texts: readonly string[];
  /** The kinds of which the table lacks some lines. */
  readonly incompleteKinds: readonly number[];
  /** False if some lines have no times, or a part of a log was not read. Nobody can tell then how rare a kind is. */
  readonly coversRun: boolean;
  /** Sentences that say what is missing. */
  readonly notes: readonly string[];
}

export interface LogEntry {
  readonly timeNs: number;
  /** A node has logged a `line`. Minos has caused or seen an `event`. A `violation` is one, or one of its operations. */
  readonly type: "line" | "event" | "violation";
  /** The node that has logged the line, or that the event is about. Null if there is none. */
  readonly node: string | null;
  readonly level: LogLevel;
  /** Equal for entries that say the same apart from their numbers. Null for faults, operations and violations. */
  readonly kind: number | string | null;
  readonly text: string;
}

/** All lines and events of a run, in order of time. */
export function logEntriesOf(run: Run, table: LogTable): readonly LogEntry[] {
  const events = [
    ...run.faults.flatMap(faultEntries),
    ...run.payload.marks.flatMap(markEntry),
    ...violationEntries(run),
  ];
  return [...events, ...lineEntries(table)].sort((first, second) => first.timeNs - second.timeNs);
}

function lineEntries({ nodes, stepsMs, node, level, kind, texts }: LogTable): readonly LogEntry[] {
  let timeMs = 0;
  return texts.map((text, index) => {
    timeMs += stepsMs[index] ?? 0;
    return {
      timeNs: timeMs * 1e6,
      type: "line",
      node: nodes[node[index] ?? 0] ?? null,
      level: logLevels[level[index] ?? 0] ?? "info",
      kind: kind[index] ?? 0,
      text,
    };
  });
}

const eventAt = (timeNs: number, text: string, more: Partial<LogEntry> = {}): LogEntry => ({
  timeNs,
  type: "event",
  node: null,
  level: "info",
  kind: null,
  text,
  ...more,
});

function faultEntries({ record, fromNs, toNs }: FaultSpan): readonly LogEntry[] {
  if (record.state === "skipped") return [];

  const name = record.targets.length === 0 ? record.title : `${record.title} (${targetText(record.targets)})`;
  const doubt = record.confirmedOnNs === null ? " Minos has not seen it take effect." : "";
  const begin = eventAt(fromNs, `A fault begins: ${name}.${doubt}`);
  if ((record.healRequestedNs ?? record.confirmedOffNs) === null) return [begin];
  return [begin, eventAt(toNs, `A fault ends after ${duration(toNs - fromNs)}: ${name}.`)];
}

/** What a node has done in each transition. An election is told by the change of the leader, and a start by its process. */
const transitionPhrases: Readonly<Partial<Record<TransitionKind, string>>> = {
  "catch-up": "began to catch up",
  "snapshot-transfer": "began to get a snapshot",
};

/** The entry for an event of a node or of the runner. Most of the runner's events are bookkeeping, and get none. */
function markEntry(mark: MarkRecord): LogEntry | [] {
  const { timeNs, node, what: kind } = mark;
  const ofNode = (phrase: string, level: LogLevel = mark.expected ? "info" : "error"): LogEntry =>
    eventAt(timeNs, `${node} ${phrase}.`, { node, kind: `${kind} ${level}`, level });

  const { logEntry } = mark;
  if (logEntry !== undefined)
    return eventAt(timeNs, logEntry.text, { node: logEntry.node, kind: `${kind} ${logEntry.variant}` });

  switch (mark.what) {
    case "started":
      return ofNode("was started");
    case "exited":
      if (mark.detail.by_controller === true) return ofNode("was stopped by a controller, and not by Minos", "warning");
      return ofNode(mark.expected ? "has exited" : "has exited, although Minos had not stopped it");
    case "panic":
      return ofNode(`has panicked: ${mark.detail.line}`);
    case "refused":
      return ofNode(`has refused to start: ${mark.detail.reason}`);
    case "assertion":
      return ofNode(`has failed the assertion "${mark.detail.id}"`);
    case "leader-change": {
      const { from, to, group } = mark.detail;
      return ofNode(`is now known to lead group ${group} ${from === to ? "in a new term" : `in place of ${from}`}`);
    }
    case "protocol-error":
      return eventAt(timeNs, mark.detail.message, { node, kind, level: "error" });

    case "transition": {
      const { kind: transition, node: subject, began_ns: beganNs } = mark.detail;
      const phrase = transitionPhrases[transition];
      return phrase === undefined ? [] : eventAt(beganNs, `${subject} ${phrase}.`, { node: subject, kind: transition });
    }
    case "lagging-replica":
      return eventAt(timeNs, `${mark.detail.node} has not caught up.`, { node: mark.detail.node, kind });
    default:
      return [];
  }
}

/** Each violation that has a time, and the calls and answers of the operations that prove the first one. */
function violationEntries(run: Run): readonly LogEntry[] {
  const { violations } = run.payload.verdict;
  const style = { type: "violation", level: "error" } as const;

  const rows = violations.slice(0, 1).flatMap(coreOf);
  const operations = rows.flatMap((row, index) => {
    const operation = operationOf(run, row);
    const subject = `Operation ${badgeOf(run, index + 1)} of the violation, by ${describeClient(operation)},`;
    const call = eventAt(operation.callNs, `${subject} is called.`, style);
    if (operation.endNs === null) return [call];
    return [call, eventAt(operation.endNs, `${subject} ends: ${labelOf(run, row)}`, style)];
  });

  const moments = violations.flatMap((violation, index) =>
    violation.timeNs === null ? [] : eventAt(violation.timeNs, `Violation ${index + 1}: ${nameOf(violation)}.`, style),
  );
  return [...operations, ...moments];
}

/** An entry, and the later ones that are folded into it. */
export interface FoldedEntry extends LogEntry {
  readonly repeats: readonly LogEntry[];
}

/**
 * Folds each line into the first one of its node and its kind. Every event begins anew, so that a fold never hides on
 * which side of a fault a line was written.
 */
export function folded(entries: readonly LogEntry[]): readonly FoldedEntry[] {
  const rows: FoldedEntry[] = [];
  const repeatsByKind = new Map<string, LogEntry[]>();

  for (const entry of entries) {
    if (entry.type !== "line") repeatsByKind.clear();
    const id = `${entry.kind} ${entry.node}`;

    const repeats = repeatsByKind.get(id);
    if (repeats !== undefined) {
      repeats.push(entry);
      continue;
    }

    const ownRepeats: LogEntry[] = [];
    if (entry.type === "line") repeatsByKind.set(id, ownRepeats);
    rows.push({ ...entry, repeats: ownRepeats });
  }
  return rows;
}
