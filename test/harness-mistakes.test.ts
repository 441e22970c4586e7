// Tests that mistakes of the harness itself are caught. Each one changes a correct run, which must then
// fail. Mistakes that need a cluster (a skipped fault, a skipped heal, the wrong link) are in
// nemesis/executors/confirming.test.ts and nemesis/nemesis.local.test.ts. Falsified answers are also in
// cluster/testing/client-conformance.ts.
import { describe, expect, test } from "vitest";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { batch, type RunSummary } from "../campaign/index.js";
import { exitCodes } from "../run/index.js";
import { judge, linearizable, registerSpecification, verifyLinearization, type Validity } from "../checker/index.js";
import { simulateRegister } from "../checker/testing/simulated-register.js";
import {
  formatEvent,
  operationsOf,
  Recorder,
  readOwnHistory,
  type CompleteEvent,
  type HistoryEvent,
  type JsonValue,
} from "../history/index.js";
import { isNightly } from "./testing/cases.js";

const options = { seed: 7, clients: 10, keys: 3, operations: isNightly ? 3000 : 900, unknownShare: 0.05 } as const;
const truth = simulateRegister(options);

function verdictOf(events: readonly HistoryEvent[], initial: JsonValue = null): Validity {
  return judge({ mode: "history", events, checker: linearizable("cas-register"), initial }).valid;
}

const isCompletion = (event: HistoryEvent): event is CompleteEvent =>
  event.type === "ok" || event.type === "fail" || event.type === "info";

test("the unchanged run is valid", () => {
  expect(verdictOf(truth)).toBe(true);
});

describe("mistakes of the recording", () => {
  if (isNightly)
    test("a return stamped at the call is a false order that no register can explain", () => {
      // Move each completion to just after its call, and renumber the times.
      const completions = new Map<number, CompleteEvent[]>();
      for (const event of truth) {
        if (isCompletion(event)) completions.set(event.process, [...(completions.get(event.process) ?? []), event]);
      }
      let time = 0;
      const falsified = truth.flatMap((event): HistoryEvent[] => {
        if (isCompletion(event)) return [];
        if (event.type === "header") return [event];
        time += 10;
        if (event.type !== "invoke") return [{ ...event, time }];
        const end = completions.get(event.process)?.shift();
        return [{ ...event, time }, ...(end === undefined ? [] : [{ ...end, time: time + 1 }])];
      });
      expect(verdictOf(falsified)).toBe(false);
    });

  test("a time-out recorded as a definite failure is caught once a client reads its value", () => {
    const falsified = truth.map((event): HistoryEvent => (event.type === "info" ? { ...event, type: "fail" } : event));
    expect(truth.some((event) => event.type === "info")).toBe(true);
    expect(verdictOf(falsified)).toBe(false);
  });

  test("an operation dropped under load leaves values from nowhere", () => {
    const dropped = truth.findIndex((event) => event.type === "invoke" && event.function === "put");
    const call = truth[dropped];
    if (call?.type !== "invoke") throw new Error("the run holds no put");
    const end = truth.findIndex(
      (event, index) => index > dropped && isCompletion(event) && event.process === call.process,
    );
    expect(verdictOf(truth.filter((_, index) => index !== dropped && index !== end))).toBe(false);
  });

  test("a completion dropped under load leaves a process that calls while it is busy", () => {
    const end = truth.findIndex((event) => event.type === "ok");
    expect(verdictOf(truth.filter((_, index) => index !== end))).toBe("unknown");
    expect(() => operationsOf(truth.filter((_, index) => index !== end))).toThrow("is still open");
  });

  test("a process used again after an info is refused by the recorder and by the reader", () => {
    const header = { model: "cas-register", initial: null, keyed: true, plan: "p", run: "r", build: null };
    const recorder = new Recorder({
      clock: () => 0,
      sink: null,
      header: { ...header, concurrency: 1, startedAt: "" },
    });
    const call = { process: 0, thread: 0, node: null, function: "get", key: "k", input: null };
    recorder.call(call);
    recorder.complete({ type: "info", process: 0, function: "get", key: "k", output: null });
    expect(() => recorder.call(call)).toThrow("must not call again");
    const events = recorder.history.eventList();
    const again: HistoryEvent = { type: "invoke", time: 10, ...call };
    expect(verdictOf([...events, again])).toBe("unknown");
  });

  test("a torn line is never read as the ok that it may have become", () => {
    const whole = truth.slice(0, 200).map((event) => formatEvent(event).trimEnd());
    const last = whole.findLastIndex((line) => line.includes('"type":"ok"'));
    const torn = `${whole.slice(0, last).join("\n")}\n${(whole[last] ?? "").slice(0, -10)}`;
    const document = readOwnHistory(torn);
    if (document instanceof Error) throw document;
    expect(document.torn).not.toBeNull();
    expect(document.operations.filter(({ outcome }) => outcome === "ok")).toHaveLength(
      whole.slice(0, last).filter((line) => line.includes('"type":"ok"')).length,
    );
  });
});

describe("mistakes of the judge", () => {
  test("keys split wrongly: two keys judged as one contradict each other", () => {
    const falsified = truth.map((event): HistoryEvent => ("key" in event ? { ...event, key: "all" } : event));
    expect(verdictOf(falsified)).toBe(false);
  });

  test("a wrong initial value contradicts the first reads", () => {
    expect(verdictOf(truth, 17)).toBe(false);
  });

  test("a checker that always says true has no linearization that the verifier accepts", () => {
    const key = "k";
    const step = (time: number, name: string, input: JsonValue, output: JsonValue): HistoryEvent[] => [
      { type: "invoke", time, process: 0, thread: 0, node: null, function: name, key, input },
      { type: "ok", time: time + 1, process: 0, function: name, key, output },
    ];
    const wrong = operationsOf([
      ...step(1, "put", 1, { previous: null }),
      ...step(3, "put", 2, { previous: 1 }),
      ...step(5, "get", null, 1),
    ]);
    const claim = wrong.map((operation) => operation.index);
    expect(verifyLinearization(registerSpecification(null), wrong, claim)).not.toBeNull();
    expect(verifyLinearization(registerSpecification(null), wrong.slice(0, 2), claim.slice(0, 2))).toBeNull();
  });
});

describe("mistakes of the command", () => {
  async function resultOf(script: string): Promise<RunSummary> {
    const folder = mkdtempSync(join(tmpdir(), "minos-mistakes-"));
    const executable = join(folder, "minos.mjs");
    writeFileSync(executable, script);
    chmodSync(executable, 0o755);
    let result: RunSummary | undefined;
    const { signal } = new AbortController();
    for await (const [, run] of batch([{ args: [] }], { workers: 1, executable, signal })) result = run;
    rmSync(folder, { recursive: true });
    if (result === undefined) throw new Error("no result");
    return result;
  }

  test.each([
    ["a run that says nothing and exits 0", "process.exit(0)"],
    ["a run that found a violation and exits 0", "console.log(JSON.stringify({ valid: false })); process.exit(0)"],
    ["a run that says unknown and exits 0", 'console.log(JSON.stringify({ valid: "unknown" })); process.exit(0)'],
  ])("the campaign treats a swallowed exit code as a crash: %s", async (_, script) => {
    const { exit_code: exitCode } = await resultOf(script);
    expect(exitCode).toBe(exitCodes.crash);
  });

  test("a run that is killed is unknown, whatever it has printed", async () => {
    const run = await resultOf('console.log(JSON.stringify({ valid: true })); process.kill(process.pid, "SIGKILL")');
    expect([run.exit_code, run.valid]).toEqual([exitCodes.unknown, undefined]);
  });

  test("a run whose exit code and verdict agree is accepted", async () => {
    const { exit_code: exitCode } = await resultOf("console.log(JSON.stringify({ valid: false })); process.exit(1)");
    expect(exitCode).toBe(exitCodes.violation);
  });
});
