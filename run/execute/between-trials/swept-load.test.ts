import { expect, test } from "vitest";
import { nodeNames, servingOf, type NodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import type { Paused } from "../../../nemesis/index.js";
import { getsOf, type Generator } from "../../../workloads/index.js";
import { SweptLoad } from "./swept-load.js";
import { nodeEvent } from "../../../history/testing/node-events.js";

const puts: Generator = {
  next: ({ freeThreads: [thread = 0], nowMs }) => ({
    type: "operation",
    operation: { function: "put", key: "a", input: 1, thread, intendedMs: nowMs, phase: "load" },
  }),
  update: () => undefined,
};

interface Circumstances {
  readonly onlyLeaderServes?: boolean;
  readonly paused?: Paused;
  readonly eventsBefore?: readonly HistoryEvent[];
  readonly workload?: Generator;
  readonly keys?: readonly string[];
  readonly loadRests?: boolean;
}

const boundMs = 1_000;

/** n2 has just restarted. `answers` gets operations such as "n2 get a". */
async function afterRestart(
  answers: (what: string, nowMs: number) => boolean,
  {
    onlyLeaderServes = false,
    paused,
    eventsBefore = [],
    workload = puts,
    keys = ["a", "b", "c"],
    loadRests = false,
  }: Circumstances = {},
) {
  const sent = [] as string[];
  const stalls = [] as (readonly NodeName[])[];
  let nowMs = 0;
  async function delay(ms: number): Promise<void> {
    nowMs += ms;
    for (const thread of [0, 1]) {
      const step = load.next({ nowMs, freeThreads: [thread], keepGoing: true });
      if (step.type !== "operation") continue;
      const { operation } = step;
      const what = `n${thread + 1} ${operation.function} ${operation.key as string}`;
      const outcome = answers(what, nowMs) ? "ok" : "fail";
      sent.push(`${what} ${outcome}`);
      load.update({ nowMs, operation, reply: { outcome, output: null, error: null, attempts: 1, systemIndex: null } });
    }
  }
  const load = new SweptLoad({
    load: workload,
    endsWithFaults: true,
    workloads: [{ reads: () => getsOf(keys), readFunctions: undefined, ownsThread: () => true }],
    serving: servingOf({ onlyLeaderServes }, nodeNames(2)),
    runtime: { nowMs: () => nowMs, delay },
    boundMs,
    bursts: { loadRests, request: () => undefined },
    paused: () => paused ?? null,
    onStall: (pendingServers) => stalls.push(pendingServers),
  });
  for (const event of eventsBefore) load.see(event);
  load.see(nodeEvent("started", "n2", 0));
  await delay(10);
  return { service: await load.untilServed(new AbortController().signal), sent, stalls, nowMs };
}

test("after a restart, no put leaves before each key was read", async () => {
  const { service, sent } = await afterRestart((_, nowMs) => nowMs > 300);
  const before = sent.join().split("put")[0];
  for (const key of "abc") expect(before).toContain(`get ${key} ok`);
  expect(service).toBe("served");
});

test("a resting workload that has no sweep is asked for a read, so the next trial need not wait for chance", async () => {
  const workload: Generator = {
    ...puts,
    next({ freeThreads: [thread = 0], nowMs, extra }) {
      const request = { function: extra === "read" ? "dequeue" : "enqueue", key: "a", input: null };
      return { type: "operation", operation: { ...request, thread, intendedMs: nowMs, phase: "load" } };
    },
  };

  const { service } = await afterRestart(() => true, { workload, keys: [], loadRests: true });

  expect(service).toBe("served");
});

test("the restarted node must answer for each key, and the load goes on meanwhile", async () => {
  const { service, stalls, sent } = await afterRestart((what) => what !== "n2 get b");
  expect([service, stalls]).toEqual(["stalled", [["n2"]]]);
  expect(sent).toContain("n1 put a ok");
});

test.each(["damage-file", "wipe-disk"])("after %s, the restarted node need not answer", async (kind) => {
  const damage = {
    type: "fault",
    time: 0,
    fault: 0,
    stage: "confirmed-on",
    kind,
    targets: ["n2"],
    spec: { kind },
    evidence: {},
  } as HistoryEvent;

  const result = await afterRestart((what) => what.startsWith("n1"), { eventsBefore: [damage] });

  expect(result).toMatchObject({ service: "served", stalls: [] });
});

test("a restarted standby need not answer", async () => {
  expect((await afterRestart((what) => what.startsWith("n1"), { onlyLeaderServes: true })).service).toBe("served");
});

test("a system that only answers reads has not served", async () => {
  expect(await afterRestart((what) => what.includes("get"))).toMatchObject({ service: "stalled", stalls: [[]] });
});

test("while a fault pauses the writes, the system must only answer the reads", async () => {
  const onlyReads = (what: string): boolean => what.includes("get");

  expect(await afterRestart(onlyReads, { paused: "writes" })).toMatchObject({ service: "served", stalls: [] });
  expect(await afterRestart(() => false, { paused: "writes" })).toMatchObject({ service: "stalled" });
});

const idle: Generator = { ...puts, next: () => ({ type: "wait", untilMs: Infinity }) };
const ended: Generator = { ...puts, next: () => ({ type: "done" }) };

test.each([
  ["tries no write", idle],
  ["has ended", ended],
])("a system has not stalled if the workload %s", async (_, workload) => {
  expect(await afterRestart(() => true, { workload })).toMatchObject({ service: "unasked", stalls: [] });
});

test("a system that refuses the reads of the sweep has stalled, even if the workload asks nothing", async () => {
  expect(await afterRestart(() => false, { workload: idle })).toMatchObject({ service: "stalled" });
});

test("a sweep may outlast the bound, but only as long as the system answers its reads", async () => {
  const keys = Array.from({ length: 400 }, (_, index) => `k${index}`);

  const answered = await afterRestart(() => true, { keys });
  const abandoned = await afterRestart((_, nowMs) => nowMs <= 1_500, { keys });

  expect(answered).toMatchObject({ service: "served", stalls: [] });
  expect(answered.nowMs).toBeGreaterThan(2 * boundMs);
  expect(abandoned).toMatchObject({ service: "stalled", nowMs: 1_500 + boundMs });
});

test("the writes go on after a restart while another fault is still on, which may keep the keys unreadable", async () => {
  const stageOf = (fault: number, kind: string, stage: string) =>
    ({ type: "fault", time: 0, fault, stage, kind, targets: [], spec: { kind }, evidence: {} }) as HistoryEvent;
  const eventsBefore = [stageOf(0, "partition", "confirmed-on"), stageOf(1, "kill", "heal-requested")];

  const { sent } = await afterRestart((_, nowMs) => nowMs > 300, { eventsBefore });

  expect(sent[0]).toBe("n1 put a fail");
});
