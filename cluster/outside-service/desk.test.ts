// What the outside service makes of calls, with and without faults.
import { expect, test } from "vitest";
import type { ServiceCall } from "../../history/index.js";
import { Desk } from "./desk.js";
import { idsIn, type ServiceRequest } from "./ledger.js";

const id = 1_100_000_042;

function openDesk() {
  const desk = new Desk();
  const calls: ServiceCall[] = [];
  /** The status of each answer, or null for a connection that was closed. */
  const statuses: (number | null)[] = [];
  desk.onCall = (call) => calls.push(call);

  const call = (fields: Partial<ServiceRequest> = {}): void => {
    const request = { caller: "n1", method: "POST", target: `/charges/${id}`, headers: {}, body: "", ...fields };
    desk.take(request, (answer) => statuses.push(answer?.status ?? null));
  };
  return { desk, call, calls, statuses, results: () => calls.map(({ result }) => result) };
}

const withKey = (key: string) => ({ headers: { "x-idempotency-key": key } });

test.each([
  ["in a path", `/charges/${id}`],
  ["behind a prefix", `order=pay_${id}&cents=999`],
  ["behind its key and a dot", `orders.k0.${id}`],
  ["in JSON", `{"metadata":{"id":${id}}}`],
  ["in JSON inside a form", `payload=%7B%22id%22%3A${id}%7D`],
  ["at the start of a line of a JSON string", `"Dear customer,\\n${id} has shipped."`],
  ["only once if it is named twice", `/charges/${id}?id=${id}`],
])("an id is found %s", (_, text) => {
  expect(idsIn(text)).toEqual([id]);
});

test.each([
  ["a time stamp of today", "1798700000"],
  ["a part of a longer number", `${id}000`],
  ["a part of a hash", `a${id}f`],
  ["a fraction", `0.${id}`],
])("%s is no id", (_, text) => {
  expect(idsIn(text)).toEqual([]);
});

test("a call is carried out once for each idempotency key, and each time without one", () => {
  const { call, results } = openDesk();

  for (const fields of [withKey("a"), withKey("a"), withKey("b"), {}, {}]) call(fields);

  expect(results()).toEqual(["carried-out", "repeat", "carried-out", "carried-out", "carried-out"]);
});

test.each<[string, (key: string) => Partial<ServiceRequest>]>([
  ["a field of JSON", (key) => ({ body: `{"idempotencyKey": "${key}", "sent": ${Math.random()}}` })],
  ["a field of a form", (key) => ({ body: `idempotency_key=${key}&sent=${Math.random()}` })],
  ["a part of the query", (key) => ({ target: `/charges/${id}?idempotency_token=${key}` })],
  ["a header behind a setting", (key) => ({ headers: { "idempotency-ttl": "60", "idempotency-key": key } })],
])("an idempotency key may be %s", (_, fieldsWith) => {
  const { call, results } = openDesk();

  for (const key of ["a", "a", "b"]) call(fieldsWith(key));

  expect(results()).toEqual(["carried-out", "repeat", "carried-out"]);
});

test("a service that ignores keys carries a repeated call out again", () => {
  const { desk, call, results } = openDesk();
  desk.ledger.honoursKeys = false;

  call(withKey("a"));
  call(withKey("a"));

  expect(results()).toEqual(["carried-out", "carried-out"]);
});

test("a lookup has no effect, and finds an id only after its call", () => {
  const { call, results, statuses } = openDesk();

  for (const method of ["GET", "POST", "GET"]) call({ method });

  expect(results()).toEqual(["lookup", "carried-out", "lookup"]);
  expect(statuses).toEqual([404, 200, 200]);
});

test("a call whose answer is lost has had its effect, and the next call gets through", () => {
  const { desk, call, calls, statuses } = openDesk();
  const fault = desk.disturb("lose-answer");

  call();
  call();

  expect(calls[0]).toMatchObject({ result: "carried-out", trouble: "lose-answer" });
  expect(statuses).toEqual([null, 200]);
  expect(fault.disturbedCount).toBe(1);
});

test("a refused call does not use up its idempotency key", () => {
  const { desk, call, results, statuses } = openDesk();
  const fault = desk.disturb("refuse");

  call(withKey("a"));
  fault.end();
  call(withKey("a"));

  expect(results()).toEqual(["refused", "carried-out"]);
  expect(statuses).toEqual([503, 200]);
});

test("only one caller is held, and its calls are carried out in turn before and after the wait", () => {
  const { desk, call, calls, statuses } = openDesk();
  desk.disturb("hold");

  for (const caller of ["n1", "n1", "n2"]) call({ caller });
  expect(calls.map(({ caller }) => caller)).toEqual(["n1", "n2"]);
  expect(statuses).toHaveLength(1);

  desk.endAllFaults();
  expect(calls.map(({ caller }) => caller)).toEqual(["n1", "n2", "n1"]);
  expect(statuses).toEqual([200, 200, 200]);
});
