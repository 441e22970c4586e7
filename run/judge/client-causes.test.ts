import { expect, test } from "vitest";
import { judge, linearizable } from "../../checker/index.js";
import { History, type HistoryEvent, type JsonValue, type BrokenConnection } from "../../history/index.js";
import { withClientCauses, withLibraryFlaws } from "./client-causes.js";
import { isolation } from "../../extensions/transactions/isolation.js";

/** Reads see 7, 8 and 7 again. The put of 7 ends at `endMs`, and that of 8 begins at 10 ms. */
const messageIfPutEndsAt = (endMs: number, broken: readonly BrokenConnection[] = []) =>
  messageOf(
    [
      ["put", 7, 0, endMs],
      ["get", 7, 2, 3],
      ["put", 8, 10, 11],
      ["get", 8, 12, 13],
      ["get", 7, 30, 31],
    ],
    withClientCauses,
    broken,
  );

function messageOf(
  operations: readonly (readonly [name: string, value: JsonValue, fromMs: number, toMs: number, outcome?: "info"])[],
  advise = withClientCauses,
  broken: readonly BrokenConnection[] = [],
  killMs: readonly number[] = [],
) {
  const events = operations.flatMap(([name, value, fromMs, toMs, outcome], process) => {
    const [input, output] = name === "put" ? [value, null] : [null, value];
    const common = { process, function: name, key: "k0" };
    return [
      { ...common, type: "invoke", time: fromMs * 1e6, thread: process, node: null, input },
      { ...common, type: outcome ?? "ok", time: toMs * 1e6, output },
    ] as const satisfies readonly HistoryEvent[];
  });
  const breaks = broken.map(
    (one, at) => ({ type: "runner", time: 20e9 + at, what: "broken-connection", detail: { ...one } }) as const,
  );
  const kills = killMs.map(
    (ms) =>
      ({
        type: "fault",
        time: ms * 1e6,
        fault: 0,
        kind: "kill",
        stage: "requested",
        targets: ["n1"],
        spec: { kind: "kill" },
        evidence: {},
      }) as const,
  );
  const history = History.of([...[...events, ...kills].toSorted((one, other) => one.time - other.time), ...breaks]);
  const verdict = judge({ mode: "history", events: history, checker: linearizable("cas-register"), initial: null });
  return advise(verdict, history).violations[0]?.message;
}

test("a value that returns may be a resent write only if that write was still under way", () => {
  expect(messageIfPutEndsAt(20)).toMatch(/had replaced 7.* A write that took effect twice would fit/);
  expect(messageIfPutEndsAt(5)).toMatch(/had replaced 7(?!.*twice)/);
});

const breakAt = (operation: number, more: Partial<BrokenConnection> = {}): BrokenConnection => ({
  operation,
  how: "answer-lost",
  request: 1,
  new_connections: 1,
  later_requests: 1,
  sent_again: false,
  started_again: false,
  ...more,
});

test.each<readonly [string, Partial<BrokenConnection>, RegExp]>([
  [
    "a request that is sent again",
    { sent_again: true },
    /answer to its request 1.*sent the same request again.*retries off/,
  ],
  [
    "a helper that starts again",
    { request: 3, started_again: true },
    /started the operation again.*avoid any function of the library/,
  ],
  ["a reconnect", { how: "closed-after-answer" }, /after the answer.*went on over a new connection.*reconnects off/],
  ["a late request", { how: "request-held", sent_again: true, answered_late: true }, /next write, and answered.*twice/],
  [
    "a late request that was not repeated",
    { how: "request-held", answered_late: true, later_requests: 0, arrived_during: 4 },
    /taken the late request for a part of the next write/,
  ],
  ["a request that never arrived", { how: "request-lost", sent_again: true }, /in place of its request 1(?!.*twice)/],
])("the hint names the operation whose connection broke, and tells %s from the other causes", (_, more, hint) => {
  const message = messageIfPutEndsAt(20, [breakAt(0, more)]);
  expect(message).toContain("Possible cause: a broken connection. In the put of process 0 at 0.000 s, Minos");
  expect(message).toMatch(hint);
});

test("a late request that arrived in the middle of an operation of the violation fits better than any other break", () => {
  const late = { how: "request-held", sent_again: true, answered_late: true } as const;
  const message = messageIfPutEndsAt(20, [breakAt(2, { ...late, arrived_during: 4 }), breakAt(0, late)]);
  expect(message).toMatch(/In the put of process 2 .* in the middle of that client's next write.* a part of the next/);
});

/**
 * A read shows a failed put of process 0. An earlier put of that process and one of process 1 had late requests.
 * Operation 1 has failed before it sent anything, so the late request of process 0 arrived only after operation 3.
 */
function messageOfFailedPutSeen(heldRequest: number) {
  const operations = [
    { process: 0, function: "put", key: "k1", input: 1, type: "ok", output: null },
    { process: 0, function: "put", key: "k1", input: 4, type: "fail", output: null },
    { process: 1, function: "put", key: "k0", input: 2, type: "ok", output: null },
    { process: 0, function: "put", key: "k0", input: 3, type: "fail", output: null },
    { process: 2, function: "get", key: "k0", input: null, type: "ok", output: 3 },
  ] as const;
  const events = operations.flatMap(({ type, input, output, ...common }, index): HistoryEvent[] => [
    { ...common, type: "invoke", time: index * 10e6, thread: common.process, node: null, input },
    { ...common, type, time: index * 10e6 + 1e6, output },
  ]);
  const late = { how: "request-held", request: heldRequest, sent_again: true, answered_late: true } as const;
  for (const detail of [breakAt(0, { ...late, arrived_after: 3 }), breakAt(2, late)])
    events.push({ type: "runner", time: 1e9, what: "broken-connection", detail });

  const history = History.of(events);
  const verdict = judge({ mode: "history", events: history, checker: linearizable("cas-register"), initial: null });
  return withClientCauses(verdict, history).violations[0]?.message;
}

test("a failed write that took effect points to the late request of the same client that arrived just after it", () => {
  expect(messageOfFailedPutSeen(3)).toMatch(
    /In the put of process 0 .* after that client's next .* a part of the next/,
  );
});

test("a late request that began its own operation is not said to have completed a failed write", () => {
  expect(messageOfFailedPutSeen(1)).toMatch(/In the put of process 1 .* taken effect twice/);
});

test("a connection that is closed after the last answer of its operation is no cause", () => {
  const closed = breakAt(0, { how: "closed-after-answer", later_requests: 0, new_connections: 0 });
  expect(messageIfPutEndsAt(20, [closed])).not.toContain("broken connection");
});

test("a break long before a violation, before a kill, or in a read that has no part in it, is no cause", () => {
  const early = [
    ["put", 5, 0, 1],
    ["get", 5, 9_990, 9_991],
    ["put", 6, 9_992, 9_993],
  ] as const;
  const stale = [
    ["put", 7, 10_000, 10_001],
    ["put", 8, 10_002, 10_003],
    ["get", 7, 10_004, 10_005],
  ] as const;
  expect(messageOf([...early, ...stale], withClientCauses, [breakAt(0), breakAt(1)])).not.toContain(
    "broken connection",
  );
  expect(messageOf([...early, ...stale], withClientCauses, [breakAt(2)])).toContain("broken connection");
  expect(messageOf([...early, ...stale], withClientCauses, [breakAt(2)], [9_995])).not.toContain("broken connection");
});

test("if no get ever saw a value, the client may not write at all", () => {
  expect(
    messageOf([
      ["put", 7, 0, 1],
      ["get", null, 2, 3],
    ]),
  ).toContain("Possible cause: the client does not write or commit");
});

test("a flaw of a library is named only if the violation shows one of its functions", () => {
  const withFlawIn = (name: string) =>
    messageOf(
      [
        ["put", 7, 0, 1],
        ["get", 8, 2, 3],
      ],
      (verdict, history) => withLibraryFlaws(verdict, [{ functions: [name], advice: "Toy 1.0 guesses." }], history),
    );
  expect(withFlawIn("get")).toMatch(/\. Possible cause: the client's library\. Toy 1\.0 guesses\.$/);
  expect(withFlawIn("cas")).not.toContain("Possible cause");
});

/** The first message about list-append transactions, of which the one with the index `hit` has lost its answer. */
function messageOfTransactions(hit: number, transactions: readonly (readonly ["ok" | "fail", JsonValue[][]])[]) {
  const events = transactions.flatMap(([type, steps], process): readonly HistoryEvent[] => {
    const common = { process, function: "transaction", key: null };
    const input = steps.map(([action = null, key = null, value = null]) => [
      action,
      key,
      action === "r" ? null : value,
    ]);
    return [
      { ...common, type: "invoke", time: process * 2e8, thread: process, node: "n1", input },
      { ...common, type, time: process * 2e8 + 1e8, output: type === "ok" ? steps : null },
    ];
  });
  const reaction = { new_connections: 0, later_requests: 0, sent_again: false, started_again: false };
  const detail = { operation: hit, how: "answer-lost", request: 1, ...reaction } as const;

  const history = History.of([...events, { type: "runner", time: 9e9, what: "broken-connection", detail }]);
  const checker = isolation("serializable", "list-append");
  const verdict = judge({ mode: "history", events: history, checker, initial: null });
  return withClientCauses(verdict, history, false).violations[0]?.message;
}

test("a broken connection is a possible cause only if the violation has its transaction, or has read its write", () => {
  const transactions = [
    ["fail", [["append", "k8", 24]]],
    ["fail", [["append", "k8", 29]]],
    ["ok", [["r", "k8", [24]]]],
  ] satisfies Parameters<typeof messageOfTransactions>[1];

  expect(messageOfTransactions(0, transactions)).toContain("Possible cause: a broken connection");
  expect(messageOfTransactions(1, transactions)).not.toContain("Possible cause");
});

test("a retry that was broken too is told with both breaks", () => {
  const message = messageIfPutEndsAt(20, [breakAt(0, { sent_again: true, again_at_request: 3 })]);

  expect(message).toContain("and did the same at request 2 of the retry");
});

test("a broken retry at which the client gave up does not outrank a later write that was repeated", () => {
  const message = messageOf(
    [
      ["put", 5, 0, 1, "info"],
      ["put", 6, 2, 3],
      ["put", 7, 4, 5],
      ["put", 8, 10, 11],
      ["get", 7, 30, 31],
    ],
    withClientCauses,
    [breakAt(0, { sent_again: true, again_at_request: 2 }), breakAt(1, { sent_again: true })],
  );

  expect(message).toContain("In the put of process 1 ");
});
