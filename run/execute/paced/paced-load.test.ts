import { expect, test } from "vitest";
import { nodeNames, servingOf, type NodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import type { Paused } from "../../../nemesis/index.js";
import { getsOf, type Generator } from "../../../workloads/index.js";
import { PacedLoad } from "./paced-load.js";
import { nodeEvent } from "../../../history/testing/node-events.js";

const puts: Generator = {
  next: ({ freeThreads: [thread = 0], nowMs }) => ({
    type: "operation",
    operation: { function: "put", key: "a", input: 1, thread, intendedMs: nowMs, phase: "load" },
  }),
  update: () => undefined,
};

/** n2 has just restarted. `answers` gets operations such as "n2 get a". */
async function afterRestart(
  answers: (what: string, nowMs: number) => boolean,
  onlyLeaderServes = false,
  paused: Paused | null = null,
  eventsBefore: readonly HistoryEvent[] = [],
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
  const load = new PacedLoad({
    load: puts,
    workloads: [{ reads: () => getsOf(["a", "b", "c"]), readFunctions: undefined, ownsThread: () => true }],
    serving: servingOf({ onlyLeaderServes }, nodeNames(2)),
    runtime: { nowMs: () => nowMs, delay },
    boundMs: 1_000,
    paused: () => paused,
    onStall: (pendingServers) => stalls.push(pendingServers),
  });
  for (const event of eventsBefore) load.see(event);
  load.see(nodeEvent("started", "n2", 0));
  await delay(10);
  return { isServed: await load.untilServed(new AbortController().signal), sent, stalls };
}

test("after a restart, no put leaves before each key was read", async () => {
  const { isServed, sent } = await afterRestart((_, nowMs) => nowMs > 300);
  const before = sent.join().split("put")[0];
  for (const key of "abc") expect(before).toContain(`get ${key} ok`);
  expect(isServed).toBe(true);
});

test("the restarted node must answer for each key, and the load goes on meanwhile", async () => {
  const { isServed, stalls, sent } = await afterRestart((what) => what !== "n2 get b");
  expect([isServed, stalls]).toEqual([false, [["n2"]]]);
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

  const result = await afterRestart((what) => what.startsWith("n1"), false, null, [damage]);

  expect(result).toMatchObject({ isServed: true, stalls: [] });
});

test("a restarted standby need not answer", async () => {
  expect((await afterRestart((what) => what.startsWith("n1"), true)).isServed).toBe(true);
});

test("a system that only answers reads has not served", async () => {
  expect(await afterRestart((what) => what.includes("get"))).toMatchObject({ isServed: false, stalls: [[]] });
});

test("while a fault pauses the writes, the system must only answer the reads", async () => {
  const onlyReads = (what: string): boolean => what.includes("get");

  expect(await afterRestart(onlyReads, false, "writes")).toMatchObject({ isServed: true, stalls: [] });
  expect(await afterRestart(() => false, false, "writes")).toMatchObject({ isServed: false });
});
