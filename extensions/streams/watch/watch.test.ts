import { expect, test } from "vitest";
import { judgeDocument } from "../../../plan/index.js";
import { growingRun } from "../../../checker/index.js";
import { fieldOf, History } from "../../../history/index.js";
import { readHistory } from "../../formats/read-history.js";
import { formatEdn } from "../../formats/edn/write-edn.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { maxChangesOfEntry } from "./directory.js";
import { watch } from "./index.js";
import { orderedWatches } from "./checker.js";
import { play, verdictOf, type Server } from "./testing/histories.js";

const compact = (server: Server): void => {
  server.oldest = server.revision;
};
const moveWatchers = (by: number) => (server: Server) =>
  server.watchers.forEach((next, one) => server.watchers.set(one, next + by));

test.each([{}, { keys: 2 }, { concurrency: 6 }, { own: { loop: "closed" } }])(
  "a correct system is valid with a compaction and lost answers, %o",
  (options) => {
    expect(verdictOf(play(compact, options, 0.05).events)).toMatchObject({ valid: true, unknown: [] });
  },
);

test.each<readonly [string, string, (server: Server) => unknown]>([
  ["skips events", "missed event", moveWatchers(2)],
  ["sends events again", "watch goes back", moveWatchers(-2)],
  ["compacts without an error", "missed event", ({ log }) => log.splice(0, 10)],
  [
    "gives a revision twice",
    "revision conflict",
    (server) => {
      server.revision -= 1;
    },
  ],
  [
    "invents a put",
    "value from nowhere",
    (server) => {
      server.revision += 1;
      server.log.push({ key: "k0", event: [server.revision, "e1", -1] });
    },
  ],
])("a system that %s is detected, also while its history grows", (_, name, defect) => {
  const { events } = play(defect);
  const { violations } = verdictOf(events);
  expect(new Set(violations.map((violation) => violation.class))).toEqual(new Set([name]));
  const history = new History();
  const run = growingRun({ mode: "run", history, initial: null, faults: [] });
  for (const [place, event] of events.entries()) {
    history.append(event);
    if (place % 20 === 0) orderedWatches.checkPrefix?.(run);
  }
  expect(orderedWatches.checkPrefix?.(run).violations?.[0]?.message).toBe(violations[0]?.message);
});

test.each([
  [0, true],
  [2, false],
])("a file in EDN is judged without options, if watchers skip %i events", (skipped, valid) => {
  const file = readHistory(formatEdn(play(moveWatchers(skipped), { timeLimitMs: 300 }).events));
  if (file instanceof Error) throw file;
  expect(judgeDocument(file, { asked: {}, budget: {} }).verdict.valid).toBe(valid);
});

test("a watcher that stops without an error makes the run unknown", () => {
  expect(verdictOf(play(moveWatchers(1e6)).events).summary).toMatch(/^Unknown.*got no error, but never reached/);
});

test("a system that calls every revision compacted is not valid", () => {
  const compactAll = (server: Server): void => {
    server.oldest = 1e6;
  };
  expect(verdictOf(play(compactAll).events).summary).toMatch(/^Unknown.*no watcher on n1, n2, n3/);
});

test("no entry gets more changes than a system with a short history keeps", () => {
  const writes = play(compact, { ratePerS: Infinity }).planned.filter((one) => one.function.endsWith("-entry"));
  const ofEntries = [...Map.groupBy(writes, ({ input }) => fieldOf(input, "name")).values()];
  expect(Math.max(...ofEntries.map(({ length }) => length))).toBe(maxChangesOfEntry);
});

test("the writes come to rest with a delete", () => {
  const { load } = watch.create(testOptions, 1);
  const called: string[] = [];
  for (let nowMs = 100; nowMs < 1_000; nowMs += 100) {
    const step = load.next({ nowMs, freeThreads: [17], writesRest: true });
    if (step.type !== "operation") continue;
    called.push(step.operation.function);
    load.update({
      nowMs,
      ...step,
      reply: { outcome: "ok", output: nowMs, error: null, attempts: 1, systemIndex: null },
    });
  }
  expect(called).toEqual(["put-entry", "delete-entry"]);
});
