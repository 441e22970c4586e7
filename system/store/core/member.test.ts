// Membership changes of a group, on a stage.
import { expect, test } from "vitest";
import { call, change, connect, get, isolate, led, put, rejoin, wait } from "../testing/led-stage.js";
import { LoneCore, timing } from "../testing/lone-core.js";
import type { Stage } from "../testing/stage.js";
import { nodeId } from "./interface.js";

/** Asks like a client: once to start the change, and again with the new table. */
function changed(stage: Stage, at: number, action: "add" | "remove", node: number) {
  call(stage, at, change(action, node, stage.status(at).epoch));
  wait(stage);
  return call(stage, at, change(action, node, stage.status(at).epoch));
}

test("data and sessions survive the replacement of every first member", () => {
  const stage = led(6, { spares: 3 });
  const answer = call(stage, 1, put(1, "a"));
  for (const node of [1, 2, 3]) {
    expect(changed(stage, 3, "add", node + 3)).toMatchObject({ type: "members" });
    expect(changed(stage, 3, "remove", node)).toMatchObject({ epoch: 2 * node });
    stage.crash(node);
  }
  expect(stage.status(5).members).toEqual([4, 5, 6]);
  expect(call(stage, 5, put(1, "a"))).toEqual(answer);
  expect(call(stage, 5, get(2))).toMatchObject({ result: { value: "a" } });
});

test("a client with an old table is told the epoch, and a removed leader only forwards", () => {
  const stage = led(3, { reads: { mode: "index", clockBoundMs: 0 } });
  expect(changed(stage, 2, "remove", 1)).toMatchObject({ epoch: 1, members: [2, 3] });
  call(stage, 2, put(1, "after"));
  expect(call(stage, 1, { ...get(2), epoch: 0 })).toMatchObject({ reason: "old-table", epoch: 1, definite: true });
  expect(call(stage, 1, { ...get(2), epoch: 1 })).toMatchObject({ result: { value: "after" } });
  isolate(stage, 1);
  wait(stage);
  expect(call(stage, 1, { ...get(3), epoch: 1 })?.type).not.toBe("result");
});

test("a late copy of a removal does not remove the node again", () => {
  const stage = led();
  changed(stage, 1, "remove", 3);
  changed(stage, 1, "add", 3);
  expect(call(stage, 1, change("remove", 3, 0))).toMatchObject({ reason: "old-table" });
  expect(stage.status(3)).toMatchObject({ epoch: 2, members: [1, 2, 3], phase: "accept" });
});

test("of two changes at once, only the first ends the epoch", () => {
  const stage = led(5);
  stage.request(1, change("remove", 4, 0));
  stage.request(1, change("remove", 5, 0));
  expect(stage.answers.slice(-2)).toMatchObject([
    { reason: "changing", definite: false },
    { reason: "reconfiguring", definite: true },
  ]);
  wait(stage);
  expect(stage.status(5)).toMatchObject({ epoch: 1, members: [1, 2, 3, 5] });
});

test("a new leader that adopts a stop-sign appends nothing behind it", () => {
  const stage = led();
  stage.request(1, change("remove", 1, 0));
  stage.deliver(1, 2);
  stage.persist(2);
  stage.crash(1);
  stage.tick(2, 2 * timing.heartbeat);
  stage.elect(3);
  expect(call(stage, 3, put(1, "a"))).toMatchObject({ reason: "lost-leadership" });
  expect(stage.status(3)).toMatchObject({ epoch: 1, logLength: 2 });
});

test("a change succeeds only when a majority of the new members has the state", () => {
  const stage = led(2, { spares: 1 });
  isolate(stage, 2);
  expect(changed(stage, 1, "add", 2)).toBeUndefined();
  rejoin(stage, 2);
  wait(stage);
  expect(stage.answers.at(-1)).toMatchObject({ type: "members", members: [1, 2] });
});

test("a member that missed two epochs learns the last one, and a restart keeps it", () => {
  const stage = led(5);
  isolate(stage, 5);
  changed(stage, 1, "remove", 4);
  changed(stage, 1, "remove", 5);
  rejoin(stage, 5);
  wait(stage);
  stage.crash(5);
  stage.start(5);
  expect(stage.status(5)).toMatchObject({ epoch: 2, members: [1, 2, 3], phase: "none", leader: null });
});

test("a wiped disk makes no majority, until it is added with its new identity", () => {
  const stage = led();
  stage.crash(3);
  stage.wipe(3);
  stage.start(3);
  connect(stage, 3);
  isolate(stage, 2);
  expect(call(stage, 3, put(1, "a"))).toMatchObject({ reason: "not-ready" });
  expect(call(stage, 1, put(1, "a"))).toBeUndefined();
  rejoin(stage, 2);
  wait(stage);
  expect(changed(stage, 1, "add", 3)).toMatchObject({ epoch: 1, members: [1, 2, 3] });
  isolate(stage, 2);
  expect(call(stage, 3, get(2))).toMatchObject({ result: { value: "a" } });
});

test("the last member stays, and a node without a connection or a group is not added", () => {
  const stage = led(2, { spares: 1 });
  expect(call(stage, 1, change("remove", 1, 0))).toMatchObject({ reason: "last-member" });
  expect(call(stage, 1, change("add", 9, 0))).toMatchObject({ reason: "wrong-group" });
  stage.crash(1);
  stage.start(1);
  wait(stage);
  expect(call(stage, 1, change("add", 2, 0))).toMatchObject({ reason: "not-connected" });
});

test("a node whose own connection has ended is not added with the disk that it had then", () => {
  const node = new LoneCore({ node: 1 }).takeOver().linkUp(3, "out");
  const link = { peer: nodeId(3), direction: "in" } as const;
  node.handle({ type: "link-up", ...link, identity: "an old disk" }, { type: "link-down", ...link });
  expect(node.request(change("add", 3, 0)).replies).toMatchObject([{ response: { reason: "not-connected" } }]);
});
