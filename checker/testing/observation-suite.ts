// Tests that a model is valid only if some answer could have contradicted it.
import { describe, expect, test } from "vitest";
import type { JsonValue, Operation } from "../../history/index.js";
import type { AnyModel } from "../common/model.js";
import { operation } from "./builders.js";
import { checkLinearizability } from "../linearizability/linearizability.js";

export type OperationRow = readonly [name: string, input?: JsonValue, output?: JsonValue, more?: Partial<Operation>];

export const failed = { outcome: "fail" } as const;
export const timedOut = { outcome: "info", returnNs: null } as const;
const on = (key: string) => ({ key });

/** One operation after the other. */
export const inTurn = (steps: readonly OperationRow[]): Operation[] =>
  steps.map(([name, input = null, output = null, more = {}], at) =>
    operation(at, name, input, output, 10 * at, 10 * at + 5, more),
  );
export const judged = (model: string | AnyModel, ...steps: readonly OperationRow[]) =>
  checkLinearizability(inTurn(steps), model, { initial: null });

/** A write, a read before it, and a read after it. */
type ModelRow = readonly [
  name: string,
  model: string | AnyModel,
  write: OperationRow,
  before: OperationRow,
  after: OperationRow,
];

export function describeObservations(models: readonly ModelRow[]): void {
  describe.each(models)("%s", (_, model, write, before, after) => {
    const ended = (more: Partial<Operation>): OperationRow => [after[0], after[1] ?? null, null, more];
    const keyed = ([name, input = null, output = null]: OperationRow, key: string): OperationRow => [
      name,
      input,
      output,
      on(key),
    ];

    test.each<readonly [string, readonly OperationRow[]]>([
      ["no operation", []],
      ["only a write", [write]],
      ["only a read", [before]],
      ["a failed write", [[write[0], write[1] ?? null, null, failed], before]],
      ["a write that timed out, and that no read shows", [[write[0], write[1] ?? null, null, timedOut], before]],
      ["a failed read", [write, ended(failed)]],
      ["a read that timed out", [write, ended(timedOut)]],
      ["a read before the write, and a failed one after it", [before, write, ended(failed)]],
      ["a write of one key, and a read of another", [keyed(write, "a"), keyed(before, "b")]],
    ])("is unknown with %s", (_, steps) => {
      expect(judged(model, ...steps)).toMatchObject({ valid: "unknown", unknown: [{ code: "nothing-to-judge" }] });
    });

    test("is valid with a read after the write, also if the read is all that proves the write", () => {
      expect([
        judged(model, write, after).valid,
        judged(model, [write[0], write[1] ?? null, null, { ...timedOut, process: 9 }], after).valid,
      ]).toEqual([true, true]);
      expect(judged(model, write, after).warnings).toBeUndefined();
    });

    test("is valid if some keys were read, and counts the others", () => {
      const { valid, warnings } = judged(model, keyed(write, "a"), keyed(write, "b"), keyed(after, "b"));
      expect(valid).toBe(true);
      expect(warnings).toEqual([expect.stringMatching(/^1 of 2 written keys was never read .*: "a"$/)]);
    });
  });
}
