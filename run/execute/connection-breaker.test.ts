import { expect, test } from "vitest";
import { nodeName, type HeldRequest, type RelayedOperation } from "../../cluster/index.js";
import type { Outcome } from "../../history/index.js";
import type { ConnectionFault, LoadControl } from "../../nemesis/index.js";
import { ClientFaults } from "./client-faults.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");

function under(fault: ConnectionFault) {
  const clients = new ClientFaults({} as LoadControl, () => undefined);
  clients.trouble([n1], { how: "break", fault });
  /** Plays the relay for one put. Returns whether it was hit. */
  function put(
    thread: number,
    ifHit: Outcome,
    relay = (one: RelayedOperation) => void one.requests.push(Buffer.from("put")),
  ) {
    const breaking = clients.breakerFor(n1)?.begin({ thread, function: "put", key: "k", timeoutMs: 900 }, false);
    if (breaking === undefined) throw new Error("no fault is on");
    const { relayed } = breaking;
    relay(relayed);
    relayed.broken = relayed.requests.length > 0 ? relayed.planned : null;
    breaking.completed(relayed.broken === null ? "ok" : ifHit, 0, () => undefined);
    return relayed.broken !== null;
  }
  const hitsOf = (thread: number, ifHit: Outcome) =>
    Array.from({ length: 40 }, () => put(thread, ifHit)).filter(Boolean).length;
  return { clients, put, hitsOf };
}

test("only the clients of the target get a relay, and only while the fault is on", () => {
  const { clients } = under("lost-answers");
  expect([clients.breakerFor(n1) !== null, clients.breakerFor(n2)]).toEqual([true, null]);
  clients.trouble([n1], null);
  expect(clients.breakerFor(n1)).toBeNull();
});

test("a thread gets three indeterminate outcomes and then one in twenty, but any number of breaks that its library hides", () => {
  const { clients, hitsOf } = under("lost-answers");
  expect([hitsOf(0, "info"), hitsOf(0, "info"), hitsOf(1, "info")]).toEqual([4, 2, 4]);
  expect(hitsOf(2, "ok")).toBeGreaterThan(20);
  clients.trouble([n1], { how: "break", fault: "lost-answers" });
  expect(hitsOf(0, "info")).toBe(4);
});

test("an operation that succeeds without a byte through its relay has gone around it", () => {
  const { clients, put } = under("lost-answers");
  put(0, "ok", () => undefined);
  expect(clients.counts(n1)).toMatchObject({ bypassed: 1, relayed: 0, broken: 0 });
});

test("a refusal that comes after a silence is the server's own answer, and no break", () => {
  const { clients, put } = under("silent-connections");
  const waitsAndRollsBack = (relayed: RelayedOperation): undefined => {
    relayed.requests.push(Buffer.from("commit"), Buffer.from("rollback"));
    relayed.hasWaitedOutSilence = true;
  };

  const hits = Array.from({ length: 20 }, () => put(0, "fail", waitsAndRollsBack));

  expect(hits).toContain(true);
  expect(clients.counts(n1)).toMatchObject({ broken: 0 });
});

test("one break at a time waits until another client has written its key", () => {
  const { clients, put } = under("lost-answers");
  put(0, "ok");
  const begun = Array.from({ length: 20 }, (_, thread) =>
    clients.breakerFor(n1)?.begin({ thread, function: "put", key: "k", timeoutMs: 600 }, false),
  );
  const waiting = begun.flatMap((one) => (one?.relayed.rivalMs ? one.relayed : []));
  expect(waiting.map(({ rivalMs }) => rivalMs)).toEqual([200]);
  const rivals: string[] = [];
  for (const key of ["other", "k"]) {
    for (const one of waiting) one.onRival = () => void rivals.push(key);
    clients.answered(n2, { function: "put", key, input: 1 }, { outcome: "ok", output: null });
  }
  expect(rivals).toEqual(["k"]);
});

test("a held request waits for a write of its own thread, not for a read, and never arrives after the fault", () => {
  const { clients, put } = under("late-requests");
  const seen: string[] = [];
  const held: HeldRequest = { deliver: () => void seen.push("delivered"), discard: () => void seen.push("discarded") };
  const holding = (one: RelayedOperation): undefined => {
    one.requests.push(Buffer.from("put"));
    one.held = one.planned && held;
  };
  const holdOne = (thread: number): void => {
    while (!put(thread, "info", holding));
  };
  holdOne(0);
  holdOne(1);
  clients.called(0, n1, false);
  pointsOf(clients, true, sending(1));
  expect(seen).toEqual([]);
  put(0, "info");
  clients.trouble([n1], null);
  expect(seen).toEqual(["delivered", "discarded"]);
});

/**
 * Plans many operations of one function, each of which the relay plays as given, and returns where they were to be hit.
 */
function pointsOf(clients: ClientFaults, seemsRead: boolean, relay: (one: RelayedOperation) => Outcome) {
  return Array.from({ length: 40 }, () => {
    const breaking = clients.breakerFor(n1)?.begin({ thread: 0, function: "f", key: "k", timeoutMs: 900 }, seemsRead);
    breaking?.completed(relay(breaking.relayed), 0, () => undefined);
    return breaking?.relayed.planned?.how ?? [];
  }).flat();
}

const sending =
  (requests: number, connections = 0) =>
  (one: RelayedOperation): Outcome => {
    one.requests.push(...Array.from({ length: requests }, () => Buffer.from("f")));
    one.connections = connections;
    return "ok";
  };

test("a load without any input, as that of unique ids, gets late requests, and reads beside writes get none", () => {
  const { clients } = under("late-requests");
  expect(pointsOf(clients, true, sending(1))).toContain("request-held");
  clients.called(1, n2, false);
  expect(pointsOf(clients, true, sending(1))).toEqual([]);
});

test.each([
  { requests: 1, arrivals: [undefined] },
  { requests: 3, arrivals: [2, 3, undefined] },
])("a held request arrives before any later request of a write of $requests, or after it", ({ requests, arrivals }) => {
  const { clients } = under("late-requests");
  const held: HeldRequest = { deliver: () => undefined, discard: () => undefined };
  const seen = new Set<number | undefined>();
  const holding = (one: RelayedOperation): Outcome => {
    seen.add(one.lateArrival?.beforeRequest);
    one.broken = one.planned;
    one.held = one.planned && held;
    return sending(requests)(one);
  };

  for (let round = 0; round < 3; round += 1) pointsOf(clients, false, holding);

  expect(seen).toEqual(new Set(arrivals));
});

test("until a connection was closed, most writes are hit, so that a slow load confirms the fault", () => {
  expect(pointsOf(under("closed-connections").clients, false, sending(1)).length).toBeGreaterThan(20);
});

test("no connection is closed between two requests of a client that opens one for each", () => {
  expect(pointsOf(under("closed-connections").clients, false, sending(2, 1))).toContain("closed-after-answer");
  expect(pointsOf(under("closed-connections").clients, false, sending(2, 2))).not.toContain("closed-after-answer");
});

test("a client that only fails behind its relay, and never dials it, gets no further one", () => {
  const { clients } = under("lost-answers");
  pointsOf(clients, false, (one) => {
    one.end = () => {
      one.problem = "it uses UDP";
    };
    return "info";
  });
  expect(clients.counts(n1)).toMatchObject({ bypassed: 20, relayProblem: "it uses UDP" });
  clients.trouble([n1], { how: "break", fault: "late-requests" });
  expect(clients.breakerFor(n1)).toBeNull();
});

test("a silence that the end of the fault lifts in time is no break", () => {
  const { clients, put } = under("silent-connections");
  const endingTheFault = (one: RelayedOperation): undefined => {
    one.requests.push(Buffer.from("put"));
    one.hasWaitedOutSilence = one.planned !== null;
    if (one.planned !== null) clients.trouble([n1], null);
  };
  while (!put(0, "ok", endingTheFault));
  expect(clients.counts(n1).broken).toBe(0);
});

/** The breaks that are planned for 4,000 puts of two requests, whose library retries with three further ones. */
function plannedBreaks(ifHit: Outcome) {
  const { put } = under("lost-answers");
  const operations: RelayedOperation[] = [];
  const play = (relayed: RelayedOperation): undefined => {
    const count = relayed.planned === null ? 2 : relayed.planned.request + 3;
    relayed.requests.push(...Array.from({ length: count }, () => Buffer.from("put")));
    operations.push(relayed);
  };
  for (let count = 0; count < 4_000; count += 1) put(0, ifHit, play);

  return {
    single: operations.filter(({ planned, plannedAgain }) => planned !== null && plannedAgain === null),
    double: operations.flatMap(({ planned, plannedAgain }) =>
      plannedAgain === null ? [] : `${planned?.request} ${plannedAgain.request}`,
    ),
  };
}

test("each request of a retry is broken after each first break, before any such pair is repeated", () => {
  expect(plannedBreaks("ok").double.slice(0, 6).toSorted()).toEqual(["1 2", "1 3", "1 4", "2 3", "2 4", "2 5"]);
});

test("three of four writes still get a single break, whose retry gets through", () => {
  expect(plannedBreaks("ok").single.length / 4_000).toBeCloseTo(0.75, 1);
});

test("a library that gives up at a break never gets a second one", () => {
  expect(plannedBreaks("info").double).toEqual([]);
});
