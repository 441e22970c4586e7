// Tests each canary on handmade replies: it is rare, and changes only what it should. The last test
// runs a simulated store under the first canary, and at night under all that it can have.
import { expect, test } from "vitest";
import { nodeNames, type ClientReply, type Driver, type JsonValue } from "../../cluster/index.js";
import type { Phase } from "../../history/index.js";
import { canaryOf } from "./canary.js";
import { stalenessOf } from "./staleness.js";
import { canaryKinds, canaryNames, type CanaryName } from "./kinds.js";
import { canaryDriver, type CanaryDriver } from "./canary-driver.js";
import { prepareRun } from "../../plan/prepare.js";
import { simulateAndJudge } from "../simulation/run/simulate-and-judge.js";
import { cases } from "../../test/testing/cases.js";
import "../../system/extension.js";

const [node] = nodeNames(1);
const reply = (output: JsonValue): ClientReply => ({ outcome: "ok", output, error: null, attempts: 1, systemIndex: 7 });

/** Clients that falsify the answers of one register that is always right. */
class Clients {
  readonly wrapped: CanaryDriver;
  value: JsonValue = "v0";
  nowMs = 0;
  readonly secrets: JsonValue[] = [];
  readonly timers: { readonly atMs: number; readonly fire: () => void }[] = [];
  /** Replies to the latest request, by default as the register does. */
  #reply: (given?: ClientReply) => void = () => undefined;
  constructor(name: CanaryName) {
    const driver: Driver = {
      now: () => this.nowMs * 1e6,
      at: (time, fire) => {
        this.timers.push({ atMs: time / 1e6, fire });
        return () => undefined;
      },
      retire: () => undefined,
      invoke: (request, events) => {
        if (request.thread > 0) this.secrets.push(request.input);
        events.called();
        this.#reply = (given) => events.done(given ?? this.#system(request));
      },
    };
    this.wrapped = canaryDriver(driver, name, { seed: 5, concurrency: 1 });
  }
  get falsified(): CanaryDriver["falsified"] {
    return this.wrapped.falsified;
  }
  /** Begins an operation. `heard` gets what its caller hears. */
  call(asked: string, input: JsonValue = null, phase: Phase = "load") {
    if (node === undefined) throw new Error("a cluster has a node");
    const heard: ClientReply[] = [];
    const events = { called: () => undefined, returned: () => undefined, done: (one: ClientReply) => heard.push(one) };
    this.wrapped.invoke({ thread: 0, node, function: asked, key: "k1", input, timeoutMs: 1, phase }, events);
    return { heard, reply: this.#reply };
  }
  /** Performs one operation; undefined: the answer is held back. */
  does(asked: string, input: JsonValue = null, phase: Phase = "load"): ClientReply | undefined {
    this.nowMs += 1;
    const call = this.call(asked, input, phase);
    this.nowMs += 1;
    call.reply();
    return call.heard[0];
  }
  #system({ function: asked, input }: { readonly function: string; readonly input: JsonValue }): ClientReply {
    if (asked === "get") return reply(this.value);
    if (asked === "put") {
      const previous = this.value;
      this.value = input;
      return reply({ previous });
    }
    const { expected, new: next } = input as { readonly expected: JsonValue; readonly new: JsonValue };
    const observed = this.value;
    if (observed !== expected) return reply({ status: "mismatch", observed });
    this.value = next;
    return reply({ status: "ok", observed });
  }
}

const rounds = 400;

test("a stale read answers the version before the current one, and says how long that was gone", () => {
  const clients = new Clients("stale-read");
  const wrong: JsonValue[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    clients.does("put", `v${round}`);
    const heard = clients.does("get");
    if (heard?.output === `v${round}`) continue;
    wrong.push(heard?.output ?? null);
    expect(heard?.output).toBe(`v${round - 1}`);
    expect(clients.falsified.at(-1)).toMatchObject({ truth: `v${round}`, stale_ms: 1 });
  }
  expect(wrong).toHaveLength(clients.falsified.length);
  expect(clients.falsified.length).toBeGreaterThan(rounds / canaryKinds["stale-read"].oneIn / 2);
  expect(clients.falsified.length).toBeLessThan((rounds / canaryKinds["stale-read"].oneIn) * 2);
});

test("a read concurrent with a write is not made stale, because that would be legal", () => {
  const clients = new Clients("stale-read");
  for (let round = 1; round <= rounds; round += 1) {
    const read = clients.call("get");
    clients.does("put", `v${round}`);
    read.reply();
    expect(read.heard).toEqual([reply(clients.value)]);
  }
  expect([clients.falsified.length, clients.wrapped.opportunities]).toEqual([0, 0]);
});

test("a dropped put gets a normal answer and never reaches the system", () => {
  const clients = new Clients("dropped-put");
  let dropped = 0;
  for (let round = 1; round <= rounds; round += 1) {
    const before = clients.value;
    expect(clients.does("put", `v${round}`)).toMatchObject({ outcome: "ok", output: { previous: before } });
    if (clients.value === before) dropped += 1;
  }
  expect(dropped).toBe(clients.falsified.length);
  expect(dropped).toBeGreaterThan(0);
});

test("a late put is sent again by an unrecorded client", () => {
  const clients = new Clients("late-put");
  for (let round = 1; round <= rounds; round += 1) clients.does("put", `v${round}`);
  expect(clients.secrets).toEqual([]);
  const [last, ...others] = clients.timers.toReversed();
  for (const { fire } of others) fire();
  expect(clients.secrets.length).toBeGreaterThan(0);
  expect(clients.falsified.map(({ operation }) => `v${operation + 1}`)).toEqual(clients.secrets);
  clients.does("get", null, "final-read");
  last?.fire();
  expect([clients.secrets.length, clients.falsified.length]).toEqual([others.length, others.length]);
});

test("the final reads are honest", () => {
  const clients = new Clients("read-from-nowhere");
  for (let round = 1; round <= rounds; round += 1) expect(clients.does("get", null, "final-read")?.output).toBe("v0");
});

test("a forked cas acknowledges a second cas that expects what another took away", () => {
  const clients = new Clients("forked-cas");
  let forked = 0;
  for (let round = 1; round <= rounds; round += 1) {
    const expected = clients.value;
    clients.does("cas", { expected, new: `v${round}` });
    const heard = clients.does("cas", { expected, new: `other ${round}` });
    if (JSON.stringify(heard?.output) === JSON.stringify({ status: "ok", observed: expected })) forked += 1;
    else expect(heard?.output).toEqual({ status: "mismatch", observed: `v${round}` });
    expect(clients.value).toBe(`v${round}`);
  }
  expect(forked).toBe(clients.falsified.length);
  expect(forked).toBeGreaterThan(0);
});

test("a write reported as failed has been applied", () => {
  const clients = new Clients("failed-but-applied");
  let denied = 0;
  for (let round = 1; round <= rounds; round += 1) {
    if (clients.does("put", `v${round}`)?.outcome === "fail") denied += 1;
    expect(clients.value).toBe(`v${round}`);
  }
  expect(denied).toBe(clients.falsified.length);
  expect(denied).toBeGreaterThan(0);
});

test("a read from nowhere answers what was never written, of the same type", () => {
  const clients = new Clients("read-from-nowhere");
  clients.does("put", 5);
  const heard = Array.from({ length: rounds }, () => clients.does("get")?.output);
  const wrong = heard.filter((value) => value !== 5);
  expect(wrong.length).toBeGreaterThan(0);
  expect(wrong).toHaveLength(clients.falsified.length);
  expect(new Set(wrong).size).toBe(wrong.length);
  expect(wrong.every((value) => typeof value === "number" && value > 1_000_000)).toBe(true);
});

test("two concurrent reads swap answers; a read without a partner gets its own later", () => {
  const clients = new Clients("swapped-replies");
  let swapped = 0;
  for (let round = 1; round <= rounds; round += 1) {
    const first = clients.call("get");
    const second = clients.call("get");
    first.reply(reply("one"));
    second.reply(reply("two"));
    const isSwapped = first.heard[0]?.output === "two";
    if (isSwapped) swapped += 1;
    expect([...first.heard, ...second.heard]).toEqual((isSwapped ? ["two", "one"] : ["one", "two"]).map(reply));
  }
  expect(swapped).toBeGreaterThan(0);
  const alone = new Clients("swapped-replies");
  alone.call("get");
  const reads = Array.from({ length: rounds }, () => {
    const read = alone.call("get");
    read.reply();
    return read.heard;
  });
  expect(alone.timers.map(({ atMs }) => atMs)).toEqual([50]);
  expect(reads.flat()).toHaveLength(rounds - 1);
  alone.timers[0]?.fire();
  expect(reads).toEqual(reads.map(() => [reply("v0")]));
});

test("each stale answer is judged as if it were the only falsified one", () => {
  const one = (index: number, asked: string, value: string, callNs: number, returnNs: number) => ({
    index,
    process: index,
    function: asked,
    key: "k",
    node: "n1",
    error: null,
    callNs,
    returnNs,
    callEvent: 2 * index + 1,
    returnEvent: 2 * index + 2,
    outcome: "ok" as const,
    ...(asked === "put" ? { input: value, output: null } : { input: null, output: value }),
  });
  const operations = [
    one(0, "put", "a", 0, 1),
    one(1, "put", "b", 2, 9),
    // Stale by 3 ms, but concurrent with the write of b, so it is undetectable.
    one(2, "get", "a", 3, 8),
    one(3, "get", "a", 20, 21),
  ];
  const stale = (operation: number, staleMs: number) => ({
    operation,
    time_ns: 0,
    thread: 0,
    node: "n1",
    function: "get",
    key: "k",
    truth: "b",
    stale_ms: staleMs,
  });
  expect(stalenessOf([stale(2, 3), stale(3, 12)], operations, { model: "cas-register", initial: null })).toEqual({
    bins: [
      { from_ms: 2, falsified: 1, caught: 0 },
      { from_ms: 10, falsified: 1, caught: 1 },
    ],
    smallest_caught_ms: 10,
  });
});

// `minos ci` tells all seven every day.
test("lingering-leader lets a candidate that has stepped down answer with its tenure for three more leases", () => {
  const clients = new Clients("lingering-leader");
  const heardAt = (nowMs: number, truth: JsonValue) => {
    clients.nowMs = nowMs;
    const call = clients.call("leads", { lease_ms: 100 });
    call.reply(reply(truth));
    return call.heard[0]?.output;
  };

  const heard = [heardAt(0, null), heardAt(10, 4), heardAt(20, null), heardAt(319, null), heardAt(320, null)];

  expect(heard).toEqual([null, 4, 4, 4, null]);
});

/** The included store has no candidates, so extensions/applications/election/election.systems.nightly.test.ts runs the remaining canary. */
const canariesOfStore = canaryNames.filter((name) => name !== "lingering-leader");

test.each(canariesOfStore.slice(0, cases(canariesOfStore.length)))(
  "%s: the clients of a simulation tell it, its history shows it, and no invariant of the nodes does",
  async (canary) => {
    const flags = { on: "simulation", seed: 11, time_limit_ms: 6_000, nemesis: "none", canary };
    const { plan, system } = await prepareRun({ flags, file: null }, { toxiproxy: null, baseImage: null });
    const deterministic = await system.deterministic?.();
    if (deterministic === undefined) throw new Error("the store can be simulated");
    const { run: simulated, verdict } = await simulateAndJudge(plan, system, deterministic);
    expect(canaryOf(verdict)).toMatchObject({ canary, caught: true });
    expect(simulated.seenLive).not.toBeNull();
    expect(simulated.violations).toEqual([]);
  },
);

test.each(["dropped-put", "failed-but-applied", "read-from-nowhere"] as const)(
  "%s also changes answers of a log",
  (canary) => {
    const clients = new Clients(canary);
    let changed = 0;
    for (let offset = 0; offset < 60; offset += 1) {
      const call = offset % 2 === 0 ? clients.call("send", "m") : clients.call("poll", offset);
      const truth = reply(offset % 2 === 0 ? offset : [[offset, "m"]]);
      call.reply(truth);
      if (JSON.stringify(call.heard) !== JSON.stringify([truth])) changed += 1;
    }
    expect(changed).toBeGreaterThan(0);
    expect(clients.falsified).toHaveLength(changed);
  },
);
