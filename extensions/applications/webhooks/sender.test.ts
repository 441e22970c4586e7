// The desk, the sender, the wait and the checker together, around a made-up application that lists a row for each webhook that it books.
import { expect, test, vi } from "vitest";
import { growingRun } from "../../../checker/index.js";
import { Recorder, type JsonValue } from "../../../history/index.js";
import { effectsModel } from "../effects/checker.js";
import { effectsAwaited, effectsPromised, serviceCalled } from "../effects/events.js";
import { effectsSettingsOf } from "../effects/workload.js";
import { Desk } from "../outside-service/desk.js";
import { awaitLateEffects } from "../progress/late-effects.js";
import type { WebhookTrouble } from "./events.js";
import { WebhookSender } from "./sender.js";

const ids = [1_100_000_001, 1_100_000_002] as const;
const boundMs = 5_000;
const lateMs = 3 * boundMs;
const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface Shop {
  /** The ids whose charges the application has stored. */
  readonly charged: Set<number>;
  readonly ledger: number[];
}

/** Resolves to an error, to undefined for an acknowledgement, or to null if Minos cannot reach its client. */
type Handler = (id: number, shop: Shop) => Promise<string | undefined | null>;

const correct: Handler = async (id, { charged, ledger }) => {
  if (!charged.has(id)) return "404";
  if (!ledger.includes(id)) ledger.push(id);
  return undefined;
};
const booksEach: Handler = async (id, { ledger }) => void ledger.push(id);
const dropsUnknown: Handler = async (id, shop) => {
  await correct(id, shop);
  return undefined;
};
const races: Handler = async (id, { ledger }) => {
  const isNew = !ledger.includes(id);
  await delay(1);
  if (isNew) ledger.push(id);
  return undefined;
};
const onlyFirst =
  (outcome: string | null): Handler =>
  async (id, shop) =>
    id === ids[0] ? correct(id, shop) : outcome;

/** Charges two ids. `trouble` hits the first, if the promise is of order, and otherwise the second. The client always says that no work is left. */
async function perform(handle: Handler, trouble?: WebhookTrouble, own: Record<string, JsonValue> = {}) {
  const beganMs = Date.now();
  const nowNs = (): number => (Date.now() - beganMs + 1) * 1e6;
  const header = {
    model: "effects",
    initial: null,
    keyed: true,
    plan: "",
    run: "",
    build: null,
    concurrency: 1,
    startedAt: "",
  };
  const recorder = new Recorder({ clock: nowNs, sink: null, header });
  const recording = {
    record: (event: Parameters<Recorder["record"]>[0]) => void recorder.record(event),
    nowNs,
    note: () => undefined,
    isOn: true,
  };
  const answer = (name: string, input: JsonValue, output: JsonValue): void => {
    const request = { process: 0, function: name, key: "k0" };
    recorder.call({ ...request, thread: 0, node: "n1", input, intended: 0, phase: "load" });
    recorder.complete({ ...request, type: "ok", output });
  };

  const shop: Shop = { charged: new Set(), ledger: [] };
  const sent: { readonly node: string; readonly input: JsonValue }[] = [];
  const { promise, provider } = effectsSettingsOf({ own, functions: ["submit", "effects", "webhook"] });
  const sender = new WebhookSender({
    recording,
    delay,
    nodes: ["n1", "n2"],
    areRoutesStated: false,
    timeoutMs: 1_000,
    async send(node, _key, input) {
      sent.push({ node, input });
      const error = await handle((input as { id: number }).id, shop);
      return error === null ? null : { ...(error !== undefined && { error }) };
    },
  });
  const hitId = promise.ordered ? ids[0] : ids[1];
  sender.aim = ({ id }) =>
    id === hitId && trouble ? { trouble, ...(trouble === "late" && { until: delay(lateMs) }) } : null;

  const desk = new Desk();
  desk.ledger.settings = provider;
  desk.onCall = (call) => recording.record(serviceCalled.of(call));
  desk.onCarriedOut = (...call) => sender.report(...call);
  recording.record(effectsPromised.of(promise));

  const { history } = recorder;
  async function run(): Promise<void> {
    for (const id of ids) {
      answer("submit", id, null);
      sender.noteSubmit(id, "k0", false);
      await delay(1);
      for (const target of ["/charges", "/charges/receipt"])
        await desk.take({ caller: "n1", method: "POST", target, headers: {}, body: `order=${id}` });
      shop.charged.add(id);
      await delay(1);
    }

    const look = async (): Promise<void> => {
      answer("settled", null, true);
      answer("effects", null, [...shop.ledger]);
    };
    const interrupted = new AbortController().signal;
    await awaitLateEffects({
      history,
      recording,
      bound: { bound_ms: boundMs },
      leaseMs: undefined,
      isLast: true,
      delay,
      look,
      interrupted,
    });
    recording.isOn = false;
  }
  await Promise.all([run(), vi.advanceTimersByTimeAsync(20 * boundMs)]);

  const result = effectsModel.checker.check(growingRun({ mode: "run", history, faults: [], initial: null }));
  const [finding] = [...(result.violations ?? []), ...(result.unknown ?? [])];
  const verdict = result.violations?.[0]?.class ?? result.valid;
  return { verdict, message: finding?.message, sent, wait: effectsAwaited.in(history.others)[0]?.detail.outcome };
}

test("the client gets the first call of each id, with the provider's answer", async () => {
  const { sent, verdict } = await perform(correct);

  expect(verdict).toBe(true);
  expect(sent).toHaveLength(2);
  expect(sent[0]?.input).toEqual({
    id: ids[0],
    event: `evt_${ids[0]}_1`,
    route: "POST /charges",
    path: "/charges",
    call: { order: String(ids[0]) },
    answer: { ok: true, status: "succeeded", id: "call_1" },
  });
});

test.each(["twice", "early", "at-once", "late"] as const)(
  "a correct handler is valid if a webhook comes %s",
  async (how) => {
    expect(await perform(correct, how)).toMatchObject({ verdict: true, wait: "arrived" });
  },
);

test.each<[string, Handler, WebhookTrouble, string]>([
  ["books each webhook", booksEach, "twice", "duplicate effect"],
  ["takes no lock", races, "at-once", "duplicate effect"],
  ["ignores an unknown charge", dropsUnknown, "early", "lost effect"],
])("a handler that %s passes without a fault, and fails with one", async (_, handle, how, name) => {
  expect((await perform(handle)).verdict).toBe(true);
  expect((await perform(handle, how)).verdict).toBe(name);
});

test("two copies at once go through two nodes, and are the same event", async () => {
  const [, first, second] = (await perform(correct, "at-once")).sent;

  expect([first?.node, second?.node]).toEqual(["n2", "n1"]);
  expect(first?.input).toEqual(second?.input);
});

test("a webhook that is refused for the whole bound loses its effect, although the application has no work left", async () => {
  const { verdict, message, wait } = await perform(onlyFirst("500"), "early");

  expect([verdict, wait]).toEqual(["lost effect", "stopped"]);
  expect(message).toMatch(/all \d+ attempts failed/);
});

test("a webhook that fails without any fault may be the client's mistake, so the run is unknown", async () => {
  const { verdict, message } = await perform(onlyFirst("KeyError('x')"));

  expect(verdict).toBe("unknown");
  expect(message).toContain("failed even before any fault (KeyError('x'))");
});

test("an application may refuse each copy of a webhook that it has acknowledged", async () => {
  const refusesCopies: Handler = async (id, shop) => (shop.ledger.includes(id) ? "409" : correct(id, shop));

  expect(await perform(refusesCopies, "twice")).toMatchObject({ verdict: true, wait: "arrived" });
});

test("a webhook that Minos could not send accuses nobody", async () => {
  expect((await perform(onlyFirst(null))).verdict).toBe("unknown");
});

test("a run in which no webhook is acknowledged is unknown, and shows the client's error", async () => {
  const { verdict, message } = await perform(async () => "400 wrong signature");

  expect(verdict).toBe("unknown");
  expect(message).toContain("400 wrong signature");
});

test("a late webhook does not break a promise of order", async () => {
  expect((await perform(correct, "late", { ordered: true })).verdict).toBe(true);
});
