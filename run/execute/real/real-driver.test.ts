// Tests clients that connect eagerly or forget to stamp their calls.
import { expect, test } from "vitest";
import { nodeNames, type Client, type ClientReply, type NodeName } from "../../../cluster/index.js";
import { Recorder } from "../../../history/index.js";
import type { Generator } from "../../../workloads/index.js";
import { createRealDriver } from "./real-driver.js";
import { RunLoop } from "../run-loop.js";

const [n1] = nodeNames(1) as [NodeName];
const answer: ClientReply = { outcome: "ok", output: null, error: null, attempts: 1, systemIndex: null };

/**
 * So many operations by one thread, one after the other; resolves to their outcomes, with the
 * errors.
 */
async function outcomesOf(count: number, connect: () => Promise<Client>): Promise<readonly string[]> {
  const header = { model: "cas-register", initial: null, keyed: true, plan: "p", run: "r", build: null, startedAt: "" };
  const recorder = new Recorder({ clock: () => 0, sink: null, header: { ...header, concurrency: 1 } });
  const driver = createRealDriver(connect, () => 0);
  const loop = new RunLoop({ driver, recorder, nodes: [n1], concurrency: 1, operationTimeoutMs: 100 });
  const what = { thread: 0, function: "put", key: "k", input: 1, intendedMs: 0, phase: "load" as const };
  let asked = 0;
  const generator: Generator = {
    next({ freeThreads }) {
      if (freeThreads.length === 0) return { type: "wait", untilMs: null };
      return asked++ < count ? { type: "operation", operation: what } : { type: "done" };
    },
    update: () => undefined,
    droppedArrivals: () => 0,
  };
  await loop.drive(generator, new AbortController().signal);
  return recorder.history
    .eventList()
    .flatMap((event) =>
      event.type === "ok" || event.type === "fail" || event.type === "info"
        ? [`${event.type} ${event.error ?? ""}`]
        : [],
    );
}

test("a client that connects at once and finds its node away is made again for the next operation", async () => {
  let connects = 0;
  const outcomes = await outcomesOf(3, async () => {
    connects += 1;
    if (connects < 3) throw new Error("connect ECONNREFUSED");
    return {
      close: () => undefined,
      invoke: async (_, hooks) => {
        hooks.called();
        return answer;
      },
    };
  });
  const refused = "fail the client threw `connect ECONNREFUSED`";
  expect(outcomes).toEqual([refused, refused, "ok "]);
});

test("an indeterminate outcome needs no stamp of its call; an answer without one can never be judged", async () => {
  const answering = (reply: ClientReply) => async () => ({ close: () => undefined, invoke: async () => reply });
  expect(await outcomesOf(1, answering({ ...answer, outcome: "info", error: "no connection" }))).toEqual([
    "info no connection",
  ]);
  await expect(outcomesOf(1, answering(answer))).rejects.toThrow("never called `hooks.called()`");
});

test("a client that answers at once lets the event loop turn, so that timers fire, and loses no answer", async () => {
  let answers = 0;
  const turnsAt: number[] = [];
  const poll = (): void => {
    turnsAt.push(answers);
    if (answers < 2_000) setImmediate(poll);
  };
  setImmediate(poll);
  const outcomes = await outcomesOf(2_000, async () => ({
    close: () => undefined,
    invoke: async (_, hooks) => {
      hooks.called();
      answers += 1;
      return answer;
    },
  }));
  expect(outcomes).toEqual(Array(2_000).fill("ok "));
  const gaps = [...turnsAt, answers].map((count, turn) => count - (turnsAt[turn - 1] ?? 0));
  expect(Math.max(...gaps)).toBeLessThan(300);
});
