// Reads without a log entry, by a quorum and by a lease.
import { expect, test } from "vitest";
import { call, get, isolate, led, put, rejoin, wait } from "../testing/led-stage.js";
import { ballot, LoneCore, timing } from "../testing/lone-core.js";
import type { Prepare } from "./messages.js";

const index = { mode: "index", clockBoundMs: 25 } as const;
const lease = { mode: "lease", clockBoundMs: 25 } as const;

test("a read adds nothing to the log, and a leader without a majority does not answer it", () => {
  const stage = led(5, { reads: index });
  call(stage, 1, put(1, "a"));
  expect(call(stage, 3, get(2))).toMatchObject({ result: { value: "a", index: 2 } });
  expect(stage.status(1).logLength).toBe(2);
  for (const id of [3, 4, 5]) isolate(stage, id);
  expect(call(stage, 1, get(3))).toBeUndefined();
  rejoin(stage, 3);
  stage.tick(1, timing.resend);
  stage.settle();
  expect(stage.answers.at(-1)).toMatchObject({ id: 4, type: "result" });
});

test("a read does not share a round that began before it", () => {
  const stage = led(3, { reads: index });
  stage.request(1, get(1));
  for (const id of [2, 3]) stage.deliver(1, id);
  stage.request(1, get(2));
  for (const id of [2, 3]) stage.deliver(id, 1);
  expect(stage.answers.slice(1).map(({ id }) => id)).toEqual([2]);
});

test("a new leader reads only after it has decided the log that it adopted", () => {
  const stage = led(3, { reads: index });
  stage.request(1, put(1, "a"));
  stage.persist(1);
  stage.deliver(1, 2);
  stage.persist(2);
  stage.deliver(2, 1);
  expect(stage.answers.at(-1)).toMatchObject({ result: { function: "put" } });
  stage.crash(1);
  stage.tick(2, 2 * timing.heartbeat);
  stage.elect(3);
  stage.persist(3);
  stage.deliver(3, 2);
  stage.persist(2);
  stage.deliver(2, 3);
  stage.request(3, get(2));
  stage.deliver(3, 2);
  stage.deliver(2, 3);
  stage.settle();
  expect(stage.answers.at(-1)).toMatchObject({ result: { function: "get", value: "a" } });
});

test("reads beyond the limit are refused", () => {
  const stage = led(3, { reads: index, limits: { pendingOperations: 2 } });
  for (const number of [1, 2, 3]) stage.request(1, get(number));
  expect(stage.answers.at(-1)).toMatchObject({ id: 4, reason: "overloaded" });
});

test("no node takes over during a lease and four clock bounds", () => {
  const stage = led(3, { reads: lease });
  isolate(stage, 1);
  const leadersAt = (wallMs: number): number => {
    stage.wallMs = wallMs;
    wait(stage);
    return [2, 3].filter((id) => stage.status(id).role === "leader").length;
  };
  expect([leadersAt(399), leadersAt(400)]).toEqual([0, 1]);
});

test("a lease counts from the question, not from the answer", () => {
  const stage = led(3, { reads: lease });
  stage.wallMs = 200;
  stage.tick(1);
  stage.deliver(1, 2);
  stage.wallMs = 499;
  stage.deliver(2, 1);
  isolate(stage, 1);
  expect(call(stage, 1, get(1))?.type).toBe("result");
  stage.wallMs = 500;
  expect(call(stage, 1, get(2))).toBeUndefined();
});

const prepare: Prepare = { type: "Prepare", ballot: ballot(2, 2), accepted: ballot(1, 1), length: 0, decided: 0 };
const restarted = () => new LoneCore({ node: 3, reads: lease, state: { promised: ballot(1, 1) } });

test("a restarted follower is bound, renews no lease while another leader waits, and then promises", () => {
  const node = restarted().receive(2, prepare);
  expect(node.sent).toEqual([]);
  expect(node.receive(1, { type: "Confirm", ballot: ballot(1, 1), round: 1 }).sent).toEqual([]);
  node.handle({ type: "clock", wallMs: 400 }, { type: "tick" });
  expect(node.messages("Promise")).toMatchObject([{ to: 2 }]);
});

test("a clock that went back by a day binds a follower for one lease only", () => {
  const dayMs = 86_400_000;
  const node = restarted().handle({ type: "clock", wallMs: -dayMs }, { type: "clock", wallMs: 400 - dayMs });
  expect(node.receive(2, prepare).messages("Promise")).toHaveLength(1);
});
