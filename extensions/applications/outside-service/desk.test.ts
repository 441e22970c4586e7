// What the outside service makes of calls, with and without faults.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { Desk } from "./desk.js";
import type { ProviderSettings } from "./ledger.js";
import { idsIn, type ServiceRequest } from "./request.js";
import { problemOfRoutes } from "./routes.js";
import type { ServiceCall } from "../effects/events.js";

const id = 1_100_000_042;

function openDesk(settings: Partial<ProviderSettings> = {}) {
  const desk = new Desk();
  desk.ledger.settings = { ...desk.ledger.settings, ...settings };
  const calls: ServiceCall[] = [];
  /** The status of each answer, or null for a connection that was closed. */
  const statuses: (number | null)[] = [];
  desk.onCall = (call) => calls.push(call);

  const call = async (fields: Partial<ServiceRequest> = {}) => {
    const request = { caller: "n1", method: "POST", target: `/charges/${id}`, headers: {}, body: "", ...fields };
    const answer = await desk.take(request);
    statuses.push(answer?.status ?? null);
    return answer;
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

test("a call is carried out once for each idempotency key, and each time without one", async () => {
  const { call, results } = openDesk();

  for (const fields of [withKey("a"), withKey("a"), withKey("b"), {}, {}]) await call(fields);

  expect(results()).toEqual(["carried-out", "repeat", "carried-out", "carried-out", "carried-out"]);
});

test.each<[string, (key: string) => Partial<ServiceRequest>]>([
  ["a field of JSON", (key) => ({ body: `{"idempotencyKey": "${key}", "sent": ${Math.random()}}` })],
  ["a field of a form", (key) => ({ body: `idempotency_key=${key}&sent=${Math.random()}` })],
  ["a part of the query", (key) => ({ target: `/charges/${id}?idempotency_token=${key}` })],
  ["a header behind a setting", (key) => ({ headers: { "idempotency-ttl": "60", "idempotency-key": key } })],
  ["the header of Standard Webhooks", (key) => ({ headers: { "webhook-id": key } })],
  ["the field of SNS", (key) => ({ body: `Action=Publish&MessageDeduplicationId=${key}` })],
  ["a header that the user has named", (key) => ({ headers: { "order-ref": key } })],
  ["a field that the user has named", (key) => ({ body: `metadata%5Border_ref%5D=${key}` })],
])("an idempotency key may be %s", async (_, fieldsWith) => {
  const { call, results } = openDesk({ keyNames: ["Order-Ref"] });

  for (const key of ["a", "a", "b"]) await call(fieldsWith(key));

  expect(results()).toEqual(["carried-out", "repeat", "carried-out"]);
});

test("a service that ignores keys carries a repeated call out again", async () => {
  const { call, results } = openDesk({ honoursKeys: false });

  await call(withKey("a"));
  await call(withKey("a"));

  expect(results()).toEqual(["carried-out", "carried-out"]);
});

test("a lookup has no effect, and finds an id only after its call", async () => {
  const { call, results, statuses } = openDesk();

  for (const method of ["GET", "POST", "GET"]) await call({ method });

  expect(results()).toEqual(["lookup", "carried-out", "lookup"]);
  expect(statuses).toEqual([404, 200, 200]);
});

test("a call whose answer is lost has had its effect, and the next call gets through", async () => {
  const { desk, call, calls, statuses } = openDesk();
  const fault = desk.disturb("lose-answer");

  await call();
  await call();

  expect(calls[0]).toMatchObject({ result: "carried-out", trouble: "lose-answer" });
  expect(statuses).toEqual([null, 200]);
  expect(fault.disturbedCount).toBe(1);
});

test("a refused call does not use up its idempotency key", async () => {
  const { desk, call, results, statuses } = openDesk();
  const fault = desk.disturb("refuse");

  await call(withKey("a"));
  fault.end();
  await call(withKey("a"));

  expect(results()).toEqual(["refused", "carried-out"]);
  expect(statuses).toEqual([503, 200]);
});

test("only one caller is held, and its calls are carried out in turn before and after the wait", async () => {
  const { desk, call, calls, statuses } = openDesk();
  desk.disturb("hold");

  const answers = ["n1", "n1", "n2"].map((caller) => call({ caller }));
  await nextTurn();
  expect(calls.map(({ caller }) => caller)).toEqual(["n1", "n2"]);
  expect(statuses).toHaveLength(1);

  desk.endAllFaults();
  await Promise.all(answers);
  expect(calls.map(({ caller }) => caller)).toEqual(["n1", "n2", "n1"]);
  expect(statuses).toEqual([200, 200, 200]);
});

test("names that are the same in all calls, or that receivers only log, are no idempotency keys", async () => {
  const { call, calls } = openDesk();

  await call({ headers: { "x-request-id": "a", "x-trace-id": "b" }, body: '{"webhook_id": 7, "client_token": "c"}' });

  expect(calls[0]).not.toHaveProperty("idempotency_key");
});

test("a key is noticed if it comes with other values, but not with another order of its fields", async () => {
  const { call, calls } = openDesk();

  for (const body of ['{"a":1,"b":2}', '{"b": 2, "a": 1}', '{"a":1,"b":3}']) await call({ ...withKey("a"), body });

  expect(calls.map((recorded) => recorded.other_body)).toEqual([undefined, undefined, "tolerated"]);
});

test("two steps that share a key are both carried out, and their bodies are noticed", async () => {
  const { call, calls } = openDesk();

  for (const step of ["authorise", "charge"]) await call({ ...withKey("a"), target: `/${step}`, body: step });

  expect(calls[1]).toMatchObject({ result: "carried-out", other_body: "tolerated" });
});

test("an id is found in a field in Base64", async () => {
  const { call, calls } = openDesk();

  await call({ target: "/publish", body: JSON.stringify({ messages: [{ data: btoa(`order ${id}`) }] }) });

  expect(calls[0]?.ids).toEqual([id]);
});

test.each<[string, string, Partial<ServiceRequest>]>([
  ["ids and tokens", "POST /v1/orders/*/*/capture", { target: `/v1/orders/${id}/pi_3Mt9/capture?try=2` }],
  ["a key of the workload in its body", "POST /hook *", { target: "/hook", body: '{"channel":"account-k0"}' }],
  ["a numbered endpoint", "POST /hooks/2", { target: "/hooks/2" }],
  [
    "an action in a form",
    "POST / Publish orders",
    { target: "/", body: "TopicArn=arn:aws:sns:1:orders&Action=Publish" },
  ],
  [
    "an action in a header",
    "POST / PutItem",
    { target: "/", headers: { "x-amz-target": "DynamoDB_20120810.PutItem" } },
  ],
  ["a type of event", "POST /hook order.paid", { target: "/hook", body: '{"type":"order.paid"}' }],
  [
    "a recipient",
    "MAIL *@example.com at mailpit",
    { method: "MAIL", target: `u${id}@example.com`, service: "mailpit" },
  ],
  ["a stated word", "POST /mails shipped", { target: "/mails", body: "subject=It+has+shipped" }],
])("a call with %s has the route %s", async (_, route, fields) => {
  const { call, calls } = openDesk({ routes: { "POST /mails shipped": { effect: true } } });

  await call(fields);

  expect(calls[0]?.route).toBe(route);
});

test("a row's number leaves the route from the third id on, and a retry keeps the route of its first try", async () => {
  const { call, calls } = openDesk();

  for (const row of [1, 2, 3, 4, 2]) await call({ target: "/hook", body: `topic=order-${row}&id=${id + row}` });

  expect(calls.map(({ route }) => route?.split(" ").at(-1))).toEqual(["order-1", "order-2", "*", "*", "order-2"]);
});

test("numbered endpoints of which an id calls several stay routes of their own", async () => {
  const { call, calls } = openDesk();

  for (const [offset, hook] of [
    [0, 1],
    [0, 2],
    [1, 3],
    [2, 4],
    [2, 5],
  ] as const)
    await call({ target: `/hooks/${hook}`, body: `id=${id + offset}` });

  expect(calls.map(({ route }) => route)).toEqual([1, 2, 3, 4, 5].map((hook) => `POST /hooks/${hook}`));
});

test("a POST has no effect if it only reads from AWS, or if the user says so", async () => {
  const { call, results } = openDesk({ routes: { "POST /search": { effect: false } } });

  await call({ headers: { "x-amz-target": "DynamoDB_20120810.GetItem" } });
  await call({ target: `/search?order=${id}` });

  expect(results()).toEqual(["lookup", "lookup"]);
});

test("a stated answer takes each field from the first rule that has it, and can name the id", async () => {
  const routes = { "POST /charges/*": { answer: { order: "{{id}}" } }, "*": { status: 201, answer: "ok" } };
  const { call } = openDesk({ routes });

  expect(await call()).toMatchObject({ status: 201, body: `{"order":"${id}"}` });
});

test("a misspelt field of a route is refused by its name", () => {
  expect(problemOfRoutes({ "POST /charges": { body: {} } })).toContain(
    "at POST /charges.body: expected only the fields",
  );
});

test("a rate limit says when to try again, and an error after the work leaves the effect", async () => {
  const { desk, call, results } = openDesk();

  desk.disturb("throttle");
  expect(await call()).toMatchObject({ status: 429, headers: { "retry-after": "1" } });

  desk.endAllFaults();
  desk.disturb("fail-after");
  expect(await call()).toMatchObject({ status: 500 });
  expect(results()).toEqual(["refused", "carried-out"]);
});

test("of simultaneous calls with one key, the mock gets one at a time until it has accepted one", async () => {
  const { call, results } = openDesk();
  const statusesOfMock = [404, 201, 202];
  const forward = async () => ({ status: statusesOfMock.shift() ?? 0, body: "" });

  const answers = await Promise.all([1, 2, 3].map(() => call({ ...withKey("a"), forward })));

  expect(answers.map((answer) => answer?.status)).toEqual([404, 201, 201]);
  expect(results().toSorted()).toEqual(["carried-out", "rejected", "repeat"]);
});

test("a lookup of a charge does not find the authorisation of its id", async () => {
  const { desk, call } = openDesk();
  const lookUp = async (target: string) => (await call({ method: "GET", target }))?.status;
  await call({ target: "/v1/authorizations", body: `${id}` });

  desk.disturb("refuse");
  await call({ target: "/v1/charges", body: `${id}` });
  desk.endAllFaults();
  expect(await lookUp(`/v1/charges/${id}`)).toBe(404);
  expect(await lookUp(`/v1/charges?order=${id}`)).toBe(404);
  expect(await lookUp(`/v1/status/${id}`)).toBe(200);

  await call({ target: "/v1/charges/batch", body: `${id}` });
  expect(await lookUp(`/v1/charges/${id}`)).toBe(200);
});

test("a mail has an idempotency key only under a name that the user has stated", async () => {
  const { call, results } = openDesk({ keyNames: ["Message-ID"] });
  const withLink = { ...withKey("a"), body: "Pay at http://shop.example/pay?idempotency_key=a" };
  const withMessageId = { headers: { "message-id": "b" } };

  for (const mail of [withLink, withLink, withMessageId, withMessageId]) await call({ method: "MAIL", ...mail });

  expect(results()).toEqual(["carried-out", "carried-out", "carried-out", "repeat"]);
});

test("an answer that is stated for all calls keeps no mail from its mock", async () => {
  const { call } = openDesk({ routes: { "*": { answer: { ok: true } } } });
  const answerOfMock = { status: 250, body: "stored" };

  expect(await call({ method: "MAIL", forward: async () => answerOfMock })).toBe(answerOfMock);
});

const invoice = { method: "PUT", target: `/invoices/${id}.pdf`, body: "%PDF" };
const signed = (signature: string) => ({
  target: `${invoice.target}?X-Amz-Date=${signature}&X-Amz-Signature=${signature}`,
});
const inChunks = (signature: string) => ({
  body: `4;chunk-signature=${signature}\r\n%PDF\r\n0;chunk-signature=${signature}\r\n\r\n`,
});

test.each<[claim: string, first: Partial<ServiceRequest>, second: Partial<ServiceRequest>, result: string]>([
  ["the same PUT is a repeat, also from another node", {}, { caller: "n2" }, "repeat"],
  ["the same DELETE is a repeat", { method: "DELETE" }, { method: "DELETE" }, "repeat"],
  ["the same PUT is a repeat in spite of a new key", withKey("a"), withKey("b"), "repeat"],
  ["a PUT is a repeat although its URL is signed anew", signed("1"), signed("2"), "repeat"],
  [
    "a PUT is a repeat although its fields have another order",
    { body: '{"a":1,"b":2}' },
    { body: '{"b":2,"a":1}' },
    "repeat",
  ],
  ["a PUT is a repeat although its chunks are signed anew", inChunks("a1"), inChunks("b2"), "repeat"],
  [
    "a PUT is a repeat although it has a new access token",
    { target: `${invoice.target}?access_token=a` },
    { target: `${invoice.target}?access_token=b` },
    "repeat",
  ],
  ["a PUT with another body is a second effect", {}, { body: "%PDF at noon" }, "carried-out"],
  [
    "a PUT to another path is a second effect",
    { target: `/${id}/try-1001` },
    { target: `/${id}/try-1002` },
    "carried-out",
  ],
  ["a PUT with another query is a second effect", {}, { target: `${invoice.target}?version=2` }, "carried-out"],
  ["a PUT to another provider is a second effect", { service: "s3" }, { service: "gcs" }, "carried-out"],
  ["the same PATCH is a second effect", { method: "PATCH" }, { method: "PATCH" }, "carried-out"],
])("%s", async (_, first, second, result) => {
  const { call, results } = openDesk();

  await call({ ...invoice, ...first });
  await call({ ...invoice, ...second });

  expect(results()).toEqual(["carried-out", result]);
});

test("the rule of a route decides whether it is idempotent, whatever its method", async () => {
  const { call, results } = openDesk({ routes: { PUT: { idempotent: false }, POST: { idempotent: true } } });

  for (const fields of [invoice, invoice, {}, {}]) await call(fields);

  expect(results()).toEqual(["carried-out", "carried-out", "carried-out", "repeat"]);
});

test("on a route that is stated to be idempotent, a retry with another body is a repeat", async () => {
  const { call, results } = openDesk({ routes: { PUT: { idempotent: true } } });

  await call(invoice);
  await call({ ...invoice, body: "%PDF at noon" });
  await call({ ...invoice, target: `${invoice.target}?version=2` });

  expect(results()).toEqual(["carried-out", "repeat", "carried-out"]);
});

test("each PUT reaches the mock, and one that the mock has rejected makes no later one a repeat", async () => {
  const { call, results, statuses } = openDesk();

  for (const status of [500, 201, 204]) await call({ ...invoice, forward: async () => ({ status, body: "" }) });

  expect(results()).toEqual(["rejected", "carried-out", "repeat"]);
  expect(statuses).toEqual([500, 201, 204]);
});

test("a route that stores errors gives the 500 of a call to each repeat, and only a new key gets through", async () => {
  const { desk, call, results, statuses } = openDesk({ routes: { "*": { stores_errors: true } } });
  const fault = desk.disturb("fail-after");

  await call(withKey("a"));
  fault.end();
  for (const key of ["a", "a", "b"]) await call(withKey(key));

  expect(statuses).toEqual([500, 500, 500, 200]);
  expect(results()).toEqual(["carried-out", "repeat", "repeat", "carried-out"]);
});

test("a route that stores errors gives the mock's rejection to each repeat", async () => {
  const { call, results, statuses } = openDesk({ routes: { "*": { stores_errors: true } } });

  for (const status of [402, 200]) await call({ ...withKey("a"), forward: async () => ({ status, body: "" }) });

  expect(statuses).toEqual([402, 402]);
  expect(results()).toEqual(["rejected", "rejected"]);
});

test.each<[string, string, Partial<ProviderSettings>, readonly number[]]>([
  ["gets 409 every second time", "idempotency-key", {}, [409, 200, 409, 200]],
  ["gets no 409 with the key of a webhook", "webhook-id", {}, [200, 200, 200, 200]],
  [
    "gets no 409 if the route says so",
    "idempotency-key",
    { routes: { "*": { conflicts: false } } },
    [200, 200, 200, 200],
  ],
  ["gets no 409 from a provider that ignores keys", "idempotency-key", { honoursKeys: false }, [200, 200, 200, 200]],
])("a repeat of a call that is held %s", async (_, header, settings, expected) => {
  const { desk, call, statuses } = openDesk(settings);
  const headers = { [header]: "a" };
  desk.disturb("hold");

  const held = call({ headers });
  for (const caller of ["n2", "n2", "n2"]) await call({ caller, headers });
  desk.endAllFaults();
  await held;

  expect(statuses).toEqual(expected);
});

test("a lookup by the provider's id finds the charge, and finds its capture only after that", async () => {
  const { call, statuses } = openDesk();
  for (const target of [`/charges/${id + 1}`, "/charges/call_1/capture", `/charges/${id}`]) await call({ target });

  for (const target of ["/charges/call_3", "/charges/call_3/capture", "/charges/call_1/capture"])
    await call({ method: "GET", target });

  expect(statuses.slice(3)).toEqual([200, 404, 200]);
});

const other = { target: `/charges/${id + 1}` };
const batch = { target: "/charges", body: JSON.stringify([id, id + 1]) };

test("an id that is refused for a while gets 503, also in a batch, and other ids get through", async () => {
  const { desk, call, statuses } = openDesk();

  const fault = desk.refuseId(id, "for-a-while");
  for (const fields of [{}, other, batch]) await call(fields);
  fault.end();
  await call();

  expect(statuses).toEqual([503, 200, 503, 200]);
  expect(fault.disturbedCount).toBe(2);
});

test("the first id that comes alone is refused for good, but neither in a batch nor on another route", async () => {
  const { desk, call, statuses } = openDesk();

  desk.refuseId(null, "for-good");
  for (const fields of [{ ...batch, target: "/quotes" }, {}, other, {}, { target: `/refunds/${id}` }])
    await call(fields);

  expect(statuses).toEqual([200, 422, 200, 422, 200]);
});

test("the retry of a call that was carried out is not refused for good", async () => {
  const { desk, call, results } = openDesk();

  await call(withKey("a"));
  desk.refuseId(null, "for-good");
  await call(withKey("a"));

  expect(results()).toEqual(["carried-out", "repeat"]);
});

test("when all faults end, only an id that is refused for good stays refused", async () => {
  const { desk, call, statuses } = openDesk();
  desk.refuseId(id, "for-good");
  desk.refuseId(id + 1, "for-a-while");

  desk.endAllFaults();
  for (const fields of [{}, other]) await call(fields);

  expect(statuses).toEqual([422, 200]);
});
