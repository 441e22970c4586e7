// A verdict's summary, its reasons for an incomplete run, its warnings and its blind spots.
import { describe, expect, test } from "vitest";
import type { JudgeInput } from "./judge.js";
import { runnerEvent, smallGet as get, smallPut as put, smallRun } from "./testing/small-run.js";
import { second, judged, reasons, end, valid, simple } from "./testing/judged.js";

describe("a summary without a violation", () => {
  test("counts operations, keys and the faults that were confirmed", () => {
    const stage = (fault: number, what: "requested" | "confirmed-on", time: number) =>
      ({
        type: "fault",
        time,
        fault,
        stage: what,
        kind: "kill",
        spec: { kind: "kill" },
        targets: ["n1"],
        evidence: {},
      }) as const;
    expect(judged(simple).summary).toBe("Valid: 2 operations on 1 key are consistent.");
    expect(judged(smallRun([...valid, put("l", 1, 5)], [stage(0, "requested", 6)])).summary).toBe(
      "Valid: 3 operations on 2 keys are consistent.",
    );
    expect(
      judged(smallRun(valid, [stage(0, "requested", 1), stage(1, "requested", 1), stage(1, "confirmed-on", 2)]))
        .summary,
    ).toBe("Valid: 2 operations on 1 key under 1 fault are consistent.");
  });

  test("gives the first unknown reason and how many more there are", () => {
    expect(judged(simple, { interrupted: "Ctrl-C" }).summary).toBe(
      "Unknown: interrupted: the run was cut short: Ctrl-C.",
    );
    const twice = smallRun(valid, [runnerEvent(9, "proxy-died", "exit 1")]);
    expect(judged(twice, { interrupted: "Ctrl-C" }).summary).toBe(
      'Unknown (and 1 more reason): infrastructure: the proxy died in mid-run: "exit 1".',
    );
  });
});

describe("the reason for an incomplete run", () => {
  test("comes from the caller or the history, and only then from the missing end", () => {
    const cut = runnerEvent(9, "interrupted", "SIGINT");
    const died = runnerEvent(9, "proxy-died", "exit 137");
    const run = (others: Parameters<typeof smallRun>[1], more: Partial<JudgeInput> = {}) =>
      reasons(judged(smallRun(valid, others), { mode: "run", finalReads: false, ...more }));
    expect(run([])).toEqual(["interrupted: the history ends in mid-run"]);
    expect(run([end])).toEqual([]);
    expect(run([{ type: "phase", time: 50, phase: "quiet" }])).toEqual(["interrupted: the history ends in mid-run"]);
    expect(run([cut])).toEqual(["interrupted: the run was cut short: SIGINT"]);
    // The caller's reason overrides the recorded one.
    expect(run([cut], { interrupted: "a violation" })).toEqual(["interrupted: the run was cut short: a violation"]);
    expect(run([cut, died, end])).toEqual([
      'infrastructure: the proxy died in mid-run: "exit 137"',
      "interrupted: the run was cut short: SIGINT",
    ]);
    expect(run([runnerEvent(9, "note", "interrupted"), end])).toEqual([]);
    expect(reasons(judged(simple))).toEqual([]);
    expect(reasons(judged(smallRun(valid, [died])))).toEqual(['infrastructure: the proxy died in mid-run: "exit 137"']);
  });

  test("replaces all missed requirements and missing faults", () => {
    const weak = { mode: "run", requirements: { completed_operations: 100 }, expectedFaults: 2 } as const;
    const run = [...simple, end];
    expect(reasons(judged(run, { ...weak, interrupted: "Ctrl-C" }))).toEqual([
      "interrupted: the run was cut short: Ctrl-C",
    ]);
    expect(reasons(judged(run, { ...weak, endedByViolation: true }))).toEqual([
      "interrupted: the load was ended early, when a check failed",
    ]);
    const whole = judged(run, { ...weak, endedByViolation: false });
    expect(whole.unknown.map(({ code }) => code)).toEqual(["vacuous", "vacuous", "vacuous", "weak"]);
  });

  test("without a single answer there is nothing to judge", () => {
    const events = smallRun([put("k", 1, 0, { outcome: "info" }), put("k", 2, 0, { outcome: "fail" })]);
    expect(reasons(judged(events))).toEqual(["nothing-to-judge: no operation was answered: there is nothing to judge"]);
    expect(reasons(judged(events, { interrupted: "Ctrl-C" }))).toEqual([
      "interrupted: the run was cut short: Ctrl-C",
      "nothing-to-judge: no operation was answered: there is nothing to judge",
    ]);
    expect(judged(events).counts).toEqual({ operations: 2, ok: 0, fail: 1, info: 1 });
  });
});

describe("warnings and blind spots", () => {
  test("those given come first, then trouble of the runner's, each in a sentence", () => {
    const events = smallRun(valid, [
      runnerEvent(1.5 * second, "cluster-error", "docker: no such container"),
      runnerEvent(2 * second, "dropped-arrivals", { count: 12 }),
      runnerEvent(4 * second, "note", "nothing"),
      runnerEvent(5 * second, "lag", { lag_ms: 1 }),
    ]);
    const verdict = judged(events, { warnings: ["a torn last line"], limitations: ["the moon"] });
    expect(verdict.warnings).toEqual([
      "a torn last line",
      'cluster error at 1.500 s: "docker: no such container"',
      "Minos skipped 12 operations because every client was busy, so the load was below the requested rate",
    ]);
    expect(verdict.limitations).toEqual(["the moon"]);
    expect(judged(simple).warnings).toEqual([]);
  });

  test("a core that the verifier re-checked needs no warning", () => {
    const verdict = judged(smallRun([get("k", 7, 0)]));
    expect(verdict.violations[0]?.certificate?.verified).toBe(true);
    expect(verdict.warnings).toEqual([]);
  });

  test("a malformed history is unknown, with only the given warnings", () => {
    const broken = simple.toReversed();
    const verdict = judged(broken, { warnings: ["a torn last line"] });
    expect(verdict).toEqual({
      version: 3,
      valid: "unknown",
      summary: expect.stringMatching(/^Unknown: malformed: .*\.$/) as string,
      violations: [],
      unknown: [{ code: "malformed", message: expect.stringContaining("event") as string }],
      warnings: ["a torn last line"],
      checkers: [],
      strength: [],
      limitations: expect.any(Array) as string[],
      counts: { operations: 0, ok: 0, fail: 0, info: 0 },
    });
    expect(judged(broken).warnings).toEqual([]);
  });
});
