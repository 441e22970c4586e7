// Turns events and status samples into the records that a report draws on its time axis: one record for each fault and
// each phase, the marks (small events such as the exit of a node), and the role of each node over time.
import {
  declaredEvents,
  trialsOf,
  filter,
  type FaultEvent,
  type HistoryEvent,
  type NodeEvent,
  type DeclaredEvent,
  type RunnerEvent,
  type TimeNs,
} from "../history/index.js";
import type { ReportStatusSample } from "./nodes.js";
import { byName } from "./order.js";
import type { FaultRecord, GroupRecord, LeaderRecord, MarkRecord, PhaseRecord } from "./payload.js";

/** A report holds at most this many marks. If there are more, one last mark says that the rest are in the history. */
const maxMarks = 2000;
/** A report holds at most this many changes of role for one node in one group. */
const maxRoleRecords = 20_000;

/** The time of the latest event. */
export function endOf(events: Iterable<HistoryEvent>): TimeNs {
  let end = 0;
  for (const event of events) if (event.type !== "header") end = Math.max(end, event.time);
  return end;
}

/** Sums up the events of one fault. The stage `void` means that the fault was skipped. */
function stateOf(events: readonly FaultEvent[]): FaultRecord["state"] {
  const stages = new Set(events.map((event) => event.stage));
  if (stages.has("void")) return "skipped";
  if (!stages.has("confirmed-on")) return "unconfirmed";
  if (stages.has("unconfirmed")) return "end unconfirmed";
  return stages.has("confirmed-off") ? "confirmed" : "still on";
}

/** One record for each fault, in the order in which the faults were requested. */
export function gatherFaults(events: Iterable<HistoryEvent>): readonly FaultRecord[] {
  const faultEvents = filter(events, (event) => event.type === "fault") as Iterable<FaultEvent>;
  const records = [...Map.groupBy(faultEvents, ({ fault }) => fault)].map(([fault, stageEvents]): FaultRecord => {
    const timeOfStage = (stage: FaultEvent["stage"]): TimeNs | null =>
      stageEvents.find((event) => event.stage === stage)?.time ?? null;
    const { kind = "", spec = { kind } } = stageEvents.at(-1) ?? {};
    // `words` holds the title of a fault and the clauses for its start and its end. Only Minos' own histories have that
    // field. For the history of another tool, the fault's kind is used instead.
    const words = stageEvents.findLast((event) => event.words !== undefined)?.words;
    const { title = kind, begins = kind, ends = `The ${kind} ends` } = words ?? {};

    return {
      fault,
      kind,
      title,
      begins,
      ends,
      spec,
      targets: [...new Set(stageEvents.flatMap((event) => event.targets))],
      requestedNs: timeOfStage("requested") ?? stageEvents[0]?.time ?? 0,
      confirmedOnNs: timeOfStage("confirmed-on"),
      healRequestedNs: timeOfStage("heal-requested"),
      confirmedOffNs: timeOfStage("confirmed-off"),
      state: stateOf(stageEvents),
      evidence: stageEvents.map((event) => ({ stage: event.stage, timeNs: event.time, evidence: event.evidence })),
    };
  });
  return records.sort((a, b) => a.requestedNs - b.requestedNs || a.fault - b.fault);
}

/** The phases of the run. Each trial takes the place of the phase `load` for its time. */
export function gatherPhases(events: readonly HistoryEvent[], endNs: TimeNs): readonly PhaseRecord[] {
  const phases = events.filter((event) => event.type === "phase");
  const trials = trialsOf(events).map(({ trial, family, beginNs }) => ({
    phase: `trial ${trial}: ${family}`,
    time: beginNs,
  }));
  const starts = [...phases, ...trials].toSorted((one, other) => one.time - other.time);
  return starts
    .map(({ phase, time }, index) => ({ phase, fromNs: time, toNs: starts[index + 1]?.time ?? endNs }))
    .filter(({ phase }) => phase !== "end");
}

/**
 * One mark for each event of a node or of the runner (the part of Minos that performs a run). Frequent events get no
 * mark: a broken connection, a resumed session, a report from an assertion inside the system under test that shows no
 * problem, and what an extension declares so.
 */
export function gatherMarks(events: readonly HistoryEvent[]): readonly MarkRecord[] {
  const marks: MarkRecord[] = [];
  for (const event of events) {
    if (event.type !== "node" && event.type !== "runner") continue;
    if (event.what === "assertion" && event.expected) continue;
    if (event.what === "broken-connection" || event.what === "resumed-session") continue;
    if (event.type === "runner" && markOfExtension(event) === "none") continue;
    // Trials are drawn among the phases.
    if (event.what === "trial-begin" || event.what === "trial-end") continue;

    if (marks.length === maxMarks) {
      const detail = `more than ${maxMarks} marks: the rest are in history.jsonl`;
      marks.push({ timeNs: event.time, node: null, what: "note", expected: true, detail });
      break;
    }
    marks.push(markOf(event));
  }
  return marks;
}

/** The events of the runner that tell of a problem. Its other events only record facts that the verdict needs. */
const runnerProblems: ReadonlySet<string> = new Set<RunnerEvent["what"]>([
  "lag",
  "runner-load",
  "node-starved",
  "proxy-died",
  "interrupted",
  "cluster-error",
  "dropped-arrivals",
  "not-settled",
  "unreadable-keys",
  "lagging-replica",
  "stalled",
]);

const markOfExtension = ({ what, detail }: RunnerEvent | DeclaredEvent) => declaredEvents().get(what)?.mark?.(detail);

function markOf(event: NodeEvent | RunnerEvent | DeclaredEvent): MarkRecord {
  const { type: _type, time: timeNs, ...mark } = event;
  if (event.type === "node") return { timeNs, ...mark } as MarkRecord;

  const isProblem = runnerProblems.has(event.what) || markOfExtension(event) === "problem";
  const logEntry = declaredEvents().get(event.what)?.logEntry?.(event.detail);
  return { timeNs, node: null, expected: !isProblem, ...mark, ...(logEntry && { logEntry }) };
}

/** The role of each node over time, in each group (the nodes that replicate the same keys). Only changes are kept. */
export function gatherGroups(samples: readonly ReportStatusSample[]): readonly GroupRecord[] {
  const groups = new Map<number, Map<string, LeaderRecord[]>>();
  const groupsOfNode = new Map<string, Set<number>>();
  const addIfChanged = (group: number, node: string, record: LeaderRecord): void => {
    const recordsByNode = groups.getOrInsertComputed(group, () => new Map<string, LeaderRecord[]>());
    const records = recordsByNode.getOrInsert(node, []);
    const last = records.at(-1);
    const isUnchanged = last?.role === record.role && last.leader === record.leader && last.ballot === record.ballot;
    if (!isUnchanged && records.length < maxRoleRecords) records.push(record);
  };

  for (const { time_ns: timeNs, node, status } of samples.toSorted((a, b) => a.time_ns - b.time_ns)) {
    // A node that did not answer the poll is "silent" in every group to which it has belonged.
    if (status === null) {
      for (const group of groupsOfNode.get(node) ?? [])
        addIfChanged(group, node, { timeNs, role: "silent", leader: null, ballot: "" });
      continue;
    }

    for (const { group, leader = null, ballot = "", members } of status.groups) {
      // A status may list groups of which the node is no member. Such a group is skipped only if the node has never
      // belonged to it. A node that has left a group still gets records, because the page would otherwise show its last
      // role for ever.
      if (!members.includes(node) && groupsOfNode.get(node)?.has(group) !== true) continue;
      groupsOfNode.getOrInsertComputed(node, () => new Set<number>()).add(group);
      addIfChanged(group, node, { timeNs, role: leader === node ? "leader" : "follower", leader, ballot });
    }
  }

  return [...groups]
    .toSorted(([a], [b]) => a - b)
    .map(([group, recordsByNode]) => ({
      group,
      nodes: [...recordsByNode].toSorted(([a], [b]) => byName(a, b)).map(([node, records]) => ({ node, records })),
    }));
}
