// When the renewal of a lease counts. A wrong "yes" would make a correct etcd seem to end the lease early.
import { expect, test } from "vitest";
import type { Channel } from "./grpc/channel.js";
import { header, keepAlive, pair, range, step, transaction } from "./grpc/fields.js";
import { encode, Message, type Fields } from "./grpc/protobuf.js";
import { performNative } from "./native.js";

const heldIn = (term: number): Fields => [
  [header.field, [[header.term, term]]],
  [transaction.succeeded, 1],
  [transaction.responses, [[step.range, [[range.pairs, [[pair.lease, 7]]]]]]],
];
const keptAliveFor = (ttlS: number): Fields => [[keepAlive.ttlS, ttlS]];
const notHeld: Fields = [];

/** Renews a lease at a member that gives these answers in turn. */
function renewed(...answers: Fields[]) {
  const channel = { call: async () => new Message(Buffer.from(encode(answers.shift() ?? expect.unreachable()))) };
  const request = { function: "lease-renew", key: "k", input: { token: 3 } };
  return performNative(channel as unknown as Channel, request);
}

test("a renewal counts if the lock was held before and after it, in one term", async () => {
  expect(await renewed(heldIn(2), keptAliveFor(5), heldIn(2))).toBe(true);
});

test("a renewal is refused if the lock was lost before or after it", async () => {
  expect([await renewed(notHeld), await renewed(heldIn(2), keptAliveFor(5), notHeld)]).toEqual([false, false]);
});

test.each([
  ["the term has changed", 5, 3],
  ["the leader did not know the lease", 0, 2],
])("a renewal is indeterminate if %s", async (_, ttlS, term) => {
  await expect(renewed(heldIn(2), keptAliveFor(ttlS), heldIn(term))).rejects.toThrow(
    "a leader that was already replaced",
  );
});
