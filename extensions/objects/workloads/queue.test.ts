// The queue workload and its drain, against a broker in virtual time.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import { queue } from "./queue.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { simulate, type StoreBehaviour } from "../../../workloads/testing/simulated-store.js";

interface Broker {
  /** Messages that it acknowledges and forgets. */
  readonly loses?: (message: number) => boolean;
  /** A message whose first acknowledgement it misses. */
  readonly repeats?: number;
  readonly lostReplies?: number;
  /** How long a consumer that never heard of its message holds it. */
  readonly holdsMs?: number;
}

function brokerOf({ loses = () => false, repeats, holdsMs = 0 }: Broker): NonNullable<StoreBehaviour["perform"]> {
  const messages = new Set<{ readonly key: JsonValue; readonly value: JsonValue; readyAtMs: number }>();
  return ({ function: name, key, input }, nowMs, isHeard) => {
    if (name === "enqueue") {
      if (!loses(Number(input))) messages.add({ key, value: input, readyAtMs: 0 });
      return null;
    }
    const own = [...messages].filter((one) => one.key === key);
    if (name === "is-empty") return own.length === 0;
    const message = own.find(({ readyAtMs }) => readyAtMs <= nowMs);
    if (message === undefined) return null;
    if (!isHeard || (message.value === repeats && message.readyAtMs === 0)) message.readyAtMs = nowMs + holdsMs;
    else messages.delete(message);
    return message.value;
  };
}

function play(broker: Broker, without: ReadonlySet<string> = new Set()) {
  const run = queue.create({ ...testOptions, keys: 2, timeLimitMs: 2_000 }, 1);
  const { lostReplies = 0 } = broker;
  const behaviour = { nodes: 6, concurrency: 18, seed: 1, latencyMs: 8, lostReplies, perform: brokerOf(broker) };
  const { events, operations } = simulate(behaviour, [run.load, run.finalReads(10_000, without)]);
  const questions = operations.filter((one) => one.function === "is-empty");
  return { questions, ...judge({ mode: "history", events, checker: queue.checker, initial: null }) };
}

test("a broker that delivers a message again is valid, and the summary counts it", () => {
  expect(play({ repeats: 7 }).summary).toMatch(/^Valid: .* 0 of them never delivered; 1 redelivered/);
});

test("the drain waits for the messages that dead consumers hold", () => {
  const { valid, questions } = play({ lostReplies: 0.1, holdsMs: 5_000 });
  expect(questions[0]?.output).toBe(false);
  expect(valid).toBe(true);
});

test("a message that is held beyond the bound makes the verdict unknown", () => {
  expect(play({ lostReplies: 0.1, holdsMs: 60_000 }).summary).toMatch(/^Unknown.* was not drained/);
});

test("a broker that loses one message is detected", () => {
  const message = expect.stringContaining("enqueue 100 ");
  expect(play({ loses: (message) => message === 100 }).violations).toMatchObject([{ class: "lost write", message }]);
});

test("a lossy broker is detected although some dequeues are indeterminate", () => {
  const { violations } = play({ loses: (message) => message % 5 === 0, lostReplies: 0.05 });
  expect(violations[0]?.message).toContain("indeterminate dequeues can have taken at most");
});

test("the drain asks for each queue through each node that serves", () => {
  const { questions } = play({}, new Set(["n2", "n3", "n4", "n5"]));
  expect(questions.map(({ node }) => node)).toEqual(["n1", "n6", "n1", "n6"]);
});

test("a queue that has grown runs empty before the load ends", () => {
  const { load } = queue.create({ ...testOptions, keys: 1, timeLimitMs: 10_000 }, 1);

  const { operations } = simulate({ nodes: 6, concurrency: 18, seed: 1, latencyMs: 8, perform: brokerOf({}) }, [load]);

  const inVain = operations.filter(({ function: name, output }) => name === "dequeue" && output === null);
  expect(inVain.find(({ callNs }) => callNs > 3e9)?.callNs).toBeGreaterThan(8e9);
});
