// The shapes (run-time type checks; see shape.ts) of the evidence of faults, and of the details of node and runner
// events. Such data is checked once, where it enters Minos, so that all code that reads it can trust its types.
import {
  bootStates,
  fileChangeKinds,
  noEffectCauses,
  processStates,
  type BrokenRequests,
  type FaultEvidence,
  type FileChange,
  type FileDamage,
  type LinkEvidence,
  type MachineEvidence,
  type NodeEvidence,
  type NoEffect,
  type PowerCutRecord,
  type ThreadHold,
} from "./evidence.js";
import { excuseScopes } from "./excuse.js";
import {
  assertionStates,
  type NodeDetails,
  type OutsideCause,
  type LastWords,
  type ProcessStatus,
} from "./node-event.js";
import { breakages, transitionKinds, transitionSigns, type RunnerDetails } from "./runner-event.js";
import {
  isBoolean,
  isInteger,
  isNumber,
  isPresent,
  isString,
  isTrue,
  listOf,
  object,
  oneOf,
  optional,
  orNull,
  recordOf,
  type ShapesOf,
} from "./shape.js";

/** The shape of the field `extra`, which holds any further measurements. */
const extra = optional(recordOf(isPresent));

const fileChangeShape = object<FileChange>({
  file: isString,
  what: oneOf(fileChangeKinds),
  offset: isInteger,
  bytes: isInteger,
});

/**
 * What a disk reports after a power cut. `marker` is the fate of a file that Minos wrote and did not sync, to prove
 * that the cut loses such data. `files` are the node's files that the cut has changed.
 */
export const cutResultShape = object({ marker: oneOf(["lost", "kept"]), files: listOf(fileChangeShape) });

const powerCutShape = object<PowerCutRecord>({
  cut_ms_ago: isNumber,
  written_ms_ago: orNull(isNumber),
  read_back_ms_ago: orNull(isNumber),
  torn_read_back_ms_ago: orNull(isNumber),
  had_new_names: isBoolean,
});

export const powerCutsShape = listOf(powerCutShape);

const nodeEvidenceShape = object<NodeEvidence>({
  state: optional(oneOf(processStates)),
  not_ready: optional(isString),
  crash_point: optional(orNull(isString)),
  writes_after_error: optional(isInteger),
  held_call: optional(isString),
  holds: optional(listOf(object<ThreadHold>({ function: isString, ms_ago: isNumber }))),
  why_no_holds: optional(isString),
  files: optional(listOf(fileChangeShape)),
  damage: optional(object<FileDamage>({ path: isString, change: isString, was_down: isBoolean })),
  refused_damage: optional(isBoolean),
  clock_is_tolerated: optional(isBoolean),
  has_new_pod: optional(isBoolean),
  extra,
});

const linkEvidenceShape = object<LinkEvidence>({
  offered_bytes: optional(isNumber),
  delivered_bytes: optional(isNumber),
  late_bytes: optional(isNumber),
  overtaking_bytes: optional(isNumber),
  refused: optional(isBoolean),
  unused: optional(isTrue),
  extra,
});

const brokenRequestsShape = object<BrokenRequests>({
  link: isString,
  how: isString,
  kind: optional(isString),
  count: isInteger,
});

export const faultEvidenceShape = object<FaultEvidence>({
  nodes: optional(recordOf(nodeEvidenceShape)),
  links: optional(recordOf(linkEvidenceShape)),
  broken_requests: optional(listOf(brokenRequestsShape)),
  machine: optional(object<MachineEvidence>({ name: isString, was_missed: isBoolean })),
  during_failover: optional(isBoolean),
  no_effect: optional(object<NoEffect>({ cause: oneOf(noEffectCauses), message: isString })),
  missing: optional(isString),
  call_error: optional(isString),
  extra,
});

const outsideCauseShape = object<OutsideCause>({ cause: isString, why: isString });
const processShape = object<ProcessStatus>({ program: isString, code: orNull(isInteger), signal: orNull(isString) });
const lastWordsShape = object<LastWords>({ line: isString, lines: listOf(isString), ms_ago: isInteger });

export const nodeDetailShapes: ShapesOf<NodeDetails> = {
  started: object<NodeDetails["started"]>({ pid: orNull(isInteger), incarnation: isString }),
  exited: object<NodeDetails["exited"]>({
    code: orNull(isInteger),
    signal: orNull(isString),
    log_tail: listOf(isString),
    by_controller: optional(isTrue),
    last_words: optional(lastWordsShape),
    unknown: optional(outsideCauseShape),
  }),
  panic: object<NodeDetails["panic"]>({
    line: isString,
    process: optional(processShape),
    last_words: optional(lastWordsShape),
    unknown: optional(outsideCauseShape),
  }),
  "leader-change": object<NodeDetails["leader-change"]>({
    group: isInteger,
    from: isString,
    to: isString,
    // Any value passes, because the ballots are only displayed, and a user's system module may report them as numbers.
    from_ballot: optional(isPresent),
    to_ballot: optional(isPresent),
  }),
  refused: object<NodeDetails["refused"]>({ reason: isString }),
  "protocol-error": object<NodeDetails["protocol-error"]>({
    mistake: isString,
    message: isString,
    thread: orNull(isInteger),
  }),
  assertion: object<NodeDetails["assertion"]>({
    id: isString,
    state: oneOf(assertionStates),
    line: optional(isString),
  }),
};

export const runnerDetailShapes: ShapesOf<RunnerDetails> = {
  note: isString,
  interrupted: isString,
  "proxy-died": isString,
  "cluster-error": isString,
  "outside-cause": outsideCauseShape,
  lag: object<RunnerDetails["lag"]>({ lag_ms: isNumber, worst: optional(isTrue) }),
  "runner-load": object<RunnerDetails["runner-load"]>({
    lag_p99_ms: isNumber,
    busy_share: optional(isNumber),
    throttled_ms: optional(isNumber),
    throttled_periods: optional(isNumber),
  }),
  "node-starved": object<RunnerDetails["node-starved"]>({ node: isString, waited_ms: isNumber, ran_ms: isNumber }),
  "dropped-arrivals": object<RunnerDetails["dropped-arrivals"]>({ count: isInteger }),
  "trial-begin": object<RunnerDetails["trial-begin"]>({ trial: isInteger, family: isString }),
  "trial-end": object<RunnerDetails["trial-end"]>({ trial: isInteger, family: isString }),
  "shed-load": object<RunnerDetails["shed-load"]>({ trial: isInteger, family: isString }),
  "no-write": object<RunnerDetails["no-write"]>({ waited_ms: isNumber }),
  "not-settled": object<RunnerDetails["not-settled"]>({
    nodes: listOf(isString),
    groups: listOf(isInteger),
    keys: optional(listOf(isString)),
    waited_ms: isNumber,
  }),
  "unreadable-keys": object<RunnerDetails["unreadable-keys"]>({
    node: isString,
    keys: listOf(isString),
    tries: isInteger,
    tried_ms: isNumber,
    error: orNull(isString),
  }),
  convergence: object<RunnerDetails["convergence"]>({ outcome: oneOf(["missed", "off"]) }),
  "lagging-replica": object<RunnerDetails["lagging-replica"]>({
    node: isString,
    group: isInteger,
    position: isNumber,
    target: isNumber,
    group_position: isNumber,
    waited_ms: isNumber,
    is_stuck: isBoolean,
    is_bound_assumed: optional(isBoolean),
  }),
  "replicas-compared": object<RunnerDetails["replicas-compared"]>({
    nodes: listOf(isString),
    incomplete: optional(isString),
    fields: optional(listOf(isString)),
    differing_fields: optional(listOf(isString)),
  }),
  transition: object<RunnerDetails["transition"]>({
    kind: oneOf(transitionKinds),
    node: isString,
    peers: listOf(isString),
    group: optional(isInteger),
    began_ns: isInteger,
    ended_ns: isInteger,
    completed: isBoolean,
    seen_by: oneOf(transitionSigns),
  }),
  "used-links": object<RunnerDetails["used-links"]>({ links: listOf(isString) }),
  detour: object<RunnerDetails["detour"]>({ fault: isInteger, between: listOf(isString), through: listOf(isString) }),
  "power-cuts": object<RunnerDetails["power-cuts"]>({ node: isString, cuts: powerCutsShape }),
  flushes: object<RunnerDetails["flushes"]>({
    node: isString,
    flushed: isInteger,
    flushed_late: isInteger,
    never_flushed: isInteger,
    untouched: isInteger,
    flushed_by_no_node: isInteger,
    without_any_sync: optional(isInteger),
  }),
  "not-reset": object<RunnerDetails["not-reset"]>({
    node: isString,
    state: oneOf(bootStates),
    path: optional(isString),
    access: oneOf(["read", "unobservable"]),
    why: isString,
    cut_ms_ago: isInteger,
  }),
  "message-counts": object<RunnerDetails["message-counts"]>({ sent: isInteger, dropped: isInteger }),
  "broken-connection": object<RunnerDetails["broken-connection"]>({
    operation: isInteger,
    how: oneOf(breakages),
    request: isInteger,
    new_connections: isInteger,
    later_requests: isInteger,
    sent_again: isBoolean,
    started_again: isBoolean,
    reused: optional(isTrue),
    answered_late: optional(isBoolean),
    again_at_request: optional(isInteger),
    arrived_during: optional(isInteger),
    arrived_after: optional(isInteger),
  }),
  "resumed-session": object<RunnerDetails["resumed-session"]>({ operation: isInteger, moved_from: optional(isString) }),
  "process-failed": object<RunnerDetails["process-failed"]>({ node: isString, process: processShape }),
  "exits-unseen": object<RunnerDetails["exits-unseen"]>({ node: isString, why: isString }),
  "server-replaced": object<RunnerDetails["server-replaced"]>({ node: isString, program: isString }),
  excuse: object<RunnerDetails["excuse"]>({
    cause: isString,
    why: isString,
    covers: oneOf(excuseScopes),
    from_ns: optional(isNumber),
    to_ns: optional(isNumber),
    nodes: optional(listOf(isString)),
    keys: optional(listOf(isPresent)),
  }),
  stalled: object<RunnerDetails["stalled"]>({
    of: isString,
    node: optional(isString),
    well_ns: optional(isNumber),
    began_ns: isNumber,
    bound_ms: isNumber,
    is_bound_assumed: optional(isBoolean),
  }),
  checkpoint: object<RunnerDetails["checkpoint"]>({ began_ns: isNumber, first_read: optional(isInteger) }),
  "live-violation": object<RunnerDetails["live-violation"]>({
    key: isPresent,
    message: isString,
    found_before: optional(listOf(isString)),
  }),
  "violated-invariant": object<RunnerDetails["violated-invariant"]>({ invariant: isString, message: isString }),
  frozen: object<RunnerDetails["frozen"]>({ all_paused_after_ms: orNull(isNumber), held_ms: isNumber }),
  nemesis: object<RunnerDetails["nemesis"]>({ function: isString, type: isString, value: isPresent }),
};
