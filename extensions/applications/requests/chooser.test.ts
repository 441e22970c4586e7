// A simulated worker fetches jobs on a virtual clock. After a break, it pauses, logs in, and begins again.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { RequestChooser } from "./chooser.js";
import { link, recordingTrace } from "./testing/recording-trace.js";
import type { SharedStates } from "../../../run/execute/observer.js";

interface Scenario {
  readonly wanted?: readonly string[];
  readonly shared?: SharedStates;
  /** After a break, the worker takes the same job again. */
  readonly retries?: boolean;
  /** The requests without an id that follow each job. */
  readonly afterJob?: readonly string[];
}

function firstHits(count: number, { wanted, shared, retries = false, afterJob = [] }: Scenario = {}) {
  let nowMs = 0;
  let job = 1;
  const { trace } = recordingTrace(() => nowMs);
  trace.kinds.shared = shared ?? null;
  trace.kinds.share();

  const chooser = new RequestChooser({ trace, link, breakages: ["answer-lost"], wanted, random: createRandom(1) });
  const hits: { kind: string; ids: readonly number[]; isRetry: boolean }[] = [];
  let connection = trace.nextNumber();

  function passes(kind: string, ...ids: number[]): boolean {
    nowMs += 10;
    const sighting = { kind, moment: "answer", connection, ids, hasData: false } as const;
    trace.learn(link, sighting);

    // The fault begins after the first job.
    const choice = job === 1 ? null : chooser.choose(sighting);
    if (choice !== null) hits.push({ kind, ids, isRetry: choice.isRetry });
    return choice === null;
  }
  const hasTime = () => nowMs < 600_000;
  const doesJob = () =>
    passes("PING") &&
    passes("PING") &&
    passes("FETCH") &&
    passes("FETCH", job) &&
    passes("ACK", job) &&
    afterJob.every((kind) => passes(kind));

  while (hits.length < count && hasTime()) {
    connection = trace.nextNumber();
    if (passes("login")) while (hasTime() && doesJob()) job += 1;
    if (!retries) job += 1;
    nowMs += 1_000;
  }
  trace.kinds.share();
  return hits;
}

const kindsOf = (hits: readonly { kind: string }[]) => hits.map(({ kind }) => kind);

test("each kind is hit before any is repeated, and those with work come first", () => {
  const kinds = kindsOf(firstHits(4));

  expect(kinds.slice(0, 2)).toEqual(["FETCH", "ACK"]);
  expect(kinds.slice(2).toSorted()).toEqual(["PING", "login"]);
});

test("a statement that writes comes before the reads, although it names no id", () => {
  const afterJob = ["SELECT * FROM users", "UPDATE jobs SET done = ?"];

  expect(kindsOf(firstHits(3, { afterJob }))).toEqual(["FETCH", "ACK", "UPDATE jobs SET done = ?"]);
});

test("a fetch is never hit when it has found nothing", () => {
  const fetches = firstHits(60).filter(({ kind }) => kind === "FETCH");

  expect(fetches.length).toBeGreaterThan(10);
  expect(fetches.filter(({ ids }) => ids.length === 0)).toEqual([]);
});

test("later rounds break the retry at each of its requests", () => {
  const ofRetries = firstHits(100, { retries: true }).filter(({ isRetry }) => isRetry);

  expect(new Set(kindsOf(ofRetries))).toEqual(new Set(["login", "PING", "FETCH", "ACK"]));
});

test("an id is hit twice at most", () => {
  const ids = firstHits(100, { retries: true }).flatMap((hit) => hit.ids);

  expect(Math.max(...ids.map((id) => ids.filter((other) => other === id).length))).toBe(2);
});

test("a kind that the plan names comes first", () => {
  expect(kindsOf(firstHits(1, { wanted: ["ack"] }))).toEqual(["ACK"]);
});

test.each(["ACK", "PING"])("if the named kind has been reworded, the similar %s takes its place", (kind) => {
  expect(kindsOf(firstHits(1, { wanted: [`${kind} jobs`] }))).toEqual([kind]);
});

test("a named kind that never comes does not keep the others from their hits", () => {
  expect(firstHits(3, { wanted: ["NACK"] })).toHaveLength(3);
});

test("the next run of a hunt goes on where the last one has stopped", () => {
  const states = new Map<string, number>();
  const shared: SharedStates = { read: () => states, add: (news) => news.forEach((state) => states.set(state, 1)) };

  expect(kindsOf([...firstHits(1, { shared }), ...firstHits(1, { shared })])).toEqual(["FETCH", "ACK"]);
});

/** The hits of a caller that sends one transaction a second. Only its SELECT may name ids. */
function hitsOfPoller(idsOf: (second: number) => readonly number[]): readonly string[] {
  let nowMs = 0;
  const { trace } = recordingTrace(() => nowMs);
  const chooser = new RequestChooser({ trace, link, breakages: ["request-lost"], random: createRandom(1) });

  return Array.from({ length: 300 }, (_, second) => second).flatMap((second) => {
    nowMs = second * 1_000;
    const isHit = (kind: string): boolean => {
      const sighting = {
        kind,
        moment: "request",
        connection: 0,
        ids: kind === "SELECT" ? idsOf(second) : [],
        hasData: false,
      } as const;
      trace.learn(link, sighting);
      return chooser.choose(sighting) !== null;
    };
    return ["SELECT", "UPDATE", "COMMIT"].find(isHit) ?? [];
  });
}

test("the last statement of a slow poller gets its share of the hits", () => {
  const hits = hitsOfPoller(() => []);

  expect(hits.filter((kind) => kind === "COMMIT").length).toBeGreaterThan(hits.length / 5);
});

test("a job is spared after two hits, even in a batch with new ones, and in statements that do not name it", () => {
  expect(hitsOfPoller((second) => [-1, second])).toHaveLength(2);
});

test("error answers hit only the requests that can get one, and leave most of those alone", () => {
  let nowMs = 0;
  const { trace } = recordingTrace(() => nowMs);
  const chooser = new RequestChooser({ trace, link, breakages: ["error-answer"], random: createRandom(1) });
  const hits: string[] = [];

  const jobCount = 400;
  for (let job = 1; job <= jobCount; job += 1) {
    for (const [kind, errors] of [["SELECT", []] as const, ["INSERT", ["deadlock"]] as const]) {
      nowMs += 25;
      const sighting = { kind, errors, moment: "request", connection: 1, ids: [job], hasData: false } as const;
      trace.learn(link, sighting);
      if (chooser.choose(sighting) !== null) hits.push(kind);
    }
  }

  expect(new Set(hits)).toEqual(new Set(["INSERT"]));
  expect(hits.length).toBeGreaterThan(5);
  expect(hits.length).toBeLessThan(jobCount / 10);
});
