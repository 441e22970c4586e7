import { expect, test } from "vitest";
import type { ClusterEvent } from "./cluster.js";
import { ExpectedExits, panicAsNotice, type ExitRule } from "./expected-exits.js";
import { nodeName } from "./names.js";

const node = nodeName("n1");
const exit = { type: "exited", node, code: 1, signal: null, expected: false, logTail: [] } as const;
const panic = { type: "panic", node, line: "FATAL" } as const;
const allowed = { ...exit, expected: true };

function judged(event: ClusterEvent, ...rules: readonly ExitRule[]): readonly ClusterEvent[] {
  const exits = new ExpectedExits();
  for (const rule of rules) exits.expectExit(node, rule);
  return exits.judge(event);
}

test.for([exit, panic])("an end is a crash without a rule of its node that is in force and allows it: $type", (end) => {
  const other = { ...end, node: nodeName("n2") };
  expect(judged(end)).toEqual([end]);
  expect(judged(other, { cause: "membership" })).toEqual([other]);
  expect(judged(end, { cause: "membership", until: () => true })).toEqual([end]);
  expect(judged(end, { cause: "membership", allows: () => false })).toEqual([end]);
});

test("an allowed exit is expected, and an allowed panic becomes what its rule reports", () => {
  const rule = { cause: "membership", until: () => false, report: panicAsNotice("outside") } as const;
  expect(judged(exit, rule)).toEqual([allowed]);
  expect(judged(panic, rule)).toEqual([{ type: "notice", detail: "n1 outside: FATAL" }]);
});

test("no rule hears of an exit that Minos asked for, or of any other event", () => {
  const rule = { cause: "membership", report: () => expect.unreachable() } as const;
  for (const event of [allowed, { type: "started", node, pid: 1, incarnation: "1" } as const])
    expect(judged(event, rule)).toEqual([event]);
});

test("the order of the causes chooses among rules, and a rule that refuses leaves the end to the next", () => {
  const ruleOf = (cause: ExitRule["cause"]): ExitRule => ({ cause, report: () => [{ type: "notice", detail: cause }] });
  const first = ruleOf("interceptor");
  const last = ruleOf("damaged-disk");
  expect(judged(exit, last, first)).toEqual([allowed, { type: "notice", detail: "interceptor" }]);
  expect(judged(panic, last, { ...first, allows: () => false })).toMatchObject([{ detail: "damaged-disk" }]);
});

test("a new rule replaces the one with the same cause", () => {
  expect(judged(exit, { cause: "damaged-disk" }, { cause: "damaged-disk", allows: () => false })).toEqual([exit]);
});

test("a rule for one life ends with the next start of its node", () => {
  const exits = new ExpectedExits();
  exits.expectExit(node, { cause: "damaged-disk", until: exits.untilRestart(node) });
  expect(exits.judge(exit)).toEqual([allowed]);
  exits.judge({ type: "started", node, pid: 1, incarnation: "2" });
  expect(exits.judge(exit)).toEqual([exit]);
});

test("after a failure of the machine, the end of another node is unknown too", () => {
  const exits = new ExpectedExits();
  exits.judge({ ...exit, outside: "signal" });
  expect(exits.judge({ ...panic, node: nodeName("n2") })).toMatchObject([
    { unknown: { cause: "killed-from-outside" } },
  ]);
});

test("a job that has finished may fail when Minos starts it again", () => {
  const exits = new ExpectedExits();
  exits.addEvidence(() => ({ isDeclaredServer: false, hasListened: false }));
  const end = (code: number) => exits.judge({ ...exit, code })[0];
  expect([end(1), end(0), end(1)]).toMatchObject([{ expected: false }, { expected: true }, { expected: true }]);
  expect(exits.isFinishedJob(node)).toBe(true);
});

test("a replaced server is reported only if Minos gave it no reason to end", () => {
  const replaced = { type: "server-replaced", node, server: "db" } as const;
  expect(judged(replaced, { cause: "interceptor" })).toEqual([]);
  expect(judged(replaced, { cause: "interceptor", until: () => true })).toEqual([replaced]);
});

test("a failed assertion is excused where a panic would be no crash, and only there", () => {
  const failed = { type: "assertion", node, id: "a", state: "failed", line: '"a"' } as const;
  const excused = { ...failed, state: "excused" };
  const rule = { cause: "interceptor", report: panicAsNotice("after EIO") } as const;
  expect(judged(failed)).toEqual([failed]);
  expect(judged(failed, { ...rule, until: () => true })).toEqual([failed]);
  expect(judged(failed, rule)).toEqual([excused, { type: "notice", detail: 'n1 after EIO: failed assertion "a"' }]);
  expect(judged({ ...failed, line: "no space left on device" })).toMatchObject([
    { state: "excused" },
    { type: "panic", unknown: { cause: "unexplained-end" } },
  ]);
});
