// Each bug of the hunts has a made-up run as its report describes it. Each symptom must accept its own run and no other.
import { expect, test } from "vitest";
import { systemViolation, type Violation } from "../../checker/index.js";
import { huntRows } from "./hunt-rows.js";
import { skippedWrite, type Evidence } from "./symptoms.js";

/** The rows of `deep` are left out, because their symptoms only tell the bugs of one version apart. */
const ownRows = huntRows.filter(({ table }) => table !== "hunted-deep");

const violation = (name: string, more: Partial<Violation> = {}): Violation => ({
  ...systemViolation(name, "checker", "shape", 60e9, "A sentence."),
  ...more,
});
const fault = (kind: string, target: string, fields: object = {}) => ({
  kind,
  targets: [target],
  spec: { kind, ...fields },
  beganNs: 55e9,
  time: 59e9,
});
const replaced = [{ node: "n1", group: 0, timeNs: 58e9 }];

function runWith(one: Violation, logs: readonly string[], more: Partial<Evidence> = {}): Evidence {
  const nodes = ["n1", "n2"].map((name, at) => ({ name, log: logs[at] ?? "", samples: [] }));
  return {
    verdict: { violations: [one], errors: [] },
    nodes,
    faults: [],
    replaced: [],
    askedNodes: ["n1", "n2"],
    ...more,
  };
}

/** A watcher on n1 has missed a delete at revision 7, and has received `nextRevision`. */
function ofWatcher(name: string, nextRevision = 8): Violation {
  const rows = [
    { label: "a writer", cells: [{ title: "revision 7", text: "delete e1" }] },
    { label: "a watcher on n1", cells: [{ title: `revision ${nextRevision}`, text: "e1 = 5" }] },
  ];
  return violation(name, { sideBySide: { rows } as unknown as NonNullable<Violation["sideBySide"]> });
}

const staleAt = (culprit: number): Violation => violation("stale read", { culprit });
const retry = "waiting for ReadIndex response took too long, retrying";
const gap = "Got zxid 0x200000090 expected 0x200000010";
const mismatch = ["Catchup for stream 'a' complete", "Error applying entries to 'a': last sequence mismatch"];
const compacted = '"compact-revision":7}';

const runs = {
  "etcd-20418": runWith(staleAt(0), ["", retry], { replaced, faults: [fault("pause", "n1")] }),
  "zookeeper-4925": runWith(violation("lost write"), [gap]),
  "etcd-19179": runWith(ofWatcher("missed event"), [`restored last compact revision ${compacted}`]),
  "etcd-15247": runWith(violation("lease ended early"), [], { replaced, faults: [fault("slow-call", "n1")] }),
  "etcd-20221": runWith(ofWatcher("early event"), ['"applied snapshot"']),
  "etcd-17529": runWith(ofWatcher("missed event", 900), ['"compact-revision":500}']),
  "zookeeper-4712": runWith(violation("lost write"), [], { replaced, faults: [fault("slow-call", "n2")] }),
  "nats-6944": runWith(violation("lost write"), mismatch, {
    faults: [fault("partition", "n1>n2")],
    replaced: [...replaced, ...replaced, ...replaced],
  }),
  "nats-6943": runWith(violation("replica divergence"), mismatch),
  "patroni-2787": runWith(
    violation("incompatible orders"),
    ["acquired session lock as a leader", "promoted self to leader"],
    {
      faults: [fault("pause-program", "n1")],
    },
  ),
  ratis: runWith(staleAt(0), [], { replaced, faults: [fault("partition", "n1>n2")] }),
  "jgroups-raft": runWith(violation("lost write", { operations: [0, 1] }), [], {
    replaced,
    faults: [fault("partition", "n1>n2")],
  }),
};

const bugsIn = (run: Evidence): readonly string[] =>
  ownRows.flatMap(({ name, bug }) => (bug?.symptom.isReproduced(run) === true ? name : []));

test("each bug of the hunts is told from all others", () => {
  const names = ownRows.flatMap(({ name, bug }) => (bug === undefined ? [] : name));
  expect(Object.values(runs).map(bugsIn)).toEqual(names.map((name) => [name]));
});

test("what other workloads make of stale answers does not hide the bug of a stale read", () => {
  const verdict = { violations: [staleAt(0), violation("wrong answer"), violation("G-single-realtime")], errors: [] };
  expect(bugsIn({ ...runs.ratis, verdict })).toEqual(["ratis"]);
});

test("a kill speaks against a bug that needs none only if it came in the last two trials", () => {
  const bugsAfterKillIn = (trial: number) => {
    const faults = [fault("kill", "n1", { trial }), fault("partition", "n1>n2", { trial: 5 })];
    return bugsIn({ ...runs["nats-6944"], faults });
  };

  expect([bugsAfterKillIn(3), bugsAfterKillIn(4)]).toEqual([["nats-6944"], []]);
});

test.each<readonly [string, Evidence]>([
  [
    "a stale read long after a change of the leader",
    { ...runs["etcd-20418"], replaced: [{ node: "n1", group: 0, timeNs: 9e9 }] },
  ],
  ["a stale read after a kill", { ...runs["etcd-20418"], faults: [fault("kill", "n1")] }],
  [
    "a stale read beside a loss",
    { ...runs.ratis, verdict: { violations: [staleAt(0), violation("lost write")], errors: [] } },
  ],
  [
    "a stale read at another node than the old leader",
    { ...runs.ratis, verdict: { violations: [staleAt(1)], errors: [] } },
  ],
  [
    "a loss in which followers only join or begin an epoch",
    runWith(violation("lost write"), [
      "Got zxid 0x200000090 expected 0x1",
      "Got zxid 0x300000001 expected 0x200000091",
    ]),
  ],
  ["a gap after a failed write", { ...runs["zookeeper-4925"], faults: [fault("crash-point", "n1", { how: "EIO" })] }],
  ["a gap that only ends a server", runWith(violation("crash"), [gap])],
  ["a missed delete without a restart", runWith(ofWatcher("missed event"), [compacted])],
  ["a lease that ends during a slow call of a follower", { ...runs["etcd-15247"], faults: [fault("slow-call", "n2")] }],
  ["a watcher that goes back after a snapshot", runWith(ofWatcher("watch goes back"), ['"applied snapshot"'])],
  [
    "a missed event that no compaction has passed",
    runWith(ofWatcher("missed event", 900), ['"compact-revision":901}']),
  ],
  [
    "a loss after a slow call of the replaced leader",
    { ...runs["zookeeper-4712"], faults: [fault("slow-call", "n1")] },
  ],
  [
    "a loss after one change of the leader in each of three groups",
    { ...runs["nats-6944"], replaced: [0, 1, 2].map((group) => ({ node: "n1", group, timeNs: 58e9 })) },
  ],
  ["a loss after a kill", { ...runs["nats-6944"], faults: [fault("kill", "n1")] }],
  ["a lock that is taken back without a pause", { ...runs["patroni-2787"], faults: [] }],
])("%s is none of them", (_, run) => {
  expect(bugsIn(run)).toEqual([]);
});

test("replicas that differ are not taken for etcd 13766 if a compaction or a defragmentation explains that", () => {
  const divergence = violation("replica divergence");
  const afterCompaction = runWith(divergence, ["compaction encountered error: required revision is a future revision"]);
  const faultsBefore = () => [fault("crash-point", "n1", { operation: "defragment" })];

  expect(skippedWrite.isReproduced(runWith(divergence, []))).toBe(true);
  expect(skippedWrite.isReproduced(afterCompaction)).toBe(false);
  expect(skippedWrite.isReproduced(runWith(divergence, [], { faultsBefore }))).toBe(false);
});

test("a server that skips the end of an epoch has ZOOKEEPER-4925 too", () => {
  const logs = ["Getting a diff from the leader 0x200000098", "Got zxid 0x300000001 expected 0x200000091"];
  expect(bugsIn(runWith(violation("stale read"), logs))).toEqual(["zookeeper-4925"]);
});

test.for([
  ["0x200000098", ["zookeeper-4925"]],
  ["0x200000011", []],
] as const)("a log that is cut back to 0x200000010 and goes on at %s has %j", ([next, bugs]) => {
  const log = `Truncating log to get in sync with the leader 0x200000010\nGot zxid ${next} expected 0x1`;
  expect(bugsIn(runWith(violation("lost write"), [log]))).toEqual(bugs);
});

test.for([
  ["is ZOOKEEPER-4925 if the leader's memory lacks a committed epoch", "Using", "0x200000034", ["zookeeper-4925"]],
  ["is right if that epoch has not committed so much", "Using", "0x200000010", []],
  ["is another bug if the gap is in the log on the disk", "Use txnlog and", "0x200000034", []],
] as const)("cutting a follower back by an epoch %s", ([, source, committed, bugs]) => {
  const ofLeader = `peerLastZxid=0x20000002d\n${source} committedLog\nSending TRUNC zxid=0x10000020e`;
  const logs = [ofLeader, `Getting a diff from the leader ${committed}`];

  expect(bugsIn(runWith(violation("lost write"), logs))).toEqual(bugs);
});
