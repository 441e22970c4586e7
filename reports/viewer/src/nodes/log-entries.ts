// Builds one log for the section "Nodes". The log lines of all nodes are merged in order of time with what Minos saw
// meanwhile, such as faults, exits and violations, so that a reader can tell which event caused which line.
import { nearest } from "../../../order.js";
import type { FaultRecord, MarkRecord } from "../../../payload.js";
import { targetText } from "../faults.js";
import type { Run } from "../run.js";

export interface LogEntry {
  readonly timeNs: number;
  /** The name of a node, or "Minos". */
  readonly who: string;
  readonly text: string;
  /**
   * `line` is a line that a node logged, and `ours` is an event that Minos saw. `cause` marks the entry for the moment
   * at which the first violation became certain.
   */
  readonly cssClass: "line" | "ours" | "cause";
}

/** Minos' events are included up to this long after the last line. */
const trailingNs = 2e9;
/** The log has at most this many entries: those nearest to the violation, or else to the end of the run. */
const maxEntries = 300;

/** The words for each stage of a fault. To heal a fault is to end it. */
const stageTexts: Readonly<Record<string, string>> = {
  requested: "asked for",
  "confirmed-on": "confirmed: it acts",
  "heal-requested": "is to end",
  "confirmed-off": "confirmed: it is over",
  void: "skipped",
};

/** The log lines of all nodes, and Minos' events of the same time. The result is empty if no line has a time. */
export function logEntries(run: Run): readonly LogEntry[] {
  const { faults, marks, verdict, logs } = run.payload;
  const lines = logs.flatMap(({ node, lines: texts, timesNs }) =>
    texts.flatMap((text, index): readonly LogEntry[] => {
      const timeNs = timesNs?.[index];
      return timeNs === undefined ? [] : [{ timeNs, who: node, text: lineText(text), cssClass: "line" }];
    }),
  );
  if (lines.length === 0) return [];

  const firstViolation = verdict.violations.find(({ timeNs }) => timeNs !== null);
  const violationNs = firstViolation?.timeNs ?? null;
  const times = [...lines.map(({ timeNs }) => timeNs), ...(violationNs === null ? [] : [violationNs])];
  const fromNs = Math.min(...times);
  const toNs = Math.max(...times) + trailingNs;

  const minosEntries = [
    ...faults.flatMap(faultEntries),
    ...marks.filter(({ what }) => !loadMarkKinds.includes(what)).map(markEntry),
    ...verdict.violations.flatMap((violation): readonly LogEntry[] => {
      const { timeNs, class: name } = violation;
      if (timeNs === null) return [];
      return [{ timeNs, who: "Minos", text: name, cssClass: violation === firstViolation ? "cause" : "ours" }];
    }),
  ].filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);

  const focusNs = violationNs ?? run.endNs;
  const kept = nearest([...lines, ...minosEntries], maxEntries, ({ timeNs }) => Math.abs(timeNs - focusNs));
  return kept.toSorted((a, b) => a.timeNs - b.timeNs);
}

function faultEntries(fault: FaultRecord): readonly LogEntry[] {
  const name = `${fault.title} ${targetText(fault.targets)}`;
  return fault.evidence.map(({ stage, timeNs }) => ({
    timeNs,
    who: "Minos",
    text: `${name}: ${stageTexts[stage] ?? stage}`,
    cssClass: "ours",
  }));
}

/** The marks (small events on the timeline) that measure the machine's load. They are too frequent for a log. */
const loadMarkKinds: readonly MarkRecord["what"][] = ["lag", "runner-load", "node-starved"];

function markEntry(mark: MarkRecord): LogEntry {
  return { timeNs: mark.timeNs, who: "Minos", text: describeMark(mark), cssClass: "ours" };
}

function describeMark(mark: MarkRecord): string {
  if (mark.what === "protocol-error") return mark.detail.message;
  if (mark.what === "live-violation") return "the live checker found a violation";

  if (mark.what === "leader-change") {
    const { group, from, to, to_ballot: ballot } = mark.detail;
    const ofBallot = ballot === undefined ? "" : `, ballot ${ballot}`;
    return `${to} leads group ${group} after ${from}${ofBallot}`;
  }

  const happened = mark.what.replaceAll("-", " ");
  return mark.node === null ? happened : `${mark.node} ${happened}`;
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? { ...value } : {};
}

const valueText = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));

/** The time fields of a JSON log line are left out, because the time is already shown beside the line. */
const timeFields = new Set(["time", "ts", "timestamp", "@timestamp"]);
/** The fields that may hold the message of a JSON log line. The first that holds a string is taken. */
const messageFields = ["event", "msg", "message"] as const;

/** Formats a JSON log line as `listening node=n1 pid=8`. Other lines stay unchanged. */
export function lineText(line: string): string {
  if (!line.startsWith("{")) return line;
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = fieldsOf(JSON.parse(line));
  } catch {
    return line;
  }

  const name = messageFields.find((field) => typeof fields[field] === "string");
  if (name === undefined) return line;
  const others = Object.entries(fields).filter(([field]) => field !== name && !timeFields.has(field));
  return [valueText(fields[name]), ...others.map(([field, value]) => `${field}=${valueText(value)}`)].join(" ");
}
