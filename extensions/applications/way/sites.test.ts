// Where ids are lost in a made-up application. A worker takes a job from a queue, reads its order, and calls the outside service.
import { describe, expect, test } from "vitest";
import type { Violation } from "../../../checker/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { historyOf } from "../../../checker/testing/events-of.js";
import type { HistoryEvent } from "../../../history/index.js";
import { effectsModel } from "../effects/checker.js";
import { effectsAwaited, effectsPromised, lossesLocated } from "../effects/events.js";
import { effectsIn } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { call, request } from "../testing/sample-application.js";
import { eventsOfDamage } from "./damage.js";
import { sitesOfLosses } from "./sites.js";

type Happening = TracedRequest | HistoryEvent;
/** Makes one step of the way of an id, at a given time. */
type Step = (atMs: number, id: number) => Happening;

const select = "SELECT mail FROM orders WHERE id = ?";
const sends =
  (kind: string, more: Partial<TracedRequest> = {}): Step =>
  (atMs, id) =>
    request(atMs, kind, { ids: [id], ...more });
const withAnswer = (summary: string) => ({ answer: { time: 0, summary } });

const insert = sends("INSERT INTO orders", { caller: "api" });
const enqueue = sends("LPUSH jobs", { caller: "api", server: "queue" });
const dequeue = sends("BRPOP jobs", { server: "queue" });
const read = sends(select);
const claim = sends("UPDATE orders SET taken");
const cancel = sends("UPDATE orders SET cancelled");
const readNothing = sends(select, withAnswer("0 rows"));
const refusedCall: Step = (atMs, id) => call(atMs, id, { trouble: "refuse", result: "refused" });
const death: Step = (atMs) => ({ type: "node", time: atMs * 1e6, node: "worker", what: "exited" }) as HistoryEvent;

const queued = [insert, enqueue, dequeue];
const healthyWay = [...queued, read, call];

/** A run with ten ids on the healthy way, and then one for each of `lostWays`. Each id has ten seconds to itself. */
function runWith(lostWays: readonly (readonly Step[])[], healthy: readonly Step[] = healthyWay) {
  const ways = [...Array.from({ length: 10 }, () => healthy), ...lostWays];
  const idOf = (index: number): number => 1_100_000_000 + index;
  const submits = ways.map((_, index) => operation(0, "submit", idOf(index), null, index * 1e10, index * 1e10 + 1e6));
  const happenings = ways.flatMap((way, index) =>
    way.map((step, place) => step(index * 10_000 + 200 * (place + 1), idOf(index))),
  );

  const events = [
    { time: 0, ...effectsPromised.of({ delivery: "at-least-once", ordered: false, source: "service" }) },
    ...happenings.filter((happening) => "type" in happening),
  ];
  const requests = happenings.filter((happening) => "server" in happening);
  return { submits, events, requests, sites: sitesOfLosses(effectsIn(submits, events), requests, events) };
}

const sitesOf = (...args: Parameters<typeof runWith>) => runWith(...args).sites.map(({ site }) => site);

test("an order that is cancelled unread has one site, whether its request, its answer or its database was lost", () => {
  const afterwards = [cancel, dequeue, readNothing];
  const lostRequest = [...queued, sends(select, { broken: "request-lost", answer: undefined }), ...afterwards];
  const lostAnswer = [...queued, sends(select, { broken: "answer-lost" }), ...afterwards];

  expect(sitesOf([lostRequest, lostAnswer, [...queued, ...afterwards]])).toEqual([`at ${select}`]);
});

test("an answer that seems to have arrived is the site if its connection has ended there, and no call has followed", () => {
  const lastOfConnection = sends(select, { connection: 2 });
  const ping: Step = (atMs) => request(atMs, "empty statement", { connection: 2 });

  expect(sitesOf([[...queued, lastOfConnection, cancel]])).toEqual([`at ${select}`]);
  expect(sitesOf([[...queued, lastOfConnection, ping, cancel]])).toEqual(["before POST /charges"]);
  expect(sitesOf([[...queued, lastOfConnection]])).toEqual(["before POST /charges"]);
  expect(sitesOf([[...queued, lastOfConnection, refusedCall, cancel]])).toEqual(["at a failed POST /charges"]);
});

test("the end of a connection does not move the site if the worker opens one for each job", () => {
  const readOnce: Step = (atMs, id) => request(atMs, select, { ids: [id], connection: id });
  const healthy = [...queued, readOnce, call];

  expect(sitesOf([[...queued, readOnce, cancel]], healthy)).toEqual(["before POST /charges"]);
});

test("an id that is given up after a refusal is lost at that call, although its job comes again", () => {
  expect(sitesOf([[...queued, read, refusedCall, cancel, dequeue, readNothing]])).toEqual([
    "at a failed POST /charges",
  ]);
});

test("a worker that dies just after a refusal has lost the id by its death", () => {
  expect(sitesOf([[...queued, read, refusedCall, death]])).toEqual(["at BRPOP jobs"]);
});

test("an id that is given up after a refusal is lost at that call, although its worker dies in the next delivery", () => {
  expect(sitesOf([[...queued, read, refusedCall, cancel, dequeue, death]])).toEqual(["at a failed POST /charges"]);
});

test("the death of a worker that was only notified of a given-up id does not move the site", () => {
  const notifies = (caller: string) => sends("NOTIFY jobs", { caller, pushed: true, answer: undefined });
  const announced = [insert, enqueue, notifies("worker"), notifies("worker-2")];
  const byEitherWorker =
    (step: Step): Step =>
    (atMs, id) => ({ ...step(atMs, id), caller: id % 2 === 0 ? "worker" : "worker-2" });
  const deathOfSecond: Step = (atMs, id) => ({ ...death(atMs, id), node: "worker-2" }) as HistoryEvent;
  const healthy = [...announced, byEitherWorker(dequeue), byEitherWorker(read), call];

  const sites = sitesOf([[...announced, dequeue, read, refusedCall, cancel, deathOfSecond]], healthy);

  expect(sites).toEqual(["at a failed POST /charges"]);
});

test("a death after a failed call does not name the bug if that call alone has lost another id", () => {
  const givenUp = [...queued, read, refusedCall, cancel];

  expect(sitesOf([[...queued, read, refusedCall, death], givenUp])).toEqual([
    "at a failed POST /charges",
    "at BRPOP jobs",
  ]);
});

test("a refusal that an id has survived is not its site", () => {
  expect(sitesOf([[...queued, read, refusedCall, dequeue, read, death]])).toEqual(["at BRPOP jobs"]);
});

test("a worker that dies loses its job at its last write, whatever it has read since", () => {
  expect(
    sitesOf([
      [...queued, death],
      [...queued, read, death],
    ]),
  ).toEqual(["at BRPOP jobs"]);
});

test("a worker that dies before any write with the id has one site, whether it has read the id or not", () => {
  expect(sitesOf([[insert], [insert, read, death]], [insert, read, call])).toEqual([`before ${select}`]);
});

test("a death after a write has the site of a lost answer to that write", () => {
  const lostAnswer = [...queued, sends("UPDATE orders SET taken", { broken: "answer-lost" })];

  expect(sitesOf([[...queued, claim, death], lostAnswer], [...queued, claim, call])).toEqual([
    "at UPDATE orders SET taken",
  ]);
});

test("a death after the worker has given the id up does not move the site", () => {
  expect(sitesOf([[...queued, cancel, death]])).toEqual([`at ${select}`]);
});

test("an id that was never stored, and one that was never enqueued, have different sites, in the order of the ids", () => {
  expect(sitesOf([[], [insert], [insert]])).toEqual(["at INSERT INTO orders", "at LPUSH jobs"]);
});

test("a queue that loses a job, a worker that dies with one, and a worker that drops one are three sites", () => {
  const sites = sitesOf([
    [insert, enqueue],
    [...queued, death],
    [...queued, read, cancel],
  ]);

  expect(sites).toEqual(["before BRPOP jobs", "at BRPOP jobs", "before POST /charges"]);
});

test("a job that is slow keeps its site if the worker dies in it, but one that the worker has long left does not", () => {
  const lateDeath: Step = (atMs, id) => death(atMs + 5_000, id);
  const otherCall: Step = (atMs) => call(atMs + 3_000, 1_100_000_000);

  expect(sitesOf([[...queued, lateDeath]])).toEqual(["at BRPOP jobs"]);
  expect(sitesOf([[...queued, otherCall, lateDeath]])).toEqual([`at ${select}`]);
});

test("a call that was refused and then succeeded is not the site of a loss on another route", () => {
  const mail: Step = (atMs, id) => call(atMs, id, { route: "POST /mails" });

  expect(sitesOf([[...queued, read, refusedCall, call]], [...healthyWay, mail])).toEqual(["before POST /mails"]);
});

test("an id that Minos has not recognised in the queue is not lost there if a worker has had it", () => {
  expect(sitesOf([[insert, cancel, readNothing]])).toEqual([`at ${select}`]);
});

test("no loss has a site if Minos sees the ids only in the calls", () => {
  expect(sitesOf([[refusedCall]], [call])).toEqual([]);
});

test("a verdict shows a rare site beside a frequent one", () => {
  const { submits, events, sites } = runWith([...Array.from({ length: 400 }, () => [insert]), []]);
  const waitInVain = { time: 1e13, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) };
  const history = historyOf(submits, [...events, waitInVain, { time: 1e13, ...lossesLocated.of({ sites }) }]);
  const recorded = {
    mode: "run",
    initial: null,
    faults: [],
    operations: [...history],
    events: [...history.events],
  } as const;

  const violations = effectsModel.checker.check(recorded).violations as readonly Violation[];

  expect(violations.slice(0, 2).map(({ window }) => window?.site)).toEqual(["at LPUSH jobs", "at INSERT INTO orders"]);
  expect(violations[0]?.window?.requestOfSite).toBe("LPUSH jobs");
  expect(violations[0]?.message).toContain("Compared with the healthy ids, its way ended at LPUSH jobs.");
});

test("a run that has waited in vain gets the event with the sites of its losses", async () => {
  const { submits, events, requests } = runWith([[...queued, read, refusedCall]]);
  const wait = { time: 2e11, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) };

  const made = await eventsOfDamage(historyOf(submits, [...events, wait]), { storedRequests: async () => requests });

  expect(made).toEqual([
    lossesLocated.of({ sites: [{ site: "at a failed POST /charges", step: "POST /charges", ids: ["1100000010"] }] }),
  ]);
});

/** The first site of each of three runs of one hunt, which all lose their ids in these ways. */
async function firstSitesOfHunt(lostWays: readonly (readonly Step[])[]) {
  const { submits, events, requests } = runWith(lostWays);
  const wait = { time: 2e11, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) };
  const counts = new Map<string, number>();
  const sharedStates = {
    read: () => counts,
    add: (states: readonly string[]) => states.forEach((state) => counts.set(state, (counts.get(state) ?? 0) + 1)),
  };

  const firstSites = [];
  for (let run = 0; run < 3; run += 1) {
    const history = historyOf(submits, [...events, wait]);
    const made = await eventsOfDamage(history, { storedRequests: async () => requests }, sharedStates);
    firstSites.push(lossesLocated.in(made.map((event) => ({ time: 0, ...event })))[0]?.detail.sites[0]?.site);
  }
  return firstSites;
}

test("two flaws that always come together take turns at naming the runs of a hunt", async () => {
  const sites = await firstSitesOfHunt([
    [...queued, read, refusedCall],
    [...queued, cancel],
  ]);

  expect(sites).toEqual(["at a failed POST /charges", `at ${select}`, "at a failed POST /charges"]);
});

test("two flaws take turns although a monitor has listed the ids of both", async () => {
  const listsBoth: Step = (atMs, id) => request(atMs, "SELECT mail FROM orders", { caller: "api", ids: [id, id + 1] });

  const sites = await firstSitesOfHunt([
    [...queued, read, refusedCall, listsBoth],
    [...queued, cancel],
  ]);

  expect(sites).toEqual(["at a failed POST /charges", `at ${select}`, "at a failed POST /charges"]);
});

test("an id that was taken in one request with a lost one never names a run", async () => {
  const takesBoth: Step = (atMs, id) => request(atMs, "BRPOP jobs", { server: "queue", ids: [id, id + 1] });

  const sites = await firstSitesOfHunt([
    [insert, enqueue, takesBoth, read, refusedCall],
    [insert, enqueue],
  ]);

  expect(new Set(sites)).toEqual(new Set(["at a failed POST /charges"]));
});

test("an id that may only have waited behind a lost one never names a run", async () => {
  const sites = await firstSitesOfHunt([
    [...queued, read, refusedCall],
    [...queued, read],
  ]);

  expect(new Set(sites)).toEqual(new Set(["at a failed POST /charges"]));
});

describe("a lock that nobody releases", () => {
  const lock = sends("SETNX lock", { server: "queue", ...withAnswer("1") });
  const lockInVain = sends("SETNX lock", { server: "queue", ...withAnswer("0") });
  const lockUnanswered = sends("SETNX lock", { server: "queue", broken: "answer-lost" });
  const lostRead = sends(select, { broken: "request-lost", answer: undefined });
  const lostRelease = sends("DEL lock", { server: "queue", broken: "request-lost", answer: undefined });
  const deathOfApi: Step = (atMs, id) => ({ ...death(atMs, id), node: "api" });

  test.each([
    ["its worker has died with it", [insert, lock, read, death, lockInVain]],
    ["the answer that granted it was lost", [insert, lockUnanswered, lockInVain]],
    ["Minos has not seen the id in the request that took it", [insert, read, death, lockInVain]],
    ["its release was lost after a failed read", [insert, lock, lostRead, lostRelease, lockInVain]],
    ["its release was lost after a failed call", [insert, lock, read, refusedCall, lostRelease, lockInVain]],
    ["the web server has died after the id had reached a worker", [insert, lockUnanswered, deathOfApi, lockInVain]],
  ])("is the site if %s", (_, way) => {
    expect(sitesOf([way], [insert, lock, read, call])).toEqual(["at SETNX lock"]);
  });

  test("is the site although Minos has recognised only every second id in the requests that took it", () => {
    const lockByKey: Step = (atMs, id) => ({ ...lock(atMs, id), ids: id % 2 === 0 ? [id] : [] });
    const way = [insert, lock, lostRead, lostRelease, lockInVain];

    expect(sitesOf([way], [insert, lockByKey, read, call])).toEqual(["at SETNX lock"]);
  });

  test("is the site although its worker has acknowledged the delivery that it turned away", () => {
    const way = [...queued, lock, read, refusedCall, dequeue, lockInVain, sends("XACK jobs")];

    expect(sitesOf([way], [...queued, lock, read, call])).toEqual(["at SETNX lock"]);
  });

  test.each([
    ["has cancelled the order", cancel],
    ["has cancelled the order, and lost the answer", sends("UPDATE orders SET cancelled", { broken: "answer-lost" })],
    ["has sent the same statement again, as for a cancellation", lock],
  ])("is not the site if its worker %s", (_, write) => {
    const way = [insert, lock, lostRead, write, lockInVain];

    expect(sitesOf([way], [insert, lock, read, call])).toEqual([`at ${select}`]);
  });

  test("is not the site if it has only turned a second worker away while the first went on", () => {
    const ofSecondWorker: Step = (atMs, id) => ({ ...lockInVain(atMs, id), caller: "worker-2" });
    const way = [insert, lock, ofSecondWorker, read, refusedCall];

    expect(sitesOf([way], [insert, lock, read, call])).toEqual(["at a failed POST /charges"]);
  });

  test("may be a row whose second insert fails", () => {
    const insertKey = sends("INSERT INTO claims");
    const insertInVain = sends("INSERT INTO claims", withAnswer("error 23505"));
    const way = [insert, insertKey, read, refusedCall, insertInVain];

    expect(sitesOf([way], [insert, insertKey, read, call])).toEqual(["at INSERT INTO claims"]);
  });
});

test("an acknowledgement that comes too late is not taken for a refused lock", () => {
  const acknowledge = sends("HDEL unacked", { server: "queue" });
  const acknowledgeLate = sends("HDEL unacked", { server: "queue", ...withAnswer("0") });
  const way = [...queued, acknowledgeLate, dequeue, acknowledge, readNothing];

  expect(sitesOf([way], [...queued, acknowledge, read, call])).toEqual([`at ${select}`]);
});

test("a worker that dies after it has enqueued a retry has not lost the id by its death", () => {
  const enqueueRetry = sends("LPUSH jobs", { server: "queue" });

  const sites = sitesOf([[...queued, cancel, enqueueRetry, death, dequeue, readNothing]]);

  expect(sites).toEqual([`at ${select}`]);
});

test.each([
  ["only every second id makes", (id: number) => (id % 2 === 0 ? "SET hint" : `SET hint-${id}`), () => true],
  ["seldom names an id", () => "SET hint", (id: number) => id % 5 === 0],
])("a request that %s is no step of the usual way", (_, kindOf, namesId) => {
  const hint: Step = (atMs, id) => request(atMs, kindOf(id), { ids: namesId(id) ? [id] : [] });

  expect(sitesOf([[...queued, cancel]], [...queued, hint, read, call])).toEqual([`at ${select}`]);
});

test("a step in which Minos often misses the id is not the site of an id that has come further", () => {
  const progress: Step = (atMs, id) => request(atMs, "SET progress", { ids: id % 2 === 1 ? [id] : [] });
  const lostRead = sends(select, { broken: "request-lost", answer: undefined });

  const sites = sitesOf([[...queued, progress, lostRead, cancel]], [...queued, progress, read, call]);

  expect(sites).toEqual([`at ${select}`]);
});

describe("a job that has left its queue, but has never reached the worker, is lost at the request that fetches it", () => {
  const lastOfConnection = sends("BRPOP jobs", { server: "queue", connection: 2 });
  const nextPoll: Step = (atMs) => request(atMs, "BRPOP jobs", { server: "queue", connection: 3 });
  const openPoll = (atMs: number) => request(atMs, "BRPOP jobs", { server: "queue", connection: 2, answer: undefined });
  const unansweredPoll = [openPoll, nextPoll];
  const enqueueWith = (more: Partial<TracedRequest>) =>
    sends("LPUSH jobs", { caller: "api", server: "queue", ...more });
  const refusedDuplicate = enqueueWith(withAnswer("0"));

  test("if its connection has ended at the answer, unless the worker has named the id afterwards", () => {
    expect(sitesOf([[insert, enqueue, lastOfConnection, nextPoll]])).toEqual(["at BRPOP jobs"]);
    expect(sitesOf([[insert, enqueue, lastOfConnection, nextPoll, cancel]])).toEqual([`at ${select}`]);
  });

  test("if such a request has got no answer just then, unless the queue has died and may have lost the job", () => {
    const deathOfQueue: Step = (atMs, id) => ({ ...death(atMs, id), node: "queue" }) as HistoryEvent;

    expect(sitesOf([[insert, enqueue, ...unansweredPoll]])).toEqual(["at BRPOP jobs"]);
    expect(sitesOf([[insert, enqueue, ...unansweredPoll, deathOfQueue]])).toEqual(["before BRPOP jobs"]);
    expect(sitesOf([[insert, enqueue, nextPoll]])).toEqual(["before BRPOP jobs"]);
  });

  test("but not if that request has never arrived, or its worker had died before, or has never asked again", () => {
    const withheldPoll: Step = (atMs) => ({ ...openPoll(atMs), broken: "request-withheld" });

    expect(sitesOf([[insert, enqueue, withheldPoll, nextPoll]])).toEqual(["before BRPOP jobs"]);
    expect(sitesOf([[openPoll, death, insert, enqueue, nextPoll]])).toEqual(["before BRPOP jobs"]);
    expect(sitesOf([[insert, enqueue, openPoll]])).toEqual(["before BRPOP jobs"]);
  });

  test("although the worker has reconnected just before the job came, because the queue may still serve the old connection", () => {
    expect(sitesOf([[openPoll, nextPoll, insert, enqueue]])).toEqual(["at BRPOP jobs"]);
  });

  test("also by a worker that no healthy id has passed", () => {
    const ofStandby = sends("BRPOP jobs", { caller: "worker-2", server: "queue", broken: "answer-lost" });

    expect(sitesOf([[insert, enqueue, ofStandby]])).toEqual(["at BRPOP jobs"]);
  });

  test("although the queue has refused a second submit of the id", () => {
    expect(sitesOf([[insert, enqueue, lastOfConnection, nextPoll, refusedDuplicate]])).toEqual(["at BRPOP jobs"]);
    expect(sitesOf([[insert, enqueue, ...unansweredPoll, refusedDuplicate]])).toEqual(["at BRPOP jobs"]);
  });

  test("although the web server has not learned that the queue had stored the job", () => {
    const lostAnswer = enqueueWith({ broken: "answer-lost" });
    const unanswered = enqueueWith({ answer: undefined });

    expect(sitesOf([[insert, lostAnswer, ...unansweredPoll]])).toEqual(["at BRPOP jobs"]);
    expect(sitesOf([[insert, unanswered, ...unansweredPoll, refusedDuplicate]])).toEqual(["at BRPOP jobs"]);
    expect(sitesOf([[insert, unanswered, ...unansweredPoll]])).toEqual(["at LPUSH jobs"]);
  });
});
