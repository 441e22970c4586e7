import { expect, test } from "vitest";
import { nodeName, type GroupStatus } from "../cluster/index.js";
import type { HistoryEvent } from "../history/index.js";
import { notTestedIn, type Evidence } from "./not-tested.js";

const [n1, n2] = [nodeName("n1"), nodeName("n2")];
const sample = (group: Partial<GroupStatus>, node = n1) => ({
  node,
  status: { node, ready: true, groups: [{ group: 0, members: [n1, n2], ...group }] },
});
const about = (pattern: RegExp, evidence: Partial<Evidence>): readonly string[] =>
  notTestedIn({ system: {}, kinds: [], events: [], samples: [], ...evidence })
    .map(({ sentence }) => sentence)
    .filter((sentence) => pattern.test(sentence));
const one = (text: string) => [expect.stringContaining(text)];

test.each([
  ["no status tells", [sample({})], "Snapshots and compaction may not have been tested"],
  ["there is no status", [], "Snapshots and compaction may not have been tested"],
  ["none is taken", [sample({ snapshotIndex: 0 }), sample({ snapshotIndex: 0 })], "No node took a snapshot"],
  ["all precede the load", [sample({ snapshotIndex: 5 }), sample({ snapshotIndex: 9 }, n2)], "No node took"],
  ["one is taken", [sample({ snapshotIndex: 0 }), sample({ snapshotIndex: 9 })], "Nodes took snapshots, but"],
])("the verdict says what it knows of snapshots if %s", (_, samples, text) => {
  expect(about(/snapshot/i, { samples })).toEqual(one(text));
});

test("elections count as tested only if a leader changed, whatever the faults were", () => {
  const elections = /No leader changed|Elections/;
  const samples = [sample({ leader: n1 })];
  const change = { type: "node", what: "leader-change" } as HistoryEvent;
  expect(about(elections, { samples, kinds: ["kill", "partition"] })).toEqual(one("No leader changed"));
  expect(about(elections, { samples: [sample({})] })).toEqual(one("may not have been tested"));
  expect(about(elections, { samples, events: [change] })).toEqual([]);
  expect(about(elections, { system: { electsLeaders: false } })).toEqual([]);
});

test.each([
  [0, 0, one("No node took a snapshot")],
  [3, 0, one("no log shows that one was sent")],
  [3, null, one("may not have been tested")],
  [3, 1, []],
])("with %s snapshots taken and %s sent, the verdict names what did not run", (taken, sent, expected) => {
  expect(about(/snapshot/i, { snapshots: { taken, sent } })).toEqual(expected);
});
