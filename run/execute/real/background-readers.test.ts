// Shows, in virtual time, that one client of each node waits as long as a fault lasts while the
// others give up, that it reads quickly after its node's return, and that a run's end does not wait
// for it for ever.
import { expect, test } from "vitest";
import { nodeNames, type ClientReply, type Driver, type InvocationEvents } from "../../../cluster/index.js";
import { operationsOf, Recorder } from "../../../history/index.js";
import { builtInWorkloads } from "../../../workloads/index.js";
import type { Plan } from "../../prepare/plan.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { runBackgroundReaders } from "./background-readers.js";

const answer: ClientReply = { outcome: "ok", output: 1, error: null, attempts: 1, systemIndex: null };
const closed: ClientReply = { ...answer, outcome: "info", output: null, error: "closed" };
const late: ClientReply = { ...closed, outcome: "fail", error: "timeout" };

/** Nodes that answer within 1 ms, except in a silent period. Those answers come late or never. */
async function played(silent: readonly [fromMs: number, toMs: number], endMs: number, paced = false) {
  let nowNs = 0;
  const agenda: { readonly at: number; readonly act: () => void }[] = [];
  const open = new Map<number, InvocationEvents>();
  const cancels = new Map<number, () => void>();
  const timeouts: number[] = [];
  const at: Driver["at"] = (time, act) => {
    const entry = { at: Math.max(time, nowNs), act };
    agenda.push(entry);
    return () => {
      if (agenda.includes(entry)) agenda.splice(agenda.indexOf(entry), 1);
    };
  };
  const end = (thread: number, reply: ClientReply): void => {
    const events = open.get(thread);
    open.delete(thread);
    cancels.get(thread)?.();
    if (reply.outcome === "ok") events?.returned();
    events?.done(reply);
  };
  const driver: Driver = {
    now: () => nowNs,
    at,
    invoke({ thread, timeoutMs }, events) {
      timeouts.push(timeoutMs);
      open.set(thread, events);
      events.called();
      const nowMs = nowNs / 1e6;
      const answeredMs = nowMs >= silent[0] && nowMs < silent[1] ? silent[1] : nowMs + 1;
      const endedMs = Math.min(answeredMs, nowMs + timeoutMs);
      cancels.set(
        thread,
        at(endedMs * 1e6, () => end(thread, endedMs === answeredMs ? answer : late)),
      );
    },
    retire: (thread) => end(thread, closed),
  };
  const header = { model: "cas-register", initial: null, keyed: true, plan: "p", run: "r", build: null, startedAt: "" };
  const recorder = new Recorder({ clock: () => nowNs, sink: null, header: { ...header, concurrency: paced ? 14 : 8 } });
  const write = { process: 0, function: "put", key: "b" };
  at(800e6, () => {
    if (!paced) return;
    recorder.call({ ...write, thread: 0, node: "n1", input: 1 });
    recorder.complete({ ...write, type: "ok", output: null }, null);
  });
  const nemesis = listedSchedule([{ kind: "pause", target: { by: "all" }, at_ms: 1_000, for_ms: 4_000, paced }]);
  const plan = {
    rate_per_s: 160,
    concurrency: 6,
    operation_timeout_ms: 500,
    recovery_bound_ms: 10_000,
    nemesis,
  };
  const over = new AbortController();
  at(endMs * 1e6, () => over.abort());
  const run = { ended: false };
  const nodes = nodeNames(2);
  const registers = {
    workload: builtInWorkloads.register,
    keys: () => ["a", "b"],
    setup: undefined,
    ownsKey: () => true,
  };
  const running = runBackgroundReaders(
    { plan: plan as unknown as Plan, driver, recorder, nodes, workloads: [registers] },
    over.signal,
  ).then(() => {
    run.ended = true;
  });
  while (!run.ended) {
    agenda.sort((one, other) => one.at - other.at);
    const next = agenda.shift();
    if (next !== undefined) {
      nowNs = next.at;
      next.act();
    }
    await Promise.resolve();
  }
  await running;
  return { operations: operationsOf(recorder.history.eventList()), timeouts, endedMs: nowNs / 1e6 };
}

test("it waits for the node that does not answer, and then reads again and again in the same session", async () => {
  const { operations, timeouts } = await played([1_000, 5_000], 10_000);
  expect(new Set(timeouts)).toEqual(new Set([14_000]));
  expect(new Set(operations.map(({ process, node }) => `${process} ${node}`))).toEqual(new Set(["6 n1", "7 n2"]));
  expect(operations.every(({ outcome, function: name }) => outcome === "ok" && name === "get")).toBe(true);
  const within = (fromMs: number, toMs: number): number =>
    operations.filter(({ callNs }) => callNs >= fromMs * 1e6 && callNs < toMs * 1e6).length;
  expect(within(0, 1_000)).toBeLessThan(6);
  expect(within(5_000, 6_000)).toBeGreaterThan(60);
  expect(within(9_000, 10_000)).toBeLessThan(6);
});

test("at the end it gets an ordinary time-out, and its last outcome is indeterminate", async () => {
  const { operations, endedMs } = await played([1_000, Infinity], 3_000);
  expect(endedMs).toBe(3_500);
  expect(operations.filter(({ outcome }) => outcome === "info").map(({ process }) => process)).toEqual([6, 7]);
});

test("with back-to-back trials, each node gets fresh reads of the last written key before, during and right after a silence", async () => {
  const { operations } = await played([1_000, 5_000], 6_000, true);
  for (const node of nodeNames(2)) {
    const steady = operations.filter((one) => one.node === node && one.process >= 8);
    const within = (fromMs: number, toMs: number) =>
      steady.filter(({ callNs }) => callNs >= fromMs * 1e6 && callNs < toMs * 1e6);
    expect(within(1, 1_001)).toHaveLength(20);
    expect(new Set(within(1, 200).map(({ process }) => process)).size).toBe(2);
    expect(within(2_000, 4_000)).toHaveLength(12);
    expect(within(5_000, 5_051).length).toBeGreaterThan(0);
    expect(new Set(within(801, 6_000).map(({ key }) => key))).toEqual(new Set(["b"]));
  }
});
