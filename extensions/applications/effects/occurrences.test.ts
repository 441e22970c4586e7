// Which ids a call is an effect of. The calls pass through the outside service, and the checker judges what that has recorded.
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { operation } from "../../../checker/testing/builders.js";
import type { HistoryEvent } from "../../../history/index.js";
import { Desk } from "../outside-service/desk.js";
import type { ProviderSettings } from "../outside-service/ledger.js";
import type { ServiceRequest } from "../outside-service/request.js";
import { effectsModel } from "./checker.js";
import { effectsAwaited, effectsPromised, serviceCalled, type EffectsPromise, type ServiceCall } from "./events.js";

const ids = Array.from({ length: 12 }, (_, index) => 1_100_000_001 + index);
const lateId = 1_100_000_010;

/** Makes a call, and resolves to the field `id` of its answer. */
type Post = (target: string, body?: object | string, more?: Partial<ServiceRequest>) => Promise<string | undefined>;
type Work = (post: Post, id: number) => Promise<unknown>;

interface Setup extends Partial<EffectsPromise> {
  readonly provider?: Partial<ProviderSettings>;
  readonly stored?: (call: ServiceCall) => ServiceCall;
  /** The application works off only this many ids, and the judge sees a history that is still growing. */
  readonly doneCount?: number;
}

/** Judges a run without faults, in which the application does `work` for each id. */
async function judge(work: Work, { provider, stored = (call) => call, doneCount, ...promise }: Setup = {}) {
  const detail = { delivery: "exactly-once", ordered: false, source: "service", ...promise } as const;
  const events: HistoryEvent[] = [{ time: 0, ...effectsPromised.of(detail) }];
  const desk = new Desk();
  desk.ledger.settings = { ...desk.ledger.settings, ...provider };
  desk.onCall = (call) => events.push({ time: 1e9 + events.length * 1e6, ...serviceCalled.of(stored(call)) });

  const post: Post = async (target, body = "", more = {}) => {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const answer = await desk.take({ caller: "shop", method: "POST", target, headers: {}, body: text, ...more });
    return /"id":"(\w+)"/.exec(String(answer?.body))?.[1];
  };
  for (const id of ids.slice(0, doneCount)) await work(post, id);

  events.push({ time: 60e9, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) });
  const operations = ids.map((id, index) => operation(index, "submit", id, null, 10 * index, 10 * index + 1));
  const { check, checkPrefix = check } = effectsModel.checker;
  const run = { mode: "run", initial: null, faults: [], operations, events } as const;
  const result = doneCount === undefined ? check(run) : checkPrefix(run);
  const [reason] = result.unknown ?? [];
  return {
    ...result,
    verdict: result.violations?.[0]?.class ?? result.valid,
    why: `${reason?.message}; ${reason?.advice}`,
  };
}

const capturing =
  (times: (id: number) => number): Work =>
  async (post, id) => {
    const charge = await post("/charges", { order: id });
    for (let count = 0; count < times(id); count++) await post(`/charges/${charge}/capture`);
  };

test.each<[string, (id: number) => number, unknown]>([
  ["once is valid", () => 1, true],
  ["twice has duplicates", () => 2, "duplicate effect"],
  ["twice only one time has a duplicate", (id) => (id === lateId ? 2 : 1), "duplicate effect"],
  ["once, and forgets one, is suspected", (id) => (id === lateId ? 0 : 1), "unknown"],
])("a shop that captures each charge %s", async (_, times, verdict) => {
  expect((await judge(capturing(times))).verdict).toBe(verdict);
});

test.each<[string, (name: string) => object]>([
  ["in a compressed body", (name) => ({ headers: { "Content-Encoding": "gzip" }, body: gzipSync(`{"id":"${name}"}`) })],
  ["in the header Location", (name) => ({ headers: { Location: `/charges/${name}` }, body: "" })],
  ["in XML", (name) => ({ body: `<Charge><Id>${name}</Id></Charge>` })],
])("the id that a mock gives %s is followed", async (_, answerWith) => {
  const { verdict } = await judge(async (post, id) => {
    const name = `ch_${id % 1_000}`;
    await post("/charges", { order: id }, { forward: async () => ({ status: 201, body: "", ...answerWith(name) }) });
    for (const _try of [1, 2]) await post("/captures", `charge=${name}`);
  });

  expect(verdict).toBe("duplicate effect");
});

test("an id that a stub gives to all charges stands for none, so the captures stay unjudged", async () => {
  const routes = { "POST /charges": { answer: { id: "ch_1234" } } };

  const { verdict, why } = await judge(
    capturing(() => 1),
    { provider: { routes } },
  );

  expect(verdict).toBe("unknown");
  expect(why).toContain('{"POST /charges/*/capture":{"effect":false}}');
});

test("different calls that name a customer, which one id has created, are not its duplicates", async () => {
  let customer: string | undefined;

  const { verdict } = await judge(async (post, id) => {
    await post("/charges", { order: id });
    if (id >= lateId) customer ??= await post("/customers", { order: id });
    if (id >= lateId) await post(`/customers/${customer}/notes`, { number: id % 100 });
  });

  expect(verdict).toBe("unknown");
});

test("late work from before the run gets the advice to take it out, and not to end the test of its route", async () => {
  const { verdict, why } = await judge(async (post, id) => {
    if (id === lateId) await post("/charges", { order: 3 });
    await post("/charges", { order: id });
  });

  expect(verdict).toBe("unknown");
  expect(why).toContain("take that work out of the data");
  expect(why).not.toContain('"effect":false');
});

const withCall =
  (target: string, body: string, more: Partial<ServiceRequest> = {}): Work =>
  async (post, id) => [await post("/charges", { order: id }), await post(target, body, more)];

test.each<[string, Work, Setup, unknown]>([
  ["keeps a run from being valid", withCall("/receipts", ""), {}, "unknown"],
  ["does so under at least once too", withCall("/receipts", ""), { delivery: "at-least-once" }, "unknown"],
  ["does so if it names a number that nobody has submitted", withCall("/receipts/1200000000", ""), {}, "unknown"],
  [
    "is harmless on a route without effects",
    withCall("/receipts", ""),
    { provider: { routes: { "POST /receipts": { effect: false } } } },
    true,
  ],
  ["is harmless if it only reads", withCall("/health", "", { method: "GET" }), {}, true],
  ["is harmless if it asks for a token", withCall("/token", "grant_type=client_credentials"), {}, true],
  [
    "leaves the verdict of a history without places alone",
    withCall("/receipts", ""),
    { stored: (call) => ({ ...call, places: undefined }) },
    true,
  ],
  ["hides no loss", async (post, id) => post("/charges", id === lateId ? {} : { order: id }), {}, "lost effect"],
])("a call that belongs to no id %s", async (_, work, setup, verdict) => {
  expect((await judge(work, setup)).verdict).toBe(verdict);
});

const chargeOf = (id: number) => ({ order: id, follows: id - 1 });

test.each<[string, (id: number) => readonly [string, (object | string)?]]>([
  ["follows", (id) => ["/charges", chargeOf(id)]],
  ["next", (id) => ["/charges", { next: id + 1, order: id }]],
  ["earlier.*", (id) => ["/charges", { order: id, earlier: [id - 2, id - 1] }]],
  ["path after behind", (id) => [`/charges/${id}/behind/${id - 1}`]],
  ["body after was", (id) => ["/mails", `Order ${id} has shipped. Your last one was ${id - 1}.`]],
  ["data.follows", (id) => ["/publish", { data: btoa(JSON.stringify(chargeOf(id))) }]],
])("calls that name other orders in %s are unknown, and valid once that is ignored", async (place, callOf) => {
  const work: Work = (post, id) => post(...callOf(id));

  const { verdict, why } = await judge(work);

  expect(verdict).toBe("unknown");
  expect(why).toContain(`{"ignore_ids_in":["${place}"]}`);
  expect((await judge(work, { provider: { routes: { "*": { ignore_ids_in: [place] } } } })).verdict).toBe(true);
});

const laterThan = (id: number): readonly number[] => ids.filter((other) => other > id);

test.each<[string, (id: number) => readonly [string, (object | string)?]]>([
  ["the orders that still wait", (id) => ["/charges", { order: id, waiting: laterThan(id) }]],
  ["all open orders", (id) => ["/charges", { order: id, open: [id, ...laterThan(id)] }]],
  ["the order before, with the same word", (id) => ["/mails", `Your order ${id} follows order ${id - 1}.`]],
  ["the order before in one list", (id) => ["/charges", { items: [{ order: id - 1 }, { order: id }] }]],
  ["the order before in one reference", (id) => ["/charges", { reference: `${id - 1}/${id}` }]],
])("calls that also name %s are never accused, and the run is unknown", async (_, callOf) => {
  const work: Work = (post, id) => post(...callOf(id));

  for (let doneCount = 1; doneCount <= ids.length; doneCount++)
    expect((await judge(work, { doneCount })).violations ?? [], `after ${doneCount} ids`).toEqual([]);
  expect(await judge(work)).toMatchObject({ verdict: "unknown", why: expect.stringContaining("ignore_ids_in") });
});

test("a text that names the order before, and comes twice, is a duplicate", async () => {
  const { verdict } = await judge(async (post, id) => {
    for (let count = id === lateId ? 2 : 1; count > 0; count--)
      await post("/mails", `order ${id} after order ${id - 1}`);
  });

  expect(verdict).toBe("duplicate effect");
});

test("a shop that names the order before, and charges one twice, has that one duplicate", async () => {
  const { violations } = await judge(async (post, id) => {
    for (let count = id === lateId ? 2 : 1; count > 0; count--) await post("/charges", chargeOf(id));
  });

  expect(violations?.map(({ message }) => message.slice(0, 17))).toEqual([`The id ${lateId}`]);
});

test("a lost order does not pass for charged because the next charge names it", async () => {
  const work: Work = async (post, id) => id === lateId || post("/charges", chargeOf(id));

  expect((await judge(work, { delivery: "at-least-once" })).verdict).toBe("unknown");
});

test("batches of which some overlap without any fault are duplicates", async () => {
  const { verdict } = await judge((post, id) => post("/charges", { orders: id % 2 === 0 ? [id - 1, id] : [id] }));

  expect(verdict).toBe("duplicate effect");
});

test.each<[string, (id: number, batch: number) => string, unknown]>([
  ["keep their keys are no duplicates", (id) => `key-${id % 100}`, true],
  ["get new keys are duplicates", (id, batch) => `key-${id % 100}-${batch % 100}`, "duplicate effect"],
])("items that come again in another batch and %s", async (_, keyOf, expected) => {
  const { verdict } = await judge((post, batch) => {
    const entries = (batch === lateId ? [batch - 1, batch] : [batch]).map((id) => ({
      order: id,
      dedup_key: keyOf(id, batch),
    }));
    return post("/events", { entries });
  });

  expect(verdict).toBe(expected);
});

test("a checksum that equals an id is no effect of it, and hides no duplicate of a batch", async () => {
  const checksumOf = (id: number): number => (id === lateId ? id - 5 : id + 7_919);
  const charge: Work = (post, id) => post("/charges", { orders: [id], crc: checksumOf(id) });
  const again: Work = (post, id) => post("/charges", { orders: [id - 1, id], crc: checksumOf(id - 1) });

  expect((await judge(charge)).verdict).toBe(true);
  expect((await judge((post, id) => (id === lateId ? again : charge)(post, id))).verdict).toBe("duplicate effect");
});

test("a verdict that rests on an idempotency key names its header, unless the user has done so", async () => {
  const work: Work = async (post, id) => {
    for (let count = id === lateId ? 2 : 1; count > 0; count--)
      await post("/charges", { order: id }, { headers: { "x-idempotency-key": `${id}` } });
  };

  expect(await judge(work)).toMatchObject({
    valid: true,
    warnings: [expect.stringContaining("the header x-idempotency-key")],
  });
  expect((await judge(work, { provider: { keyNames: ["X-Idempotency-Key"] } })).warnings ?? []).toEqual([]);
});
