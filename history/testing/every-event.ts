// One event of each kind that a run records beside its operations, with every optional field filled in.
import type { FaultEvent, HistoryEvent, NodeDetails, RunnerDetails } from "../index.js";

const lastWords = { line: "panic: bad", lines: ["panic: bad", "goroutine 1 [running]:"], ms_ago: 20 };
const outside = { cause: "disk-full", why: "its disk was full" };

const nodeDetails: NodeDetails = {
  started: { pid: 100, incarnation: "100@1" },
  exited: { code: 2, signal: null, log_tail: ["panic: bad"], last_words: lastWords, unknown: outside },
  panic: { line: "panic: bad", last_words: lastWords, unknown: outside },
  "leader-change": { group: 0, from: "n2", to: "n1", from_ballot: "4", to_ballot: "5" },
  refused: { reason: "its disk is damaged" },
  "protocol-error": { mistake: "no-reply", message: "n1 did not reply.", thread: 3 },
  assertion: { id: "log is sorted", state: "failed", line: "at log.go:14" },
};

const powerCut = {
  cut_ms_ago: 50,
  written_ms_ago: 90,
  read_back_ms_ago: 90,
  torn_read_back_ms_ago: null,
  had_new_names: false,
};

const runnerDetails: RunnerDetails = {
  note: "the proxy was created again",
  interrupted: "asked to stop",
  "proxy-died": "exit 137",
  "cluster-error": "no such container",
  "outside-cause": outside,
  lag: { lag_ms: 120, worst: true },
  "runner-load": { lag_p99_ms: 2.5, busy_share: 0.4, throttled_ms: 0, throttled_periods: 0 },
  "node-starved": { node: "n1", waited_ms: 900, ran_ms: 20 },
  "dropped-arrivals": { count: 12 },
  "trial-begin": { trial: 14, family: "churn" },
  "trial-end": { trial: 14, family: "churn" },
  "shed-load": { trial: 14, family: "churn" },
  "no-write": { waited_ms: 60_000 },
  "not-settled": { nodes: ["n2"], groups: [0], waited_ms: 5_000 },
  "unreadable-keys": { node: "n2", keys: ["once7"], tries: 50, tried_ms: 5_000, error: "checksum mismatch" },
  convergence: { outcome: "missed" },
  "lagging-replica": {
    node: "n1",
    group: 0,
    position: 7,
    target: 9,
    group_position: 80,
    waited_ms: 5_000,
    is_stuck: true,
  },
  "replicas-compared": {
    nodes: ["n1", "n2"],
    incomplete: "n3 gave no digest",
    fields: ["count"],
    differing_fields: ["count"],
  },
  transition: {
    kind: "catch-up",
    node: "n2",
    peers: ["n1"],
    group: 0,
    began_ns: 0,
    ended_ns: 1,
    completed: true,
    seen_by: "traffic",
  },
  "used-links": { links: ["n1>n2"] },
  detour: { fault: 0, between: ["n1", "n2"], through: ["proxy"] },
  "power-cuts": { node: "n1", cuts: [powerCut] },
  flushes: {
    node: "n1",
    flushed: 90,
    flushed_late: 4,
    never_flushed: 1,
    untouched: 5,
    flushed_by_no_node: 2,
    without_any_sync: 1,
  },
  "not-reset": { node: "n1", state: "shared-memory", path: "/run/mark", access: "read", why: "shared", cut_ms_ago: 9 },
  "message-counts": { sent: 40, dropped: 2 },
  "broken-connection": {
    operation: 0,
    how: "request-held",
    request: 1,
    new_connections: 1,
    later_requests: 1,
    sent_again: true,
    started_again: false,
    reused: true,
    answered_late: true,
    arrived_during: 1,
    arrived_after: 1,
  },
  stalled: { of: "work", began_ns: 1, bound_ms: 30_000 },
  checkpoint: { began_ns: 1, first_read: 0 },
  "resumed-session": { operation: 0, moved_from: "n2" },
  "process-failed": { node: "n1", process: { program: "postgres", code: 1, signal: null } },
  "exits-unseen": { node: "n1", why: "the kernel has dropped some of its reports" },
  "server-replaced": { node: "n1", program: "postgres" },
  "live-violation": { key: "k0", message: "A read was stale." },
  "violated-invariant": { invariant: "agreement", message: "Two logs differ." },
  frozen: { all_paused_after_ms: 12, held_ms: 3_000 },
  nemesis: { function: "start-partition", type: "info", value: null },
};

const fault: FaultEvent = {
  type: "fault",
  time: 1,
  fault: 0,
  stage: "unconfirmed",
  kind: "crash-point",
  spec: { kind: "crash-point", series: "first", start_ms: 20, trial: 14, background: false },
  targets: ["n1"],
  evidence: {
    nodes: {
      n1: {
        state: "exited",
        not_ready: "connection refused",
        crash_point: "sync wal",
        writes_after_error: 8,
        held_call: "sync wal",
        files: [{ file: "wal", what: "dropped", offset: 512, bytes: 40 }],
        damage: { path: "wal", change: "1 bit flipped", was_down: false },
        refused_damage: false,
        clock_is_tolerated: true,
        extra: {},
      },
    },
    links: {
      "n1>n2": {
        offered_bytes: 8,
        delivered_bytes: 0,
        late_bytes: 8,
        overtaking_bytes: 9,
        refused: true,
        unused: true,
        extra: {},
      },
    },
    no_effect: { cause: "no-target", message: "n1 is down" },
    missing: "n1 still runs",
    call_error: "timed out",
    extra: {},
  },
};

export const everyEventOfRun = [
  fault,
  ...Object.entries(nodeDetails).map(([what, detail]) => ({
    type: "node",
    time: 1,
    node: "n1",
    what,
    expected: false,
    detail,
  })),
  ...Object.entries(runnerDetails).map(([what, detail]) => ({ type: "runner", time: 1, what, detail })),
] as readonly HistoryEvent[];
