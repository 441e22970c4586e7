// Where the load lets its watchers start, and what it adds while clients are slow. Its requests are answered by hand.
import { expect, test } from "vitest";
import type { ClientReply } from "../../../cluster/index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";
import type { GeneratorContext, PlannedOperation } from "../../../workloads/generator.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { reach } from "./directory.js";
import { watch } from "./index.js";

/** With three nodes, the threads 0 to 8 watch, and those from 6 on are the third watchers of their nodes. */
const threads = Array.from({ length: 18 }, (_, thread) => thread);
const newestRevision = 1_000;

const ok = (output: JsonValue): ClientReply => ({ outcome: "ok", output, error: null, attempts: 1, systemIndex: null });

interface Scene {
  readonly ratePerS?: number;
  readonly context?: Partial<GeneratorContext>;
  /** The answer to each call of `events`. */
  readonly events: ClientReply;
}

/** The operations of five seconds, in which each request is answered at once. */
function operationsOf({ ratePerS = 200, context, events }: Scene): readonly PlannedOperation[] {
  const options = { ...testOptions, nodes: testOptions.nodes.slice(0, 3), concurrency: threads.length };
  const { load } = watch.create({ ...options, keys: 1, ratePerS, timeLimitMs: 5_000 }, 1);
  const replies: Readonly<Record<string, ClientReply>> = { watch: ok(null), events };

  const operations: PlannedOperation[] = [];
  for (let nowMs = 0; nowMs < 5_000; nowMs += 1) {
    const step = load.next({ nowMs, freeThreads: threads, keepGoing: true, ...context });
    if (step.type !== "operation") continue;

    const { operation } = step;
    operations.push(operation);
    load.update({ operation, reply: replies[operation.function] ?? ok(newestRevision), nowMs });
  }
  return operations;
}

const startsOf = (operations: readonly PlannedOperation[]): readonly number[] =>
  operations.filter((operation) => operation.function === "watch").map(({ input }) => Number(fieldOf(input, "from")));

const lostConnection: ClientReply = {
  ...ok(null),
  outcome: "fail",
  error: "the watcher has ended with its connection",
};
const nothingNew: ClientReply = ok({ events: [] });

test("after a lost connection, many watchers read everything again", () => {
  const starts = startsOf(operationsOf({ events: lostConnection }));

  expect(starts.filter((from) => from === 1).length).toBeGreaterThan(0.3 * starts.length);
});

test("the third watcher of each node may start far in the future", () => {
  const isFar = (operation: PlannedOperation): boolean =>
    startsOf([operation]).some((from) => from > newestRevision + reach.future);

  const farThreads = operationsOf({ events: lostConnection })
    .filter(isFar)
    .map(({ thread }) => thread);

  expect(farThreads).toEqual(expect.arrayContaining([6, 7, 8]));
});

test("while clients are slow, even a load with a low rate opens all its watchers and writes often", () => {
  const operations = operationsOf({ ratePerS: 1, context: { slowClients: "slow" }, events: nothingNew });

  expect(startsOf(operations)).toHaveLength(9);
  expect(operations.filter(({ thread }) => thread > 8).length).toBeGreaterThan(500);
});

test("while slow clients catch up, the load writes no more than its rate", () => {
  const operations = operationsOf({ ratePerS: 1, context: { slowClients: "catching-up" }, events: nothingNew });

  expect(operations.filter(({ thread }) => thread > 8).length).toBeLessThan(20);
});

test("at the start of a pause, even a load with a low rate sends a put and its delete at once", () => {
  const operations = operationsOf({ ratePerS: 1, context: { writesRest: true }, events: nothingNew });

  const writes = operations.filter(({ thread }) => thread > 8);
  expect(writes).toMatchObject([
    { function: "put-entry", intendedMs: 0 },
    { function: "delete-entry", intendedMs: 1 },
  ]);
});

test("even under a low rate, each watching thread asks several times a second", () => {
  const operations = operationsOf({ ratePerS: 1, events: nothingNew });

  const counts = threads.slice(0, 9).map((watcher) => operations.filter(({ thread }) => thread === watcher).length);
  expect(Math.min(...counts)).toBeGreaterThan(15);
});
