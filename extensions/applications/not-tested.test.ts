// What the verdict on an application lists as not tested.
import { expect, test } from "vitest";
import { judgeRecord } from "../../run/judge/not-tested/testing/records.js";
import { matrixJudged, type CellOutcome } from "./cells/events.js";
import { hit as hitAt, steps } from "./cells/testing/made-up-matrix.js";
import { serviceCalled, type ServiceCall } from "./effects/events.js";
import { requestBroken, requestKindSeen } from "./requests/events.js";

function idsAfter(...calls: readonly Partial<ServiceCall>[]): readonly string[] {
  const call = { caller: "n1", method: "POST", path: "/", ids: [], result: "carried-out" } as const;
  const { notTested } = judgeRecord(
    calls.map((fields) => (time) => [{ time, ...serviceCalled.of({ ...call, ...fields }) }]),
  );
  return notTested.map(({ id }) => id).filter((id) => id === "stored-errors" || id === "key-conflicts");
}

test("stored errors and conflicts are listed for an application with keys, until it has met them", () => {
  const keyed = { idempotency_key: "a" };

  expect(idsAfter({})).toEqual([]);
  expect(idsAfter(keyed)).toEqual(["stored-errors", "key-conflicts"]);
  expect(idsAfter(keyed, { ...keyed, result: "conflict" })).toEqual(["stored-errors"]);
  expect(idsAfter(keyed, { ...keyed, result: "repeat", is_stored_error: true })).toEqual(["key-conflicts"]);
});

test("only a link on which Minos could not name the requests is listed", () => {
  const named = requestKindSeen.of({ link: "api>db", kind: "COMMIT", moment: "request" });
  const unnamed = requestKindSeen.of({
    link: "worker>db",
    kind: "unnamed request 1",
    moment: "request",
    unreadable: "lost-place",
  });
  const entryAfter = (...events: readonly (typeof named)[]) =>
    judgeRecord(events.map((event) => (time) => [{ time, ...event }])).listed("unnamed-requests");

  expect(entryAfter(named)).toBeUndefined();
  expect(entryAfter(named, unnamed)?.message).toMatch(/This holds for worker>db\.$/);
});

test("error answers are listed for each link that could have had one, until it has", () => {
  const seen = (link: string) => requestKindSeen.of({ link, kind: "SET", moment: "request", refusable: true });
  const read = requestKindSeen.of({ link: "api>cache", kind: "GET", moment: "request" });
  const hit = requestBroken.of({
    link: "api>queue",
    kind: "SET",
    caller: "api",
    server: "queue",
    how: "error-answer",
    ids: [],
  });
  const entryAfter = (...events: readonly (typeof read | typeof hit)[]) =>
    judgeRecord(events.map((event) => (time) => [{ time, ...event }])).listed("error-answers");

  expect(entryAfter(read, seen("api>queue"), hit)).toBeUndefined();
  expect(entryAfter(seen("api>queue"), seen("worker>queue"), hit)?.message).toMatch(/This holds for worker>queue\.$/);
});

test("a step of the matrix is listed if none of its cells was tested", () => {
  const resultAt = (step: string, outcome: CellOutcome) => ({
    cell: { hits: [hitAt(step, "request-lost")] },
    way: 0,
    outcome,
    ids: [],
    failed_ids: [],
  });
  const results = [
    resultAt(steps.read, "not-tested"),
    resultAt(steps.enqueue, "passed"),
    resultAt(steps.enqueue, "not-tested"),
  ];
  const { listed } = judgeRecord([(time) => [{ time, ...matrixJudged.of({ ways: [], results, finds: [] }) }]]);

  expect(listed("cells")?.message).toMatch(/This holds for worker>db: SELECT order\.$/);
});
