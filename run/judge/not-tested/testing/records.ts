// Small records of runs, written as a list of steps such as `[put, powerCut(), get]`.
//
// The first step happens at 100 ms, and each further one 100 ms later. An operation takes 1 ms. A fault is requested at
// the time of its step, confirmed 10 ms later, healed from 30 ms on, and over at 50 ms.
import { runnerEvent } from "../../../../checker/testing/small-run.js";
import { nodeName } from "../../../../cluster/index.js";
import {
  History,
  type FaultEvent,
  type FaultEvidence,
  type FlushCounts,
  type HistoryEvent,
  type JsonValue,
  type PowerCutRecord,
  type RunnerDetails,
} from "../../../../history/index.js";
import { nodeEvent } from "../../../../history/testing/node-events.js";
import { builtInWorkloads } from "../../../../workloads/index.js";
import { effectiveFaults } from "../../documented.js";
import { testedIn, type ListInput } from "../list.js";

/** Makes the events of a step. `index` is its place in the list, which also numbers its process or its fault. */
export type EventMaker = (timeNs: number, index: number) => readonly HistoryEvent[];

export const ms = 1e6;
export const idle: EventMaker = () => [];

interface OperationFields {
  readonly key?: JsonValue;
  /** Both the input and the output. */
  readonly value?: JsonValue;
  readonly outcome?: "ok" | "fail" | "info";
}

export function operation(name: string, { key = "k", value = null, outcome = "ok" }: OperationFields = {}): EventMaker {
  return (time, process) => [
    { type: "invoke", time, process, thread: 0, node: "n1", function: name, key, input: value },
    { type: outcome, time: time + ms, process, function: name, key, output: value },
  ];
}

export const put = operation("put", { value: 1 });
export const get = operation("get");

export interface FaultFields {
  /** Default: n1. */
  readonly targets?: readonly string[];
  /** The fields of the fault besides its kind. */
  readonly spec?: object;
  /** The evidence at its confirmed start, and at its confirmed end. */
  readonly on?: FaultEvidence;
  readonly off?: FaultEvidence;
  /** What happens between its request and its confirmation. */
  readonly beforeHit?: EventMaker;
  /** What happens between its confirmation and its heal. */
  readonly during?: EventMaker;
}

const kindsThatStopNodes = ["kill", "power-cut", "unsynced-names", "crash-point", "damage-file"];

export function fault(kind: string, fields: FaultFields = {}): EventMaker {
  const { targets = ["n1"], spec = {}, on = {}, off = {}, beforeHit = idle, during = idle } = fields;
  const stoppedNodes = kindsThatStopNodes.includes(kind) ? targets : [];

  return (timeNs, index) => {
    const common = { type: "fault", fault: index, kind, spec: { kind, ...spec }, targets } as const;
    const stageAt = (afterMs: number, stage: FaultEvent["stage"], evidence: FaultEvidence = {}): FaultEvent => ({
      ...common,
      time: timeNs + afterMs * ms,
      stage,
      evidence,
    });
    return [
      stageAt(0, "requested"),
      ...beforeHit(timeNs + ms, index),
      ...stoppedNodes.map((node) => nodeEvent("exited", node, timeNs + 5 * ms)),
      stageAt(10, "confirmed-on", on),
      ...during(timeNs + 20 * ms, index),
      stageAt(30, "heal-requested"),
      ...stoppedNodes.map((node) => nodeEvent("started", node, timeNs + 40 * ms)),
      stageAt(50, "confirmed-off", off),
    ];
  };
}

/** For each node, how many milliseconds before the confirmation of a cut it changed a file. Null means never. */
type WriteAges = Readonly<Record<string, number | null>>;

/** The age of a change just after the call of the step before the cut. An older one was not made under load. */
export const underLoadMs = 109;

interface PowerCutFields extends FaultFields {
  readonly kind?: "power-cut" | "unsynced-names";
  /** The nodes whose disks lose their power, which are the default targets. Default: n1, which wrote under load. */
  readonly written?: WriteAges;
  /** The last change of a file that each node read again. Default: `written`. */
  readonly readBack?: WriteAges;
  /** Replaces fields in the record of each disk. */
  readonly disk?: Partial<PowerCutRecord>;
  /** The counts of a node that differ from zero, or null if it was not traced. Default: it has flushed 100 writes. */
  readonly flushes?: Readonly<Record<string, Partial<FlushCounts> | null>>;
}

/** The record of a disk is made this long after the confirmation of its cut. */
export const recordedAfterMs = 50;

const noFlushes = { flushed: 0, flushed_late: 0, never_flushed: 0, untouched: 0, flushed_by_no_node: 0 };

export function powerCut(fields: PowerCutFields = {}): EventMaker {
  const { kind = "power-cut", written = { n1: underLoadMs }, readBack = written, disk, flushes = {} } = fields;
  const ageInRecord = (ageMs: number | null = null) => (ageMs === null ? null : ageMs + recordedAfterMs);
  const records = Object.keys(written).flatMap((node) => {
    const cut = {
      cut_ms_ago: recordedAfterMs,
      written_ms_ago: ageInRecord(written[node]),
      read_back_ms_ago: ageInRecord(readBack[node]),
      torn_read_back_ms_ago: null,
      had_new_names: false,
      ...disk,
    };
    const { [node]: counts = { flushed: 100 } } = flushes;
    const traced = counts === null ? [] : [recorded("flushes", { ...noFlushes, node, ...counts })];
    return [recorded("power-cuts", { node, cuts: [cut] }), ...traced];
  });

  return (timeNs, index) => [
    ...fault(kind, { targets: Object.keys(written), ...fields })(timeNs, index),
    ...records.flatMap((record) => record(timeNs + (10 + recordedAfterMs) * ms, index)),
  ];
}

/** An event of the runner. */
export function recorded<What extends keyof RunnerDetails>(what: What, detail: RunnerDetails[What]): EventMaker {
  return (timeNs) => [runnerEvent(timeNs, what, detail) as HistoryEvent];
}

/** How a run differs from the register workload on the one real node n1. */
export interface Setup extends Partial<Omit<ListInput, "system">> {
  readonly system?: Partial<ListInput["system"]>;
  readonly nodes?: readonly string[];
}

export function judgeRecord(steps: readonly EventMaker[], { system, nodes = ["n1"], ...overrides }: Setup = {}) {
  const history = History.of(steps.flatMap((step, index) => step((index + 1) * 100 * ms, index)));
  const { tested, notTested, unknown, warnings } = testedIn({
    history,
    system: { groupOfKey: () => 0, ...system },
    workload: builtInWorkloads.register,
    groups: [{ group: 0, members: nodes.map(nodeName) }],
    faults: effectiveFaults(history.others),
    samples: [],
    isVirtual: false,
    ...overrides,
  });

  return {
    witnesses: tested,
    /** The ids of the entries that have a witness. */
    tested: tested.map(({ id }) => id),
    notTested,
    /** The entry with this id, if it is still listed as not tested. */
    listed: (id: string) => notTested.find((entry) => entry.id === id),
    warnings,
    whyUnknown: unknown[0]?.message ?? null,
  };
}
