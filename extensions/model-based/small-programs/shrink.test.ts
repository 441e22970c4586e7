// From the wrong answer of a random program to a small one, on a node in memory.
import { describe, expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { Trial } from "../../../nemesis/index.js";
import { cases } from "../../../test/testing/cases.js";
import { kindsOfDifference } from "../difference.js";
import { objectProblem, programShrunk } from "../events.js";
import type { ModelOperation } from "../model.js";
import { logModel, restart, runOnLogs, type Flaws, type Log } from "../testing/logs.js";
import { isCall, nameOf, type Call, type PlacedFault, type Step, type Suspect } from "./steps.js";

const restarts = (count: number): readonly Trial[] => Array.from({ length: count }, () => restart);
const seeds = Array.from({ length: cases(30) }, (_, index) => index + 1);

/** The first wrong object of a run with restarts. */
async function suspectOf(flaws: Flaws, seed: number): Promise<Suspect> {
  const { events } = await runOnLogs({ flaws, seed, trials: restarts(60) });
  const problem = objectProblem.in(events)[0]?.detail;
  if (problem === undefined) throw new Error("the random programs have missed the bug");

  const { journal, seen, expected } = problem;
  const calls = journal.map(({ function: name, input, node, draw }) => ({
    function: name,
    input,
    node,
    ...(draw && { draw }),
  }));
  const faults = events
    .filter((event) => event.type === "node" && event.what === "exited")
    .map(({ time }) => journal.filter((entry) => entry.time_ns < time).length)
    .filter((count) => count < calls.length)
    .map((count): PlacedFault => ({ fault: restart.family, calls_before: count, calls_during: 0 }));
  return {
    model: "log",
    calls,
    unanswered: [],
    differences: kindsOfDifference(seen, expected),
    explanations: [faults.slice(-8)],
  };
}

async function shrunk(flaws: Flaws, suspect: Suspect, trials = restarts(200)) {
  const run = await runOnLogs({ flaws, task: { shrink: [suspect] }, trials });
  const steps = programShrunk.in(run.events)[0]?.detail.steps as readonly Step[] | undefined;
  return { ...run, steps, names: steps?.map(nameOf).join(" ").replaceAll(restart.family, "restart") };
}

const reusesNumbers: Flaws = {
  onRestart(log) {
    log.last = log.numbers.at(-1) ?? 0;
  },
};

/** A flush just after the removal of the newest message brings that back. */
const flushUndoesRemoval: Flaws = {
  onCall({ function: name }, log) {
    if (name === "flush" && log.calls.at(-1) === "remove" && !log.numbers.includes(log.last))
      log.numbers.push(log.last);
    return undefined;
  },
};

describe.for(seeds)("with the seed %i", (seed) => {
  test("a bug that needs no fault shrinks to its calls, and the run has no trial", async () => {
    const { names, takenCount } = await shrunk(flushUndoesRemoval, await suspectOf(flushUndoesRemoval, seed));

    expect(names).toBe("append remove flush list");
    expect(takenCount).toBe(0);
  });

  test("a bug that needs a restart keeps it between the calls, whose inputs follow the smaller state", async () => {
    const { names, steps, takenCount } = await shrunk(reusesNumbers, await suspectOf(reusesNumbers, seed));

    expect(names).toBe("append remove restart append");
    expect(steps?.filter(isCall)).toMatchObject([{ input: 1 }, { input: 1 }, { input: 3 }]);
    expect(takenCount).toBeLessThan(30);
  });
});

test("a number that the shorter program lacks becomes the nearest one that the model draws", async () => {
  const remove: ModelOperation<Log> = {
    ...logModel.operations["remove"],
    draw: ({ state, random }) => (state.last === 0 ? undefined : random.integer(1, state.last)),
  } as ModelOperation<Log>;
  const model = { ...logModel, operations: { ...logModel.operations, remove } };
  const calls = callsOf(...Array.from({ length: 9 }, () => "append"), "remove", "flush", "list").map((call) =>
    call.function === "remove" ? { ...call, input: 9 } : call,
  );
  const suspect = { model: "log", calls, unanswered: [], differences: ["extra"], explanations: [] } as const;

  const { events } = await runOnLogs({ flaws: flushUndoesRemoval, model, task: { shrink: [suspect] } });

  expect(programShrunk.in(events)[0]?.detail.steps).toMatchObject([{ function: "append" }, { input: 1 }, {}, {}]);
});

test("no replay sends an input that the model would not draw", async () => {
  const absent: unknown[] = [];
  const watched: Flaws = {
    ...reusesNumbers,
    onCall({ function: name, input }, { numbers }) {
      if (name === "remove" && !numbers.includes(Number(input))) absent.push(input);
      return undefined;
    },
  };

  const { logs } = await shrunk(watched, await suspectOf(reusesNumbers, 1));

  expect(logs.size).toBeGreaterThan(10);
  expect(absent).toEqual([]);
});

test("no replay sends a write of an audit that cannot take effect in its state", async () => {
  const flush: ModelOperation<Log> = { kind: "write", audit: () => [null], step: ({ last }) => (last === 0 ? [] : {}) };
  const model = { ...logModel, operations: { ...logModel.operations, flush } };
  const calls = callsOf("append", "remove", "flush", "list").map((call) =>
    call.function === "flush"
      ? { ...call, draw: { random: createRandom(1).state(), unique: 3, audit_index: 0 } }
      : call,
  );
  const suspect = { model: "log", calls, unanswered: [], differences: ["extra"], explanations: [] } as const;

  const { logs } = await runOnLogs({ flaws: flushUndoesRemoval, model, task: { shrink: [suspect] } });

  expect(new Set(logs.values().map(({ calls: [first] }) => first))).toEqual(new Set(["append", "list"]));
});

test("a restart stays in the program even if it has spoilt the whole node, and then comes first", async () => {
  const ignoresRemovals: Flaws = {
    onCall: ({ function: name }, _log, node) =>
      name === "remove" && node.restarts > 0 ? { outcome: "ok" } : undefined,
  };

  expect((await shrunk(ignoresRemovals, await suspectOf(ignoresRemovals, 1))).names).toBe("restart append remove list");
});

const callsOf = (...names: readonly string[]): readonly Call[] =>
  names.map((name, index) => ({
    function: name,
    input: null,
    node: "n1",
    draw: { random: createRandom(index).state(), unique: index + 1 },
  }));

test("a bug that no restart shows is tried with the run's faults, and keeps the calls that came during those", async () => {
  const flaws: Flaws = {
    onCall: ({ function: name }, _log, node) => (name === "remove" && node.isInFault ? { outcome: "ok" } : undefined),
  };
  const pause: Trial = {
    family: "pause",
    sequences: [{ steps: [{ kind: "pause", for_ms: 10, target: { by: "all" } }] }],
  };
  const explanations = [restart, pause].map(({ family }) => [
    { fault: family, calls_before: 3, calls_during: Number(family === "pause") * 2 },
  ]);
  const calls = callsOf("append", "flush", "append", "flush", "remove", "append", "list");
  const trials = restarts(50).flatMap((trial) => [trial, pause]);

  const { names, steps } = await shrunk(
    flaws,
    { model: "log", calls, unanswered: [], differences: ["extra"], explanations },
    trials,
  );

  expect(names).toMatch(/^(?:append pause|pause append) remove list$/);
  expect(steps?.slice(2)).toEqual([
    expect.objectContaining({ during_fault: true }),
    expect.not.objectContaining({ during_fault: true }),
  ]);
});

test("a write that got no answer is also left out, because it may have had no effect", async () => {
  const calls = callsOf("append", "remove", "append", "append");
  const explanations = [[{ fault: restart.family, calls_before: 3, calls_during: 0 }]];
  const suspect = { model: "log", calls, unanswered: [2], differences: ["other"], explanations } as const;

  expect((await shrunk(reusesNumbers, suspect)).names).toBe("append remove restart append");
});

test("a fault of the run gives way to a plain restart that does the same", async () => {
  const ofRun = { ...restart, family: "fault-0-of-run" };
  const explanations = [
    [{ fault: restart.family, calls_before: 1, calls_during: 0 }],
    [{ fault: ofRun.family, calls_before: 2, calls_during: 0 }],
  ];
  const calls = callsOf("append", "remove", "append");
  const suspect = { model: "log", calls, unanswered: [], differences: ["other"], explanations } as const;

  const { names } = await shrunk(
    reusesNumbers,
    suspect,
    restarts(50).flatMap((trial) => [trial, ofRun]),
  );

  expect(names).toBe("append remove restart append");
});

test("shrinking does not drift to a simpler bug whose answer is wrong in another way", async () => {
  const flaws: Flaws = {
    onCall(request, log, node) {
      if (request.function === "list" && log.calls.join() === "append") return { outcome: "ok", output: [] };
      return flushUndoesRemoval.onCall?.(request, log, node);
    },
  };
  const suspect = {
    model: "log",
    calls: callsOf("append", "remove", "flush", "list"),
    unanswered: [],
    explanations: [],
  };

  expect((await shrunk(flaws, { ...suspect, differences: ["extra"] })).names).toBe("append remove flush list");
});

test("a wrong answer that comes only now and then, or not again, leaves no program", async () => {
  const suspect = await suspectOf(reusesNumbers, 1);
  let restartCount = 0;
  const onlyOnce: Flaws = {
    onRestart(log) {
      restartCount += Number(log.calls.length > 0 && !log.calls.includes("restart"));
      if (restartCount <= 2) reusesNumbers.onRestart?.(log);
    },
  };

  const ofRare = await shrunk(onlyOnce, suspect);
  const ofCorrect = await shrunk({}, suspect);

  expect([ofRare.steps, ofCorrect.steps]).toEqual([undefined, undefined]);
  expect(ofCorrect.result).toMatchObject({ violations: [] });
});
