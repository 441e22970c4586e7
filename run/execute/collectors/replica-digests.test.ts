// When the digests at the end of a run accuse a system, and what the run notes about them. The clock is a counter.
import { expect, test } from "vitest";
import type { CheckerResult } from "../../../checker/index.js";
import { nodeNames, type DigestSite } from "../../../cluster/index.js";
import { History, type HistoryEvent } from "../../../history/index.js";
import { compareAtEnd, type ComparisonInput } from "./replica-digests.js";

const nodes = nodeNames(3);
const whole = { healed: true, problems: [], linksHealed: true, refused: [] };
const right = { data: { k9: 1, k10: 2 } };
const wrong = { data: { k10: 3 } };

/** `digest` gets the node, and the seconds since the comparison began. */
async function compare(digest?: (node: string, atS: number) => unknown, more: object = {}) {
  let nowMs = 0;
  const notes: unknown[] = [];
  const checker = await compareAtEnd({
    plan: { recovery_bound_ms: 20_000 },
    system: { digest: digest && (async ({ node }: DigestSite) => digest(node, nowMs / 1000)) },
    cluster: { clientAddress: () => null, adminAddress: () => null },
    runtime: {
      nowMs: () => nowMs,
      delay: async () => {
        nowMs += 1_000;
      },
    },
    recording: { stop: new AbortController(), record: ({ detail }: { detail: unknown }) => notes.push(detail) },
    history: History.of([]),
    groups: [{ group: 0, members: nodes }],
    heal: whole,
    ...more,
  } as unknown as ComparisonInput);
  const result = checker?.check({} as never) as CheckerResult | undefined;
  const violations = result?.violations.map((violation) => `${violation.class}: ${violation.message}`);
  return {
    violations,
    isBoundByTime: result?.isBoundByTime,
    notes,
    suspicion: result?.unknown[0]?.message,
    ...(result?.valid === true && { result }),
    tookS: nowMs / 1000,
  };
}

const allCompared = [{ nodes }];
const withWrongN2 = (node: string) => (node === "n2" ? wrong : right);

test("equal replicas are compared without a wait", async () => {
  expect(await compare(() => right)).toEqual({ notes: allCompared, tookS: 0 });
});

test("a difference that outlasts the recovery bound names the nodes and the first key", async () => {
  expect(await compare(withWrongN2)).toEqual({
    violations: [
      "replica divergence: Replicas differ in 2 keys, and still did after 20 s without faults and load: `k9` is 1 on n1 and n3, but absent on n2.",
    ],
    isBoundByTime: true,
    notes: allCompared,
    tookS: 20,
  });
});

test("a difference at one position is a violation sooner, also while the position moves", async () => {
  expect(await compare((node, atS) => ({ ...withWrongN2(node), position: atS }))).toMatchObject({
    violations: [expect.stringContaining("2 keys at position 5, and still did after 5 s")],
    isBoundByTime: undefined,
  });
});

test.each([
  ["without a position, within the recovery bound", undefined, 19],
  ["at one position, as when data and position are read apart", 7, 4],
])("a difference may end %s", async (_, position, untilS) => {
  const digest = (node: string, atS: number) => ({ ...(atS <= untilS ? withWrongN2(node) : right), position });
  expect(await compare(digest)).toEqual({ notes: allCompared, tookS: untilS + 1 });
});

test.each<[string, () => unknown, string]>([
  ["does not answer", () => Promise.reject(new Error("refused")), "n2 gave no digest: refused"],
  [
    "misspells its position",
    () => ({ ...wrong, postion: 6 }),
    "n2 gave no digest: `digest` must answer null, or an object",
  ],
])("a replica that %s is not accused, and the run says why it was not compared", async (_, ofN2, why) => {
  expect(await compare((node) => (node === "n2" ? ofN2() : { ...right, position: 7 }))).toEqual({
    notes: [{ nodes: ["n1", "n3"], incomplete: expect.stringContaining(why) }],
    tookS: 10,
  });
});

test("while one replica is silent, the others are not asked again, and it is still compared with them", async () => {
  const asked: string[] = [];
  const { violations } = await compare((node, atS) => {
    if (atS < 4) asked.push(node);
    return node === "n2" && atS < 4 ? Promise.reject(new Error("refused")) : { ...withWrongN2(node), position: 7 };
  });

  expect(asked).toEqual(["n1", "n2", "n3", "n2", "n2", "n2"]);
  expect(violations).toEqual([expect.stringContaining("replica divergence")]);
});

test("the others are asked again if the silent replica returns at a later position", async () => {
  const digest = (node: string, atS: number) =>
    node === "n2" && atS < 2 ? Promise.reject(new Error("refused")) : { ...right, position: atS < 2 ? 7 : 8 };

  expect(await compare(digest)).toEqual({ notes: allCompared, tookS: 3 });
});

test.each<[string, (node: string, atS: number) => unknown, string]>([
  ["keep changing", (node, atS) => ({ data: { now: `${node} ${atS}` } }), "but not for long"],
  ["are all empty", () => ({ data: {} }), "the digests are empty"],
])("digests that %s show nothing", async (_, digest, why) => {
  const { violations, notes } = await compare(digest);
  expect([violations, notes]).toMatchObject([undefined, [{ incomplete: expect.stringContaining(why) }]]);
});

test.each<[string, unknown, object]>([
  ["holds no replica", null, {}],
  ["holds another shard", { ...wrong, shard: "b" }, {}],
  ["has damaged files and equal data", right, { heal: { ...whole, corrupt: ["n2"] } }],
  ["is in another group", wrong, { groups: [["n1", "n3"], ["n2"]].map((members, group) => ({ group, members })) }],
])("a node that %s is left out", async (_, ofN2, more) => {
  expect(await compare((node) => (node === "n2" ? ofN2 : right), more)).toEqual({
    notes: [{ nodes: ["n1", "n3"] }],
    tookS: 0,
  });
});

test("a damaged node whose data differs gets a warning, and is not accused", async () => {
  const { result, tookS } = await compare(withWrongN2, { heal: { ...whole, corrupt: ["n2"] } });
  expect([result?.warnings, tookS]).toEqual([[expect.stringContaining("`k9` is 1 on n1 and n3, but absent on n2")], 0]);
});

const stall: HistoryEvent = {
  type: "runner",
  time: 0,
  what: "not-settled",
  detail: { nodes: [], groups: [0], waited_ms: 1 },
};

test.each([
  ["the system has no digests", { system: {} }],
  ["a change of members or another fault was not undone", { heal: { ...whole, healed: false } }],
  ["a fault may still be on", { heal: { ...whole, stillOn: ["fault 0"] } }],
  ["the system has not settled", { history: History.of([stall]) }],
  ["the run ends early", { recording: { stop: { signal: AbortSignal.abort() } } }],
])("nothing is compared if %s", async (_, more) => {
  expect(await compare(withWrongN2, more)).toEqual({ notes: [], tookS: 0 });
});

test("a replica that stays at another position for the whole bound is a suspect", async () => {
  expect(await compare((node) => ({ ...right, position: node === "n2" ? 6 : 7 }))).toMatchObject({
    violations: [],
    suspicion: expect.stringContaining("n2 was at position 6, and n1 at 7"),
    tookS: 20,
  });
});

test("the run notes the fields that all replicas have, and in which of them they differ", async () => {
  const digestOf = (node: string) => ({ data: { k1: 1, size: 4, count: node === "n2" ? 2 : 1 } });
  const withLeftover = (node: string) => ({ data: { ...digestOf(node).data, ...(node === "n2" && { leftover: 1 }) } });

  const { notes } = await compare(withLeftover);

  expect(notes).toEqual([{ nodes, fields: ["size", "count"], differing_fields: ["count"] }]);
});
