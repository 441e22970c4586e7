// The client's requests and outcomes, against brokers that answer as each test says.
// real-brokers.systems.nightly.test.ts shows that Kafka understands these requests.
import { expect, test } from "vitest";
import type { JsonValue } from "../../../cluster/index.js";
import type { TransactInput } from "../../../history/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import type { Exchange } from "../wire.js";
import { TransactionalClient } from "./client.js";
import { brokerError, errorCodes, type ErrorName } from "./error-codes.js";
import { apiKeys, type Protocol } from "./requests.js";
import { Router } from "./router.js";

const apis = { ...apiKeys, Fetch: 1, Metadata: 3 };
type Api = keyof typeof apis;

/** What a broker does in place of its answer: it gives an error code, closes the connection, or stays silent. */
type Trouble = ErrorName | "closes" | "silent";

interface Attempt {
  readonly api: Api;
  readonly connection: number;
  readonly bytes: Buffer;
}

/** Each request of a kind meets the next of that kind's troubles, and succeeds when there is none left. */
function clientWith(troubles: Partial<Record<Api, Trouble[]>> = {}, protocol: Protocol = "v2") {
  const attempts: Attempt[] = [];
  let connections = 0;
  let epoch = 0;

  const nextEpoch = () => {
    epoch += 1;
    return { producerId: "7", epoch };
  };
  const record = { offset: "8", key: "k0", value: '"m3"', isControlRecord: false, batchContext: {} };
  const answers: Partial<Record<Api, () => unknown>> = {
    Metadata: () => ({ topicMetadata: [{ partitionMetadata: Array.from({ length: 8 }, () => ({ leader: 1 })) }] }),
    FindCoordinator: () => 2,
    InitProducerId: nextEpoch,
    OffsetFetch: () => 8,
    Fetch: () => ({
      responses: [{ partitions: [{ lastStableOffset: "9", abortedTransactions: [], messages: [record] }] }],
    }),
    Produce: () => 30,
    EndTxn: () => (protocol === "v2" ? nextEpoch() : { producerId: "7", epoch }),
  };

  async function open() {
    connections += 1;
    const connection = connections;
    async function query({ request }: Exchange): Promise<unknown> {
      const api = Object.keys(apis).find((name) => apis[name as Api] === request.apiKey) as Api;
      attempts.push({ api, connection, bytes: (await request.encode()).buffer });

      const trouble = troubles[api]?.shift();
      if (trouble === "silent") return new Promise(() => undefined);
      if (trouble === "closes") throw new Error("the connection was closed");
      if (trouble !== undefined) throw brokerError(errorCodes[trouble]);
      return answers[api]?.();
    }
    return { query, socket: { writable: true, destroy: () => undefined } };
  }

  const client = new TransactionalClient(new Router({ count: 3, open }, 1), protocol);
  const invoke = (name: string, input: JsonValue) => {
    const hooks = { called: () => undefined, returned: () => undefined };
    return inVirtualTime(client.invoke({ function: name, key: "k0", input, timeoutMs: 4_000 }, hooks));
  };
  const transact = (fields: Partial<TransactInput> = {}) => invoke("transact", { ...transaction, ...fields });
  const attemptsOf = (wanted: Api) => attempts.filter(({ api }) => api === wanted);
  /** The requests since the last call, without those that only look for a broker. */
  const takeRequests = () =>
    attempts
      .splice(0)
      .map(({ api }) => api)
      .filter((api) => api !== "Metadata" && api !== "FindCoordinator")
      .join(" ");
  return { invoke, transact, attemptsOf, takeRequests };
}

const transaction: TransactInput = {
  id: "t7",
  isolation: "read-committed",
  consume: { max: 5, to: "k4" },
  sends: [["k1", "m20"]],
  end: "commit",
};

const always = (trouble: Trouble): Trouble[] => Array.from({ length: 300 }, () => trouble);

test.each([
  ["v2", "InitProducerId OffsetCommit OffsetFetch Fetch Produce Produce TxnOffsetCommit EndTxn"],
  [
    "v1",
    "InitProducerId OffsetCommit OffsetFetch Fetch AddPartitionsToTxn Produce AddPartitionsToTxn Produce AddOffsetsToTxn TxnOffsetCommit EndTxn",
  ],
] as const)(
  "under %s, a transaction fences first, then reads its position, and commits last",
  async (protocol, all) => {
    const { transact, takeRequests } = clientWith({}, protocol);
    expect(await transact()).toEqual({ outcome: "ok", output: { consumed: [[8, "m3"]], offsets: [30, 30] } });
    expect(takeRequests()).toBe(all);
  },
);

test.each<readonly [Api, Trouble[], TransactInput["end"], string, string]>([
  ["InitProducerId", always("COORDINATOR_NOT_AVAILABLE"), "commit", "fail", "COORDINATOR_NOT_AVAILABLE"],
  ["OffsetFetch", always("UNSTABLE_OFFSET_COMMIT"), "commit", "fail", "UNSTABLE_OFFSET_COMMIT"],
  ["Produce", always("silent"), "commit", "fail", "timeout"],
  ["Produce", ["INVALID_PRODUCER_EPOCH"], "commit", "fail", "INVALID_PRODUCER_EPOCH"],
  ["TxnOffsetCommit", ["TRANSACTION_ABORTABLE"], "commit", "fail", "TRANSACTION_ABORTABLE"],
  ["EndTxn", always("silent"), "abort", "fail", "timeout"],
  ["EndTxn", always("silent"), "commit", "info", "timeout"],
  ["EndTxn", always("NOT_COORDINATOR"), "commit", "info", "NOT_COORDINATOR"],
  ["EndTxn", ["closes", "PRODUCER_FENCED"], "commit", "info", "PRODUCER_FENCED"],
  ["EndTxn", ["closes", "INVALID_TXN_STATE"], "commit", "info", "INVALID_TXN_STATE"],
])("only an error of the commit itself is indeterminate: %s, case %#", async (api, troubles, end, outcome, error) => {
  const { transact, attemptsOf } = clientWith({ [api]: troubles });
  expect(await transact({ end })).toEqual({ outcome, error });
  if (api !== "EndTxn") expect(attemptsOf("EndTxn")).toEqual([]);
});

test("a read that gets no answer fails, also after a commit", async () => {
  const { invoke, transact } = clientWith({ OffsetFetch: always("silent") });
  await transact({ consume: null });
  expect(await invoke("committed-offset", null)).toEqual({ outcome: "fail", error: "timeout" });
});

test.each<readonly [Api, Trouble]>([
  ["EndTxn", "closes"],
  ["EndTxn", "silent"],
  ["Produce", "closes"],
])("a %s whose broker %s is sent again, with the same bytes over a new connection", async (api, trouble) => {
  const { transact, attemptsOf } = clientWith({ [api]: [trouble] });
  expect(await transact({ consume: null })).toMatchObject({ outcome: "ok" });

  const [first, second] = attemptsOf(api);
  expect(second?.bytes).toEqual(first?.bytes);
  expect(second?.connection).not.toBe(first?.connection);
});

test.each<readonly [Trouble, number]>([
  ["NOT_COORDINATOR", 2],
  ["closes", 2],
  ["CONCURRENT_TRANSACTIONS", 1],
])("after %s, the client has looked for its coordinator %i times", async (trouble, lookUps) => {
  const { transact, attemptsOf } = clientWith({ EndTxn: [trouble] });
  await transact({ consume: null });
  expect(attemptsOf("FindCoordinator")).toHaveLength(lookUps);
});

test("a position comes only from a coordinator that has just accepted a write", async () => {
  const { transact, takeRequests } = clientWith({ OffsetCommit: ["silent"], OffsetFetch: ["NOT_COORDINATOR"] });
  await transact();
  expect(takeRequests()).toMatch(
    /^InitProducerId OffsetCommit OffsetCommit OffsetFetch OffsetCommit OffsetFetch Fetch /,
  );
});

test("a producer lives through commits and aborts, and an error ends it and its position", async () => {
  const troubles = { Produce: [] as Trouble[] };
  const { transact, takeRequests } = clientWith(troubles);
  await transact({ end: "abort" });
  takeRequests();

  await transact({ sends: [] });
  expect(takeRequests()).toBe("Fetch Produce TxnOffsetCommit EndTxn");

  troubles.Produce.push("INVALID_PRODUCER_EPOCH");
  await transact();
  takeRequests();
  await transact();
  expect(takeRequests()).toMatch(/^InitProducerId OffsetCommit OffsetFetch Fetch /);
});

test.each([
  ["abort", [[8, "m3"]]],
  ["commit", []],
] as const)("after an %s of the record at 8, the next transaction consumes %j", async (end, consumed) => {
  const { transact } = clientWith();
  await transact({ end });
  expect(await transact()).toMatchObject({ output: { consumed } });
});

test.each([
  ["v1", [1, 0, 1, 1]],
  ["v2", [1, 0, 2, 0]],
] as const)("under %s, two transactions send the epochs and sequence numbers %j", async (protocol, expected) => {
  const { transact, attemptsOf } = clientWith({}, protocol);
  await transact({ consume: null });
  await transact({ consume: null });

  // In a batch, the epoch and the sequence number follow the producer's id.
  const producerId = Buffer.from([0, 0, 0, 0, 0, 0, 0, 7]);
  const numbers = attemptsOf("Produce").flatMap(({ bytes }) => {
    const start = bytes.lastIndexOf(producerId) + producerId.length;
    return [bytes.readInt16BE(start), bytes.readInt32BE(start + 2)];
  });
  expect(numbers).toEqual(expected);
});
