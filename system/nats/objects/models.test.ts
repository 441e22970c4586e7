// Tells the model of a stream short stories, and shows which last answer it accepts.
import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../../cluster/index.js";
import type { ObjectView, Problem } from "../../../extensions/model-based/index.js";
import { PossibleStates } from "../../../extensions/model-based/possible-states.js";
import type { NatsSettings } from "../settings.js";
import { natsModels } from "./index.js";

type Call = readonly [name: string, input: JsonValue, answer?: JsonValue];

function modelWith(knownBugs: number) {
  const settings = { sync_interval: "always" } as NatsSettings;
  const [ofStream] = natsModels({ objects: 1, "known-bugs": knownBugs }, 3, settings, "2.15.3");
  return ofStream ?? expect.unreachable("NATS has no model");
}

const model = modelWith(0);

const plain = { storage: "file", num_replicas: 3, max_msgs: -1, max_msgs_per_subject: -1 };
const message = (seq: number, letter = "a") => ({ seq, subject: `1.${letter}`, id: seq, bytes: 20 });

/** A stream with the messages 1 to 4, whose subjects are a, b, a and a. */
function filledStream(config = {}): PossibleStates {
  const possible = new PossibleStates(model);
  possible.accept({ function: "stream-create", input: { life: 1, config: { ...plain, ...config } } }, null);

  for (const { seq, ...input } of [message(1), message(2, "b"), message(3), message(4)])
    expect(possible.accept({ function: "publish", input }, seq)).toBe(true);
  return possible;
}

/** The position of the first answer that the model refuses, or -1. */
const firstRefused = (possible: PossibleStates, calls: readonly Call[]): number =>
  calls.findIndex(([name, input, answer = null]) => !possible.accept({ function: name, input }, answer));

const next = { subject: "1.a", id: 5, bytes: 20 };

test.each<[string, object, readonly Call[], readonly number[]]>([
  ["a limit of a subject removes its oldest messages", { max_msgs_per_subject: 1 }, [], [2, 4]],
  ["a rollup replaces the messages of its subject", {}, [["publish", { ...next, rollsUp: true }, 5]], [2, 5]],
  ["a failed condition stores nothing", {}, [["publish", { ...next, after: 3 }, "refused"]], [1, 2, 3, 4]],
  [
    "a batch stores all its messages, within the limits",
    { max_msgs: 3 },
    [["batch-publish", [next, next], 6]],
    [4, 5, 6],
  ],
  ["a purge up to a number spares that message", {}, [["purge", { subject: null, seq: 3 }]], [3, 4]],
  ["a purge of a subject may keep its newest messages", {}, [["purge", { subject: "1.a", keep: 2 }]], [2, 3, 4]],
])("%s", (_, config, calls, left) => {
  const possible = filledStream(config);

  expect(firstRefused(possible, calls)).toBe(-1);
  expect(possible.states).toMatchObject([{ messages: left.map((seq) => ({ seq })) }]);
});

describe("a consumer", () => {
  const fetch = (seq: number, number: number): Call => ["fetch", { name: "c" }, { seq, number, ackSubject: "" }];
  const acknowledge: Call = ["acknowledge", { name: "c", seq: 1 }];
  const info = (position: number, awaitedAcks: number): Call => [
    "consumer-info",
    { name: "c" },
    { position, deliveries: 1, awaitedAcks },
  ];

  function afterFirstDelivery(): PossibleStates {
    const possible = filledStream();
    const create: Call = ["consumer-create", { name: "c", subject: "1.a", start: "all" }];
    expect(firstRefused(possible, [create, fetch(1, 1)])).toBe(-1);
    return possible;
  }

  test.each<[string, readonly Call[]]>([
    ["seem to skip a message whose delivery was lost", [fetch(4, 3)]],
    ["seem to skip a message that was lost before a repeated delivery", [fetch(1, 3), fetch(4, 4)]],
    ["deliver an unacknowledged message again", [fetch(1, 2)]],
    ["deliver a message that has just been deleted", [["message-delete", { seq: 3 }], fetch(3, 2)]],
  ])("may %s", (_, calls) => {
    expect(firstRefused(afterFirstDelivery(), calls)).toBe(-1);
  });

  test.each<[string, readonly Call[]]>([
    ["skip a message", [fetch(4, 2)]],
    ["skip two messages for one lost delivery", [["publish", next, 5], fetch(1, 3), fetch(5, 4)]],
    ["deliver a message outside its filter", [fetch(2, 2)]],
    ["deliver an acknowledged message again", [acknowledge, fetch(1, 2)]],
    ["forget an acknowledgement", [acknowledge, info(1, 1)]],
    ["fall back behind its deliveries", [info(0, 1)]],
  ])("must not %s", (_, calls) => {
    expect(firstRefused(afterFirstDelivery(), calls)).toBe(calls.length - 1);
  });
});

test.each([
  ["of a stream in memory is excused after two of its three servers have restarted", "memory", ["n1", "n2"], true],
  ["of a stream in memory is not excused after one has", "memory", ["n1"], false],
  ["of a stream in files is not excused after a power cut of all", "file", ["n1", "n2", "n3"], false],
])("a loss %s", (_, storage, restarted, isExcused) => {
  const { states, pending } = filledStream({ storage });
  const faults = new Set(["power-cut"]);
  const disturbance = { isCalm: false, faults, faultsOfRun: faults, restarted: new Set(restarted) };
  const object: ObjectView = { state: states[0], audited: states[0], states, pending, ...disturbance };
  const problem: Problem = {
    kind: "wrong answer",
    function: "publish",
    input: null,
    node: "n1",
    seen: 1,
    expected: [5],
  };

  expect(model.excuse?.(problem, object) !== null).toBe(isExcused);
});

describe("during a partition", () => {
  const { states, pending } = filledStream();
  const faults = new Set(["partition"]);
  const disturbance = { isCalm: false, faults, faultsOfRun: faults, restarted: new Set<string>() };
  const object: ObjectView = { state: states[0], audited: states[0], states, pending, ...disturbance };
  const oldSummary = { life: 1, last: 3, first: 1, count: 3, subjects: 2 };

  test("an old summary is not judged, because its leader may be deposed", () => {
    expect(model.operations["stream-info"]?.isReliable?.(oldSummary, object)).toBe(false);
  });

  test("it is judged if the same leader then has the missing messages", () => {
    expect(model.operations["stream-info"]?.isReliable?.({ ...oldSummary, lastOfSameTerm: 4 }, object)).toBe(true);
  });

  test("a late request may explain an answer, but only of a stream that was created meanwhile", () => {
    const problem: Problem = {
      kind: "wrong answer",
      function: "get",
      input: null,
      node: "n1",
      seen: null,
      expected: [],
    };
    const config = { storage: "file", num_replicas: 3 };
    const afterCreation = (settings: object) => ({
      ...object,
      states: [{ settings: { life: 2, config, ...settings } }],
    });
    const createdMeanwhile = afterCreation({ mayGetLateRequests: true });

    expect(model.excuse?.(problem, createdMeanwhile)).toContain("its successor");
    expect(model.excuse?.({ ...problem, kind: "replica divergence" }, createdMeanwhile)).toBeNull();
    expect(model.excuse?.(problem, { ...createdMeanwhile, audited: createdMeanwhile.states[0] })).toBeNull();
    expect(model.excuse?.(problem, afterCreation({}))).toBeNull();
  });
});

test("only a run that stays away from the known bugs names them", () => {
  expect(model.avoids).toHaveLength(2);
  expect(modelWith(1).avoids).toEqual([]);
});
