// The checker against a search that tries every revision for every write.
import { expect, test } from "vitest";
import type { EntryInput, Events, WatchEvent, WatchInput } from "./watching.js";
import { createRandom, type Random } from "../../../common/index.js";
import {
  operationsOf,
  type HistoryEvent,
  type JsonValue,
  type Operation,
  type Outcome,
} from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { orderedWatches } from "./checker.js";
import { verdictOfSteps, type OperationRow } from "./testing/listed.js";

const revisions = [1, 2, 3, 4, 5];

/** Three writers and two watchers of one sequence. Their calls overlap by chance, and some answers are wrong. */
function historyOf(random: Random): readonly HistoryEvent[] {
  const call = (process: number, name: string, input: JsonValue, type: Outcome, output: JsonValue) => {
    const common = { process, function: name, key: "k", time: 0 };
    return [
      { ...common, type: "invoke", thread: process, node: null, input },
      { ...common, type, output: type === "ok" ? output : null },
    ] as const;
  };
  const blur = (revision: number): number => (random.chance(0.08) ? random.pick(revisions) : revision);
  const log = random
    .shuffle(revisions)
    .slice(0, 3)
    .toSorted((one, other) => one - other)
    .map((revision): WatchEvent => [revision, random.pick(["a", "a", "b"]), random.pick([null, revision])]);
  const writers = log.map(([revision, name, value], process) => {
    const outcome = random.chance(0.08) ? "fail" : random.pick(["ok", "info"] as const);
    return [...call(process, value === null ? "delete-entry" : "put-entry", { name, value }, outcome, blur(revision))];
  });
  const watchers = [3, 4].map((watcher) => {
    const from = random.pick(revisions);
    const only = random.pick([null, null, "a"]);
    const isShown = ([at, name]: WatchEvent): boolean => at >= from && name === (only ?? name) && !random.chance(0.1);
    const progress = () => (random.chance(0.15) ? random.pick(revisions) : null);
    const events = log.filter(isShown).map(([at, ...rest]) => [blur(at), ...rest]);
    const answers = [events.splice(0, random.integer(0, 2)), events];
    return [
      ...call(watcher, "watch", { watcher, from, name: only }, "ok", null),
      ...answers.flatMap((part) => call(watcher, "events", { watcher }, "ok", { events: part, progress: progress() })),
    ];
  });
  const events: HistoryEvent[] = [];
  for (let left = [...writers, ...watchers]; left.length > 0; left = left.filter(({ length }) => length > 0))
    for (const event of random.pick(left).splice(0, 1)) events.push({ ...event, time: events.length + 1 });
  return events;
}

type Log = readonly (readonly [revision: number, write: Operation])[];

function explains(log: Log, operations: readonly Operation[]): boolean {
  // Each write takes effect as early as its call and the writes before it allow.
  const effectNs = (upTo: number): number => Math.max(...log.flatMap(([at, { callNs }]) => (at <= upTo ? callNs : [])));
  if (log.some(([at, { returnNs }]) => effectNs(at) > (returnNs ?? Infinity))) return false;
  const expected = new Map<number, WatchEvent[]>();
  const reached = new Map<number, number>();
  return operations.every(({ function: name, process, input, output, returnNs }) => {
    if (name === "watch") {
      const { from, name: only } = input as WatchInput & { name: string | null };
      const own = log
        .filter(([at, write]) => at >= from && (only === null || only === (write.input as EntryInput).name))
        .toSorted(([one], [other]) => one - other);
      expected.set(
        process,
        own.map(([at, write]) => [at, (write.input as EntryInput).name, (write.input as EntryInput).value ?? null]),
      );
    }
    const isNext = (event: WatchEvent): boolean =>
      JSON.stringify(expected.get(process)?.shift()) === JSON.stringify(event) && effectNs(event[0]) < Number(returnNs);
    if (name !== "events") return true;
    const { events, progress = null } = output as Events;
    const last = events.at(-1)?.[0] ?? reached.get(process) ?? 0;
    reached.set(process, progress ?? last);
    if (!events.every(isNext)) return false;
    return progress === null || (last <= progress && progress < (expected.get(process)?.[0]?.[0] ?? Infinity));
  });
}

function hasLog([write, ...rest]: readonly Operation[], log: Log, operations: readonly Operation[]): boolean {
  if (write === undefined) return explains(log, operations);
  if (write.outcome !== "ok" && hasLog(rest, log, operations)) return true;
  return revisions
    .filter((one) => (write.outcome === "info" || write.output === one) && !log.some(([at]) => at === one))
    .some((one) => hasLog(rest, [...log, [one, write]], operations));
}

test("the checker finds a violation exactly if no sequence of changes explains the answers", () => {
  const classes = new Set<string | undefined>();
  for (let seed = 0; seed < cases(30_000, 1_000); seed += 1) {
    const events = historyOf(createRandom(seed, "watch"));
    const operations = operationsOf(events);
    const { violations = [] } = orderedWatches.check({
      mode: "history",
      events,
      operations,
      initial: null,
      faults: [],
    });
    const writes = operations.filter((one) => one.function.endsWith("-entry"));
    expect(violations.length === 0, `seed ${seed}`).toBe(hasLog(writes, [], operations));
    classes.add(violations[0]?.class);
  }
  // Eight classes, and none.
  expect(classes.size).toBe(9);
});

/** A correct system with transactions. Some writes are indeterminate, and its watchers see only a part. */
function correctSteps(random: Random): readonly OperationRow[] {
  const steps: OperationRow[] = [];
  const log: WatchEvent[] = [];
  const entries = new Map<string, readonly [number, JsonValue]>();
  for (let revision = 1, value = 0; revision <= 6; revision++) {
    const names = random.shuffle(["a", "ab", "b"]).slice(0, random.integer(1, 3));
    const changes = names.map((name) => [name, random.chance(0.4) ? null : ++value] as const);
    const isLost = random.chance(0.4);
    for (const [name, put] of isLost && random.chance(0.3) ? [] : changes) {
      const previous = entries.get(name) ?? null;
      if (put === null && previous === null) continue;
      log.push([revision, name, put, { created: previous === null, previous: random.chance(0.5) ? previous : null }]);
      if (put === null) entries.delete(name);
      else entries.set(name, [revision, put]);
    }
    const answer = log.at(-1)?.[0] === revision ? revision : null;
    steps.push(isLost ? ["change-entries", { changes }, null, "info"] : ["change-entries", { changes }, answer]);
  }
  for (const watcher of [1, 2]) {
    const from = random.integer(1, 6);
    const prefix = random.pick(["", "a", "b"]);
    steps.push(["watch", { watcher, from: random.chance(0.7) ? from : null, prefix }]);
    for (let low = from, high; low <= 6; low = high + 1) {
      high = random.integer(low, 6);
      const upTo = high;
      const events = log.filter(([at, name]) => at >= low && at <= upTo && name.startsWith(prefix));
      const output = { events, progress: random.chance(0.4) ? upTo : null };
      if (random.chance(0.1)) steps.push(["events", { watcher }, null, "fail"]);
      steps.push(["events", { watcher }, output]);
    }
  }
  return steps;
}

test("transactions, previous values and partial watchers of a correct system are never a violation", () => {
  for (let seed = 0; seed < cases(5_000, 200); seed += 1) {
    const { violations, unknown } = verdictOfSteps(correctSteps(createRandom(seed, "correct")));
    const errors = unknown.filter(({ code }) => code === "malformed" || code === "checker-threw");
    expect([...violations, ...errors], `seed ${seed}`).toEqual([]);
  }
});
