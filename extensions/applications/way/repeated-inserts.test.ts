// Which ids a made-up application has stored twice.
import { expect, test } from "vitest";
import type { Violation } from "../../../checker/index.js";
import { operation } from "../../../checker/testing/builders.js";
import type { HistoryEvent } from "../../../history/index.js";
import { decodeReport } from "../../../reports/index.js";
import { effectsModel } from "../effects/checker.js";
import { effectsPromised, insertsRepeated } from "../effects/events.js";
import { effectsIn } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { call, failedId, request, sampleApplication } from "../testing/sample-application.js";
import { submissionsWithTwoEffects, repeatedInsertsOf } from "./repeated-inserts.js";

const id = 1_100_000_001;
const insert = (atMs: number, more: Partial<TracedRequest> = {}, kind = "INSERT INTO orders") =>
  request(atMs, kind, { ids: [id], ...more });

/** The submit of an id, which is answered after `lengthMs`. */
const submitOf = (submitted: number, lengthMs = 60_000) => operation(0, "submit", submitted, null, 0, lengthMs * 1e6);

/** The id of `submit` has had two effects, and the next id only one. */
function repeatedAmong(requests: readonly TracedRequest[], submit = submitOf(id), calls: readonly HistoryEvent[] = []) {
  const effects = effectsIn([submit, submitOf(Number(submit.input) + 1)], calls);
  return repeatedInsertsOf(effects.submissions.all.slice(0, 1), effects, requests);
}

test("an id has two effects only if one route has carried it out twice", () => {
  const calls = [call(1, id), call(2, id, { route: "POST /mails" }), call(3, id + 1), call(4, id + 1)];

  const effects = effectsIn([submitOf(id), submitOf(id + 1)], calls);

  expect(submissionsWithTwoEffects(effects)).toMatchObject([{ id: String(id + 1) }]);
});

test.each<readonly [string, Partial<TracedRequest>, readonly boolean[]]>([
  ["certainly stored twice if only the answer to its first insert was lost", { broken: "answer-lost" }, [true]],
  ["perhaps stored twice if the server has never answered the first", { answer: undefined }, [false]],
  ["perhaps stored twice if the first was in a transaction", { transaction: 1 }, [false]],
  ["stored once if the first has never arrived", { broken: "request-lost", answer: undefined }, []],
  ["stored once if the first has failed", { answer: { time: 0, summary: "error 40001" } }, []],
])("an id is %s", (_, first, certainties) => {
  const repeated = repeatedAmong([insert(1, first), insert(2)]);

  expect(repeated.map(({ is_certain: isCertain }) => isCertain)).toEqual(certainties);
});

test("a second insert that the database has ignored does not count", () => {
  expect(repeatedAmong([insert(1), insert(2, { answer: { time: 0, summary: "0 rows" } })])).toEqual([]);
});

test("an insert that belongs to each try of a job does not count", () => {
  const attempts = [2, 4].map((atMs) => insert(atMs, {}, "INSERT INTO attempts"));

  expect(repeatedAmong([insert(1), ...attempts], submitOf(id), [call(3, id), call(5, id)])).toEqual([]);
});

test("a worker that inserts its job again for a retry has not stored the id twice", () => {
  expect(repeatedAmong([insert(1, { caller: "api" }), insert(5_000)])).toEqual([]);
});

test("an insert that healthy ids have twice too does not count", () => {
  const ofHealthyId = [3, 4].map((atMs) => insert(atMs, { ids: [id + 1] }));

  expect(repeatedAmong([insert(1), insert(2), ...ofHealthyId])).toEqual([]);
});

test("a repeated insert counts although another table has got the id first", () => {
  const repeated = repeatedAmong([insert(1, {}, "INSERT INTO audit"), insert(2), insert(3)]);

  expect(repeated).toMatchObject([{ kind: "INSERT INTO orders" }]);
});

test("the inserts of a worker do not count, whether Minos has seen the id in the queue or not", () => {
  const enqueue = request(1, "LPUSH jobs", { caller: "api", ids: [id] });

  expect(repeatedAmong([enqueue, insert(2), insert(3)])).toEqual([]);
  expect(repeatedAmong([insert(2), insert(3)], submitOf(id, 1))).toEqual([]);
});

test("an upsert may be repeated", () => {
  const upserts = [1, 2].map((atMs) =>
    insert(atMs, {}, "INSERT INTO orders ON CONFLICT (mail) DO UPDATE SET state = ?"),
  );

  expect(repeatedAmong(upserts)).toEqual([]);
});

test("the story of an id that was stored twice begins at the insert whose answer was lost", () => {
  const ofApi = { caller: "api", connection: 0, ids: [failedId] };
  const inserts = [insert(2_002, { ...ofApi, broken: "answer-lost" }), insert(2_004, ofApi)];
  const repeated = {
    id: String(failedId),
    kind: "INSERT INTO orders",
    from_ns: 2_002e6,
    to_ns: 2_005e6,
    is_certain: true,
  };
  const calls = [
    call(2_100, failedId, { idempotency_key: "order-1", trouble: "lose-answer" }),
    call(2_200, failedId, { idempotency_key: "order-2" }),
  ];

  const run = sampleApplication([...inserts, ...calls, { time: 4e10, ...insertsRepeated.of({ inserts: [repeated] }) }]);
  const { story } = decodeReport(run);

  expect(story?.circumstances[1]).toMatch(/api sent `INSERT INTO orders`, whose answer Minos dropped/);
  expect(story?.advice.join()).toContain("a second one needs a unique constraint");
});

test("a verdict shows an id that was stored twice, even after many duplicates of another flaw", () => {
  const ids = Array.from({ length: 30 }, (_, index) => id + index);
  const lastId = id + 29;
  const operations = ids.map((each, index) => operation(0, "submit", each, null, index * 1e9, index * 1e9 + 1e6));
  const inserts = repeatedAmong(
    [insert(29_001, { ids: [lastId] }), insert(29_002, { ids: [lastId] })],
    submitOf(lastId),
  );
  const events = [
    { time: 0, ...effectsPromised.of({ delivery: "exactly-once", ordered: false, source: "service" }) },
    ...ids.flatMap((each, index) => [
      call(index * 1_000 + 100, each, { idempotency_key: `${each}-a`, trouble: "lose-answer" }),
      call(index * 1_000 + 200, each, { idempotency_key: `${each}-b` }),
    ]),
    { time: 4e10, ...insertsRepeated.of({ inserts }) },
  ];

  const { violations } = effectsModel.checker.check({ mode: "run", initial: null, faults: [], operations, events });

  expect(new Set((violations as readonly Violation[]).map(({ window }) => window?.site))).toEqual(
    new Set(["at POST /charges with a new idempotency key", "at a repeated INSERT INTO orders"]),
  );
});
