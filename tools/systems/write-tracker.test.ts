// Tests the count of lost writes against systems in memory.
import { expect, test } from "vitest";
import { nodeNames, type Address, type ClientAnswer, type ClientRequest, type JsonValue } from "../../cluster/index.js";
import { eventually, inVirtualTime } from "../../test/testing/clock.js";
import { WriteTracker } from "./write-tracker.js";

const nodes = nodeNames(2);
const [n1 = expect.fail("no node"), n2 = expect.fail("no node")] = nodes;

/** A system that has taken at least four writes. It dropped write 1 without an answer. */
async function written(write: string, patienceMs = 60_000) {
  const state = { values: new Set<JsonValue>(), answers: true, atN2: null as ClientAnswer | null };
  const answer = ({ function: name, key, input }: ClientRequest): ClientAnswer => {
    const values = [...state.values];
    const [first = null] = values;
    if (!state.answers || input === 1) return { outcome: "info" };
    if (name === "get") return { outcome: "ok", output: values.find((one) => key === `k${Number(one)}`) ?? null };
    if (name === "is-empty") return { outcome: "ok", output: first === null };
    if (name === "dequeue") state.values.delete(first);
    else state.values.add(input);
    return { outcome: "ok", output: first };
  };
  const clientAt = ({ host }: Address) => ({
    invoke: (request: ClientRequest) => Promise.resolve((host === n2 ? state.atN2 : null) ?? answer(request)),
    close: () => undefined,
  });
  const tracker = new WriteTracker({
    system: { functions: [write], connect: (address) => Promise.resolve(clientAt(address)) },
    cluster: { nodes, clientAddress: (node) => ({ host: node, port: 1 }) },
    patienceMs,
  });
  await inVirtualTime(tracker.whileWriting(() => eventually(() => tracker.acknowledged >= 4)));
  return { tracker, state };
}

test.each(["put", "enqueue"])("%s: only an acknowledged write that is missing counts as lost", async (write) => {
  const { tracker, state } = await written(write);
  state.values.delete(3);
  await inVirtualTime(tracker.check([n1]));
  expect(tracker.idsOf("lost")).toEqual([3]);
  expect(tracker.idsOf("found")).toHaveLength(tracker.acknowledged - 1);
});

test.each(["put", "enqueue"])("%s: without answers, no write is found or lost", async (write) => {
  const { tracker, state } = await written(write, 100);
  state.answers = false;
  await inVirtualTime(tracker.check([n1]));
  expect(tracker.idsOf("unread")).toHaveLength(tracker.acknowledged);
});

test("the last check finds the loss of a write that an earlier one saw", async () => {
  const { tracker, state } = await written("put");
  await inVirtualTime(tracker.check([n1]));
  state.values.delete(2);
  tracker.markUncertain();
  await inVirtualTime(tracker.check([n1]));
  expect(tracker.idsOf("lost")).toEqual([2]);
});

test.for([
  ["lacks it", "lost", { outcome: "ok", output: null }],
  ["does not answer", "unread", { outcome: "info" }],
] as const)("if one node has a write and another %s, it is %s", async ([, fate, atN2]) => {
  const { tracker, state } = await written("put", 100);
  state.atN2 = atN2;
  await inVirtualTime(tracker.check([n1, n2]));
  expect(tracker.idsOf(fate)).toHaveLength(tracker.acknowledged);
});
