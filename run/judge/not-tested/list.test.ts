// What the statuses and logs of a run say about code that never ran. witness.test.ts has the faults.
import { expect, test } from "vitest";
import { nodeName, type GroupStatus } from "../../../cluster/index.js";
import { History, type HistoryEvent, type RunnerDetails } from "../../../history/index.js";
import { testedIn, type ListInput } from "./list.js";
import { runnerEvent } from "../../../checker/testing/small-run.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const sample = (group: Partial<GroupStatus>, node = n1) => ({
  time_ns: 0,
  node,
  status: { node, ready: true, groups: [{ group: 0, members: [n1, n2], ...group }] },
});
const system = { groupOfKey: () => 0 };
const bare = { system, workload: { functions: [] }, groups: [], faults: [], samples: [], isVirtual: false };
const about = (pattern: RegExp, evidence: Partial<ListInput>): readonly string[] =>
  testedIn({ ...bare, history: History.of([]), ...evidence })
    .notTested.filter(({ id }) => pattern.test(id))
    .map(({ message }) => message);
const one = (text: string) => [expect.stringContaining(text)];

test.each([
  ["no status tells", [sample({})], "Snapshots and compaction may not have been tested"],
  ["there is no status", [], "Snapshots and compaction may not have been tested"],
  ["none is taken", [sample({ snapshotIndex: 0 }), sample({ snapshotIndex: 0 })], "No node took a snapshot"],
  ["all precede the load", [sample({ snapshotIndex: 5 }), sample({ snapshotIndex: 9 }, n2)], "No node took"],
  ["one is taken", [sample({ snapshotIndex: 0 }), sample({ snapshotIndex: 9 })], null],
])("the verdict says what it knows of snapshots if %s", (_, samples, text) => {
  expect(about(/snapshots/, { samples })).toEqual(text === null ? [] : one(text));
  expect(about(/snapshot-transfer/, { samples })).toEqual(one("may not have been tested"));
});

test("elections count as tested only if a leader changed", () => {
  const elections = /elections/;
  const samples = [sample({ leader: n1 })];
  const change = { type: "node", time: 0, what: "leader-change" } as HistoryEvent;
  expect(about(elections, { samples })).toEqual(one("No leader changed"));
  expect(about(elections, { samples: [sample({})] })).toEqual(one("may not have been tested"));
  expect(about(elections, { samples, history: History.of([change]) })).toEqual([]);
  expect(about(elections, { system: { ...system, electsLeaders: false } })).toEqual([]);
});

test.each([
  [0, 0, [...one("No node took a snapshot"), ...one("may not have been tested")]],
  [3, 0, one("no log shows that one was sent")],
  [3, null, one("may not have been tested")],
  [3, 1, []],
])("with %s snapshots taken and %s sent, the verdict names what did not run", (taken, sent, expected) => {
  expect(about(/snapshot/i, { snapshots: { taken, sent } })).toEqual(expected);
});

test("replicas count as compared only with hashes of two nodes, or with digests of all", () => {
  const differing = /differing-replicas/;
  const hashed = [n1, n2].map((node) => sample({ decidedIndex: 1, logHash: "9f" }, node));
  const samples = [sample({ decidedIndex: 1 }), sample({ decidedIndex: 1 }, n2)];
  const noting = (detail: RunnerDetails["replicas-compared"]) =>
    History.of([runnerEvent(0, "replicas-compared", detail)]);
  const partly = noting({ nodes: [n1, n2], incomplete: "n3 gave no digest" });
  expect(about(differing, { samples })).toEqual(one("That takes a `digest`"));
  expect(about(differing, { samples: hashed.slice(1) })).toEqual(one("That takes a `digest`"));
  expect(about(differing, { samples: hashed })).toEqual([]);
  expect(about(differing, { samples, history: noting({ nodes: [n1, n2] }) })).toEqual([]);
  expect(about(differing, { samples, history: partly })).toEqual(one("compared: n3 gave no digest."));
});
