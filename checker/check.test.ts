// Tests `check`, the library's entry: history forms, typed models, budgets, aborts and progress.
import { describe, expect, test } from "vitest";
import { readHistory } from "../extensions/formats/read-history.js";
import type { HistoryEvent } from "../history/index.js";
import { check, type CheckProgress, type RecordedOperation } from "./check.js";
import { defineModel } from "./models/define-model.js";
import { type AccountFunctions, account, deposit, withdrawn, balanceOf } from "./testing/account.js";
import { hasOrder } from "./testing/has-order.js";

describe("check", () => {
  test("judges operations by a user's typed model", async () => {
    const history: readonly RecordedOperation<AccountFunctions>[] = [
      deposit,
      withdrawn,
      balanceOf(10, 3),
      balanceOf(3, 6),
    ];
    const result = await check(history, account);
    expect(result).toMatchObject({ valid: true, keys: [{ linearization: [0, 2, 1, 3], engine: "wing-gong" }] });
  });

  test("finds what no order explains, with a core", async () => {
    const result = await check([deposit, withdrawn, balanceOf(10, 6)], account);
    expect(result).toMatchObject({
      valid: false,
      violations: [{ operations: [1, 2], certificate: { minimal: true } }],
    });
  });

  test("refuses a history of another model's functions and types", () => {
    // @ts-expect-error -- no such function
    const wrongFunction: RecordedOperation<AccountFunctions> = { ...deposit, function: "rob" };
    // @ts-expect-error -- a text is not a sum
    const wrongInput: RecordedOperation<AccountFunctions> = { ...deposit, input: "10" };
    expect([wrongFunction, wrongInput]).toHaveLength(2);
  });

  test("an operation without a return is indeterminate, and one that failed did not happen", async () => {
    const unknown = { process: 0, function: "deposit", input: 10, callNs: 0, returnNs: null } as const;
    const failed = { process: 1, function: "deposit", input: 5, outcome: "fail", callNs: 0, returnNs: 1 } as const;
    expect((await check([unknown, failed, balanceOf(10, 2)], account)).valid).toBe(true);
    expect(hasOrder(await check([unknown, failed, balanceOf(0, 2)], account))).toBe(true);
    expect((await check([unknown, failed, balanceOf(5, 2)], account)).valid).toBe(false);
  });

  test("takes what readHistory gives, and its events", async () => {
    const document = readHistory("{:type :invoke :process 0 :f :read}\n{:type :ok :process 0 :f :read :value 4}\n", {
      initial: 4,
    });
    if (document instanceof Error) throw document;
    expect(hasOrder(await check(document, document.model))).toBe(true);
    expect((await check(document, document.model, { initial: 5 })).valid).toBe(false);
    expect(hasOrder(await check(document.events, "cas-register", { initial: 4 }))).toBe(true);
    expect((await check(document.events, "cas-register")).valid).toBe(false);
  });

  test("a malformed history is unknown, and the reason names the operation", async () => {
    const busy = await check([deposit, { ...deposit, callNs: 0 }], account);
    expect(busy).toMatchObject({
      valid: "unknown",
      unknown: [{ message: "operation 1 (deposit, event 1): process 0 is busy with operation 0" }],
    });
    const back = await check([{ ...deposit, callNs: 9 }], account);
    expect(back).toMatchObject({
      valid: "unknown",
      unknown: [{ code: "malformed", message: expect.stringContaining("operation 0") as string }],
    });
  });

  test("reports only the reason for a malformed history", async () => {
    const misspelt = [{ process: 0, function: "deposit", value: 10, output: null, call: 0, returnNs: 1 }];
    expect(await check(misspelt as unknown as readonly RecordedOperation[], "register")).toMatchObject({
      valid: "unknown",
      unknown: [{ message: "operation 0: `callNs`, `input` are missing; found `value`, `call`" }],
    });
    expect(await check([{ ...deposit, callNs: 9 }], account)).toEqual({
      checker: "linearizability",
      valid: "unknown",
      isValid: false,
      violations: [],
      unknown: [{ code: "malformed", message: "operation 0 (deposit, event 0): it returns before it is called" }],
      keys: [],
    });
  });

  test("takes the initial value from a header, where there is one and none is given", async () => {
    const events = (header: readonly HistoryEvent[]): readonly HistoryEvent[] => [
      ...header,
      { type: "invoke", time: 0, process: 0, thread: 0, node: null, function: "get", key: null, input: null },
      { type: "ok", time: 1, process: 0, function: "get", key: null, output: 4 },
      { type: "invoke", time: 2, process: 0, thread: 0, node: null, function: "put", key: null, input: 6 },
      { type: "ok", time: 3, process: 0, function: "put", key: null, output: null },
    ];
    const header: HistoryEvent = {
      type: "header",
      format: "minos-history",
      version: 1,
      model: "register",
      initial: 4,
      keyed: false,
      clock: { unit: "ns", origin: "run-start" },
      plan: "p",
      run: "r",
      build: null,
      concurrency: 1,
      startedAt: "2026-01-01T00:00:00Z",
    };
    expect((await check(events([header]), "register")).valid).toBe(true);
    expect((await check(events([header]), "register", { initial: 5 })).valid).toBe(false);
    expect((await check(events([]), "register")).valid).toBe(false);
    expect((await check(events([{ type: "phase", time: 0, phase: "load" }]), "register", { initial: 4 })).valid).toBe(
      true,
    );
  });

  test("takes events or operations, and no mixture", async () => {
    const phase: HistoryEvent = { type: "phase", time: 0, phase: "load" };
    const mixed = [phase, deposit] as readonly object[] as readonly HistoryEvent[];
    await expect(check(mixed, "register")).rejects.toThrow("this history mixes events and operations");
  });

  test("an info operation never returns, whatever its record says", async () => {
    const returned = { ...deposit, outcome: "info", returnNs: 1 } as const;
    const history = [returned, balanceOf(0, 2)] as readonly object[] as readonly RecordedOperation[];
    expect(hasOrder(await check(history, account))).toBe(true);
    // Its answer is not believed either, nor is a failure's.
    const odd = [{ ...balanceOf(99, 0), outcome: "info" }] as readonly object[] as readonly RecordedOperation[];
    expect(await check(odd, account)).toMatchObject({ violations: [], unknown: [{ code: "nothing-to-judge" }] });
  });

  test("sorts violations by time, and rethrows a model's error", async () => {
    const history = [
      { ...balanceOf(0, 0), key: "late" },
      { ...balanceOf(1, 9), key: "early" },
      { ...balanceOf(2, 20), key: "late" },
    ];
    const result = await check(history, account);
    expect([result.checker, result.keys.map(({ key }) => key)]).toEqual(["linearizability", ["late", "early"]]);
    expect(result.violations.map(({ key }) => key)).toEqual(["early", "late"]);
    const throws = defineModel<number>({
      name: "throws",
      initial: () => 0,
      step: (state) => ({ state }),
      validate: () => {
        throw new Error("no shape");
      },
    });
    await expect(check([deposit], throws)).rejects.toThrow("no shape");
  });

  test("counts the configurations of all keys together", async () => {
    const many = (key: string) =>
      Array.from({ length: 6 }, (_, process) => ({ ...deposit, key, process, input: process + 1, returnNs: 100 }));
    const heard: number[] = [];
    const history = [...many("a"), ...many("b").map((one) => ({ ...one, process: one.process + 10 }))];
    await check(history, account, { onProgress: ({ configurations }) => heard.push(configurations) });
    expect(heard).toHaveLength(2);
    expect(heard[0]).toBeGreaterThan(0);
    expect(heard[1]).toBeGreaterThan(heard[0] ?? Infinity);
  });

  test("an unknown model's name rejects", async () => {
    await expect(check([deposit], "acount")).rejects.toThrow(/"acount" is not one of/);
  });

  test("reports progress per key and keeps the order of first calls", async () => {
    const heard: CheckProgress[] = [];
    const history = [
      { ...balanceOf(0, 0), key: "large" },
      { ...balanceOf(0, 3), key: "large" },
      { ...balanceOf(1, 6), key: "small" },
    ];
    const result = await check(history, account, { onProgress: (progress) => heard.push(progress) });
    expect(result.keys.map(({ key, valid }) => [key, valid])).toEqual([
      ["large", true],
      ["small", false],
    ]);
    expect(heard).toEqual([
      {
        keys: 2,
        keysJudged: 1,
        operations: 3,
        operationsJudged: 1,
        violations: 1,
        configurations: expect.any(Number) as number,
      },
      {
        keys: 2,
        keysJudged: 2,
        operations: 3,
        operationsJudged: 3,
        violations: 1,
        configurations: expect.any(Number) as number,
      },
    ]);
  });

  test("an aborted signal rejects, at the start and between keys", async () => {
    await expect(check([deposit], account, { signal: AbortSignal.abort(new Error("enough")) })).rejects.toThrow(
      "enough",
    );
    const abort = new AbortController();
    const keys = [0, 1, 2].map((key) => ({ ...balanceOf(0, key * 3), key }));
    const judged = check(keys, account, { signal: abort.signal, onProgress: () => abort.abort(new Error("seen one")) });
    await expect(judged).rejects.toThrow("seen one");
  });

  test("a budget that runs out is unknown and says which", async () => {
    const many = Array.from({ length: 12 }, (_, process) => ({
      ...deposit,
      process,
      input: process + 1,
      callNs: 0,
      returnNs: 100,
    }));
    const result = await check([...many, { ...balanceOf(1000, 200), process: 50 }], account, {
      budget: { configurations: 50 },
    });
    expect(result).toMatchObject({ valid: "unknown", unknown: [{ code: "budget" }] });
    expect(result.unknown[0]?.message).toMatch(/configurations/);
  });
});
