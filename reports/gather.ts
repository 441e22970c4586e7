// Turns events and samples into the records that the page draws: faults, phases, leaders and marks
// on the time axis. Pure.
import {
  filter,
  type FaultEvent,
  type HistoryEvent,
  type NodeEvent,
  type RunnerEvent,
  type TimeNs,
} from "../history/index.js";
import { getOrCreate, groupBy } from "../checker/index.js";
import type { ReportStatusSample } from "./nodes.js";
import { byName } from "./order.js";
import type { FaultRecord, GroupRecord, LeaderRecord, MarkRecord, PhaseRecord } from "./payload.js";

const marksLimit = 2000;
const recordsLimit = 20_000;

/** The time of the latest event. */
export function endOf(events: Iterable<HistoryEvent>): TimeNs {
  let end = 0;
  for (const event of events) if (event.type !== "header") end = Math.max(end, event.time);
  return end;
}

function stateOf(events: readonly FaultEvent[]): FaultRecord["state"] {
  const stages = new Set(events.map((event) => event.stage));
  if (stages.has("void")) return "skipped";
  if (stages.has("unconfirmed") || !stages.has("confirmed-on")) return "unconfirmed";
  return stages.has("confirmed-off") ? "confirmed" : "still on";
}

export function gatherFaults(events: Iterable<HistoryEvent>): readonly FaultRecord[] {
  const ofFaults = filter(events, (event) => event.type === "fault") as Iterable<FaultEvent>;
  const records = [...groupBy(ofFaults, ({ fault }) => fault)].map(([fault, own]): FaultRecord => {
    const time = (stage: FaultEvent["stage"]): TimeNs | null =>
      own.find((event) => event.stage === stage)?.time ?? null;
    const { kind = "", spec = null } = own.at(-1) ?? {};
    // Histories of other tools do not describe their faults.
    const words = own.findLast((event) => event.words !== undefined)?.words;
    const { title = kind, begins = kind, ends = `The ${kind} ends` } = words ?? {};
    return {
      fault,
      kind,
      title,
      begins,
      ends,
      spec,
      targets: [...new Set(own.flatMap((event) => event.targets))],
      requestedNs: time("requested") ?? own[0]?.time ?? 0,
      confirmedOnNs: time("confirmed-on"),
      healRequestedNs: time("heal-requested"),
      confirmedOffNs: time("confirmed-off"),
      state: stateOf(own),
      evidence: own.map((event) => ({ stage: event.stage, timeNs: event.time, evidence: event.evidence })),
    };
  });
  return records.sort((a, b) => a.requestedNs - b.requestedNs || a.fault - b.fault);
}

export function gatherPhases(events: readonly HistoryEvent[], endNs: TimeNs): readonly PhaseRecord[] {
  const starts = events.filter((event) => event.type === "phase");
  return starts.flatMap((start, index) =>
    start.phase === "end" ? [] : [{ phase: start.phase, fromNs: start.time, toNs: starts[index + 1]?.time ?? endNs }],
  );
}

export function gatherMarks(events: readonly HistoryEvent[]): readonly MarkRecord[] {
  const marks: MarkRecord[] = [];
  for (const event of events) {
    if (event.type !== "node" && event.type !== "runner") continue;
    if ((event.what === "assertion" && event.expected) || event.what === "broken-connection") continue;
    if (marks.length === marksLimit) {
      const detail = `more than ${marksLimit} marks: the rest are in history.jsonl`;
      marks.push({ timeNs: event.time, node: null, what: "note", expected: true, detail });
      break;
    }
    marks.push(markOf(event));
  }
  return marks;
}

/** The events of the runner that tell of a problem. The others only record facts for the judge. */
const runnerProblems: ReadonlySet<RunnerEvent["what"]> = new Set([
  "lag",
  "runner-load",
  "node-starved",
  "proxy-died",
  "interrupted",
  "cluster-error",
  "dropped-arrivals",
  "not-settled",
]);

function markOf(event: NodeEvent | RunnerEvent): MarkRecord {
  const { type: _type, time: timeNs, ...mark } = event;
  if (event.type === "node") return { timeNs, ...mark } as MarkRecord;
  return { timeNs, node: null, expected: !runnerProblems.has(event.what), ...mark } as MarkRecord;
}

/** The role of each node in each group over time. Only changes are kept. */
export function gatherGroups(samples: readonly ReportStatusSample[]): readonly GroupRecord[] {
  const groups = new Map<number, Map<string, LeaderRecord[]>>();
  const groupsOf = new Map<string, Set<number>>();
  const add = (group: number, node: string, record: LeaderRecord): void => {
    const lanes = getOrCreate(groups, group, () => new Map<string, LeaderRecord[]>());
    const records = getOrCreate(lanes, node, () => []);
    const last = records.at(-1);
    const same = last?.role === record.role && last.leader === record.leader && last.ballot === record.ballot;
    if (!same && records.length < recordsLimit) records.push(record);
  };
  for (const { time_ns: timeNs, node, status } of samples.toSorted((a, b) => a.time_ns - b.time_ns)) {
    if (status === null) {
      for (const group of groupsOf.get(node) ?? [])
        add(group, node, { timeNs, role: "silent", leader: null, ballot: "" });
      continue;
    }
    for (const { group, leader = null, ballot = "", members } of status.groups) {
      // A removed node keeps its lane, or that would show its last role for ever.
      if (!members.includes(node) && groupsOf.get(node)?.has(group) !== true) continue;
      getOrCreate(groupsOf, node, () => new Set<number>()).add(group);
      add(group, node, { timeNs, role: leader === node ? "leader" : "follower", leader, ballot });
    }
  }
  return [...groups]
    .toSorted(([a], [b]) => a - b)
    .map(([group, lanes]) => ({
      group,
      nodes: [...lanes].toSorted(([a], [b]) => byName(a, b)).map(([node, records]) => ({ node, records })),
    }));
}
