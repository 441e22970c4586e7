// Drives a load of enqueues and dequeues whose plan withholds some of them, on a clock that moves only during a wait.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import type { Generator } from "../../../workloads/index.js";
import type { Plan } from "../../prepare/plan.js";
import { WithheldCalls } from "./withheld-calls.js";
import { queue } from "../../../extensions/objects/workloads/queue.js";

const { signal } = new AbortController();

function begin(functions: readonly string[]) {
  const step = { kind: "kill", target: { by: "all" }, for_ms: 1, before_first: functions };
  const nemesis = { type: "trials", trials: [{ family: "early", sequences: [{ steps: [step] }] }] };
  const plan = { nemesis, recovery_bound_ms: 2_000, time_limit_ms: 30_000 } as unknown as Plan;
  const world = { nowMs: 0, told: [] as string[], onTick: (): void => undefined };
  const withheld = new WithheldCalls(
    { plan, workload: queue },
    {
      nowMs: () => world.nowMs,
      async delay(ms) {
        world.nowMs += ms;
        world.onTick();
      },
    },
  );

  let count = 0;
  const inTurns: Generator = {
    next() {
      count += 1;
      const request = { function: count % 2 === 0 ? "dequeue" : "enqueue", key: "q", input: null };
      return { type: "operation", operation: { ...request, thread: 0, intendedMs: 0, phase: "load" } };
    },
    update: ({ operation, reply }) => void world.told.push(`${operation.function} ${reply.outcome}`),
  };
  const load = withheld.appliedTo(inTurns);
  const see = (event: object): void => withheld.see(event as HistoryEvent);

  return Object.assign(world, {
    withheld,
    faultIs: (stage: string) => see({ type: "fault", stage, spec: step }),
    answer(type: "ok" | "fail", name: string) {
      see({ type: "invoke" });
      see({ type, function: name, key: "q", output: null });
    },
    nextTwo: () =>
      [1, 2]
        .map(() => load.next({ nowMs: 0, freeThreads: [0] }))
        .map((next) => (next.type === "operation" ? next.operation.function : next.type)),
  });
}

test.each(["confirmed-on", "void"])("no dequeue is sent until the fault is %s", (stage) => {
  const world = begin(["dequeue"]);

  world.faultIs("requested");
  expect(world.nextTwo()).toEqual(["enqueue", "enqueue"]);
  expect(world.told).toEqual(["dequeue fail"]);

  world.faultIs(stage);
  expect(world.nextTwo()).toEqual(["dequeue", "enqueue"]);
});

test("a load whose calls are all withheld waits, and the fault comes without any answer", async () => {
  const world = begin(["enqueue", "dequeue"]);

  expect(world.nextTwo()).toEqual(["wait", "wait"]);
  expect(await world.withheld.untilSystemAnswers(signal)).toBe(true);
  expect(world.withheld.isOn).toBe(true);
});

test("if the other calls only fail, all calls are let go, because those may need a withheld one", async () => {
  const world = begin(["enqueue"]);
  world.onTick = () => world.answer("fail", "dequeue");

  expect(await world.withheld.untilSystemAnswers(signal)).toBe(false);
  expect(world.nextTwo()).toEqual(["enqueue", "dequeue"]);
});

test("after the fault, a new cluster gets more than the recovery bound for its first write", async () => {
  const world = begin(["enqueue"]);
  world.onTick = () => world.answer("ok", world.nowMs < 9_000 ? "dequeue" : "enqueue");

  await world.withheld.untilSystemAnswers(signal);
  world.faultIs("confirmed-on");
  await world.withheld.untilFirstWrite(signal);

  expect(world.nowMs).toBe(9_000);
});
