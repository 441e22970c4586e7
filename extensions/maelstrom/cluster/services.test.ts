// Each service shows the anomalies that its name allows, and no others.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { Body } from "./protocol.js";
import { createServices } from "./services.js";

function service(name: string, memory = { bytes: 0 }) {
  const serve = createServices(createRandom(1), memory).get(name);
  return (body: Body, from = "n0"): Body => serve?.(from, { key: "k", ...body }) ?? {};
}

/** What n1 reads after each of 200 writes by n0. */
function readsAfterWrites(name: string, reader = "n1"): readonly number[] {
  const ask = service(name);
  return Array.from({ length: 200 }, (_, value) => {
    ask({ type: "write", value });
    return Number(ask({ type: "read" }, reader)["value"] ?? -1);
  });
}

const isCurrent = (reads: readonly number[]): boolean => reads.every((value, at) => value === at);
const isRising = (reads: readonly number[]): boolean => reads.every((value, at) => value >= (reads[at - 1] ?? -1));

test("lin-kv always shows the latest write", () => {
  expect(isCurrent(readsAfterWrites("lin-kv"))).toBe(true);
});

test("seq-kv shows others old values, but never goes back, and shows a node its own writes", () => {
  const reads = readsAfterWrites("seq-kv");
  expect([isCurrent(reads), isRising(reads), isCurrent(readsAfterWrites("seq-kv", "n0"))]).toEqual([false, true, true]);
});

test("seq-kv shows a node the latest values after it has changed any key", () => {
  const ask = service("seq-kv");
  for (let value = 0; value < 100; value += 1) {
    ask({ type: "write", value });
    ask({ type: "write", key: "other", value }, "n1");
    expect(ask({ type: "read" }, "n1")["value"]).toBe(value);
  }
});

test("lww-kv can hide a node's own write, and converges", () => {
  expect(isCurrent(readsAfterWrites("lww-kv", "n0"))).toBe(false);
  const ask = service("lww-kv");
  for (const value of [1, 2, 3]) ask({ type: "write", value });
  expect(Array.from({ length: 100 }, () => ask({ type: "read" })["value"]).slice(-20)).toEqual(Array(20).fill(3));
});

test("a cas compares values and not the order of their fields, and creates a key only on request", () => {
  const ask = service("lin-kv");
  const replies = [
    ask({ type: "cas", from: 0, to: 1 }),
    ask({ type: "cas", from: 0, to: { a: 1, b: 2 }, create_if_not_exists: true }),
    ask({ type: "cas", from: { a: 2, b: 1 }, to: 3 }),
    ask({ type: "cas", from: { b: 2, a: 1 }, to: 3 }),
  ];
  expect(replies.map(({ type, code }) => code ?? type)).toEqual([20, "cas_ok", 22, "cas_ok"]);
});

test("lww-kv creates no key in a cas", () => {
  expect(service("lww-kv")({ type: "cas", from: 0, to: 1, create_if_not_exists: true })["code"]).toBe(20);
});

test.each(["lin-kv", "seq-kv", "lww-kv"])(
  "%s counts new keys as memory, and not the values that it has replaced",
  (name) => {
    const bytesAfter = (keyOf: (value: number) => number): number => {
      const memory = { bytes: 0 };
      const ask = service(name, memory);
      for (let value = 0; value < 500; value += 1) ask({ type: "write", key: keyOf(value), value });
      return memory.bytes;
    };
    expect([bytesAfter((value) => value) > 50_000, bytesAfter(() => 0) < 5_000]).toEqual([true, true]);
  },
);

test("lin-tso counts up", () => {
  const ask = service("lin-tso");
  expect(["n0", "n1", "n0"].map((from) => ask({ type: "ts" }, from)["ts"])).toEqual([0, 1, 2]);
});
