// The fast path takes one sorted key of a register, and leaves everything else to the general path.
import { describe, expect, test } from "vitest";
import type { Operation } from "../../history/index.js";
import { anyModel } from "../common/model.js";
import { withOneKey } from "./one-key.js";
import { resolveModel } from "../models/index.js";
import { get, operation, operations, put } from "../testing/builders.js";
import { counter } from "../testing/counter.js";

const register = resolveModel("cas-register");

/** Copies the columns' positions and the indices. Null if the fast path does not apply. */
function read(history: readonly Operation[], model = register) {
  return withOneKey(history, model, null, ({ key }, { columns, indices }) => {
    const contradiction = "operations" in columns ? columns.operations : null;
    const positions = "operations" in columns ? null : Array.from(columns.position.subarray(0, columns.count));
    return { key, contradiction, positions, indices: history.map((_, position) => indices?.[position] ?? position) };
  });
}

describe("one key in order", () => {
  test("becomes rows, without what certainly did not happen", () => {
    const failed = (index: number) => operation(index, "put", 9, null, 1, 2, { outcome: "fail" });
    expect(read(operations(put(1, 0, 1), failed, get(1, 3, 4)))).toEqual({
      key: "k",
      contradiction: null,
      positions: [0, 2],
      indices: [0, 1, 2],
    });
  });

  test("may have calls at one moment, and any indices that grow", () => {
    const history = operations(put(1, 5, 6), put(2, 5, 6), get(2, 7, 8)).map((one) => ({
      ...one,
      index: 3 * one.index - 3,
    }));
    expect(read(history)?.indices).toEqual([-3, 0, 3]);
    // Positions at first, and others later.
    const later = history.map((one, at) => ({ ...one, index: at === 2 ? 7 : at }));
    expect(read(later)?.indices).toEqual([0, 1, 7]);
  });

  test("that contradicts itself names the first operation that does", () => {
    const itself = (index: number) =>
      operation(index, "cas", { expected: 1, new: 2 }, { status: "mismatch", observed: 1 }, 2 * index, 2 * index + 1);
    expect(read(operations(put(1, 0, 1), itself, get(1, 4, 5), itself))).toMatchObject({ contradiction: [1] });
  });
});

describe("the general path takes", () => {
  const good = operations(put(1, 0, 1), get(1, 2, 3), get(1, 4, 5));
  const changed = (at: number, change: Partial<Operation>) =>
    good.map((one, place) => (place === at ? { ...one, ...change } : one));

  test("no operations, models that are not registers, and parts other than keys", () => {
    expect(read(good)).not.toBeNull();
    expect(read([])).toBeNull();
    expect(read(good, counter)).toBeNull();
    const model = register.open((opened) => anyModel(opened, { register: true, partition: () => null }));
    expect(read(good, model)).toBeNull();
    expect(
      read(
        good,
        register.open((opened) => anyModel(opened, { register: false })),
      ),
    ).toBeNull();
    expect(
      read(
        good,
        register.open((opened) => anyModel(opened, { register: true })),
      ),
    ).not.toBeNull();
  });

  test.each([
    ["another key", changed(2, { key: "other" })],
    ["a call before the one before", changed(1, { callNs: -1 })],
    ["an index twice", changed(1, { index: 0 })],
    ["an index that falls", changed(2, { index: 0 })],
    ["a time that is not a number", changed(1, { callNs: Number.NaN })],
    ["a return before the call", changed(1, { returnNs: 1 })],
    ["a busy process", good.map((one) => ({ ...one, process: 1, returnNs: (one.returnNs ?? 0) + 2 }))],
    ["a shape that the model refuses", changed(1, { function: "increment" })],
    ["a hole in the list", Object.assign([...good], { length: 4 })],
  ] as const)("%s", (_, history) => expect(read(history)).toBeNull());
});
