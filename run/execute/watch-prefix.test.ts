import { Script } from "node:vm";
import { afterEach, expect, test, vi } from "vitest";
import { linearizable, type Checker, type Violation } from "../../checker/index.js";
import { Recorder, type JsonValue } from "../../history/index.js";
import { watchPrefix } from "./watch-prefix.js";
import { isolation } from "../../extensions/transactions/isolation.js";

afterEach(() => void vi.restoreAllMocks());

/** A run whose clients the test plays. */
function watched(checker: Checker, isVirtual = false) {
  const beganMs = Date.now();
  let spentMs = 0;
  const now = (): number => (Date.now() - beganMs + spentMs) * 1e6;
  const recorder = new Recorder({ clock: now, sink: null, header: {} as never });
  const seen: Violation[] = [];
  const givenUp: string[] = [];
  const at = (timeNs: number, callback: () => void) => {
    const timer = setTimeout(callback, (timeNs - now()) / 1e6);
    return () => clearTimeout(timer);
  };
  const stop = watchPrefix({
    checkers: [undefined, checker],
    known: { initial: null },
    recorder,
    clock: { now, at },
    isVirtual,
    onViolation: (violation) => seen.push(violation),
    onGivenUp: (why) => givenUp.push(why),
  });
  /** Calls an operation, and returns the function that ends it. Time passes after both. */
  const call = (process: number, name: string, input: JsonValue) => {
    const common = { process, function: name, key: name === "transaction" ? null : "k" };
    recorder.call({ ...common, thread: process, node: null, input });
    vi.advanceTimersByTime(100);
    return (output: JsonValue, type: "ok" | "fail" = "ok"): void => {
      recorder.complete({ ...common, type, output });
      vi.advanceTimersByTime(isVirtual ? 100 : 500);
    };
  };
  return {
    history: recorder.history,
    call,
    seen,
    givenUp,
    stop,
    spend: (ms: number) => {
      spentMs += ms;
    },
  };
}

const early = (checkPrefix: Checker["check"]): Checker => ({ name: "mine", check: checkPrefix, checkPrefix });

test("a check that does not end is stopped, and the checks are given up", () => {
  vi.spyOn(Script.prototype, "runInContext").mockImplementation(() => {
    throw Object.assign(new Error("timed out"), { code: "ERR_SCRIPT_EXECUTION_TIMEOUT" });
  });
  const { call, givenUp } = watched(early(() => ({ valid: true })));
  call(0, "put", 1)(null);
  expect(givenUp).toEqual(["a check did not end within 10 s, and was stopped"]);
});

test("a stale read is reported once", () => {
  const { call, seen } = watched(linearizable("register"));
  call(0, "put", 1)(null);
  call(1, "get", null)(null);
  call(1, "get", null)(null);
  expect(seen).toMatchObject([{ checker: "linearizability", key: "k" }]);
});

test("a read of an open write is wrong only when that write fails", () => {
  const { call, seen } = watched(linearizable("register"));
  const endPut = call(0, "put", 1);
  call(1, "get", null)(1);
  expect(seen).toEqual([]);
  endPut(null, "fail");
  expect(seen).toHaveLength(1);
});

test("the same holds for a read of an open transaction", () => {
  const { call, seen } = watched(isolation("strict-serializable"));
  const endAppend = call(0, "transaction", [["append", "k", 1]]);
  call(1, "transaction", [["r", "k", null]])([["r", "k", [1]]]);
  expect(seen).toEqual([]);
  endAppend(null, "fail");
  expect(seen).toMatchObject([{ checker: "isolation" }]);
});

test("a user's checker ends a run only with a violation, and not after the checks were stopped", () => {
  const checker = early(({ operations }) =>
    operations.some(({ output }) => output === -1)
      ? { valid: false, violations: [{ class: "debt", message: "a balance is negative" }] }
      : { valid: "unknown", unknown: [{ code: "vacuous", message: "no final read yet" }] },
  );
  const going = watched(checker);
  const stopped = watched(checker);
  stopped.stop();
  for (const { call } of [going, stopped]) for (const balance of [1, -1]) call(0, "get", null)(balance);
  expect([going.seen, stopped.seen]).toMatchObject([[{ checker: "mine", class: "debt" }], []]);
});

test("a checker that changes its lists does not change the history", () => {
  const lengths: number[] = [];
  const { call, history } = watched(
    early(({ operations, events }) => {
      lengths.push(events.length, operations.filter(({ outcome }) => outcome === "ok").length);
      for (const { output } of operations) (output as number[] | null)?.sort();
      return { valid: true };
    }),
  );
  const endFirst = call(0, "get", null);
  call(1, "get", null)([2, 1]);
  endFirst([4, 3]);
  expect(lengths).toEqual([4, 1, 5, 2]);
  expect(history.operationList().map(({ output }) => output)).toEqual([
    [4, 3],
    [2, 1],
  ]);
});

test("a checker that throws is asked no more", () => {
  const { call, givenUp } = watched(early(() => JSON.parse("") as never));
  for (const value of [1, 2]) call(0, "get", null)(value);
  expect(givenUp).toEqual([expect.stringContaining("the mine checker threw")]);
});

test.each([
  [150, 1],
  [1, 0],
])("long checks that take %i ms of the processor end the checks %i times", (cpuMs, times) => {
  vi.spyOn(process, "cpuUsage").mockReturnValue({ user: cpuMs * 1000, system: 0 });
  const run: ReturnType<typeof watched> = watched(early(() => (run.spend(150), { valid: true })));
  for (let value = 0; value < 100; value++) run.call(0, "get", null)(value);
  expect(run.givenUp).toHaveLength(times);
});

test("on a virtual clock, a minute has nine checks", () => {
  const check = vi.fn<Checker["check"]>(() => ({ valid: true }));
  const { call } = watched(early(check), true);
  for (let value = 0; value < 300; value++) call(0, "get", null)(value);
  expect(check).toHaveBeenCalledTimes(9);
});
