// Tests that the verdict on a recorded history claims no more than its operations show.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { checkedFile } from "../conformance/formats.js";

const fileNamed = (name: string): Buffer => readFileSync(`test/verdicts/programs/histories/${name}.txt`);

/** Builds a history whose operations follow each other. Each is a process, a function and a value. */
function historyOf(...operations: readonly (readonly [number, string, string])[]): Buffer {
  const lines = operations.flatMap(([process, name, value]) =>
    ["invoke", "ok"].map((type) => `{:process ${process} :type :${type} :f :${name} :value ${value}}\n`),
  );
  return Buffer.from(lines.join(""));
}

const saying = (verdict: string, text: string) => ({ verdict, text: expect.stringContaining(text) as string });

test("a cas that misses a write which later reads show has seen a stale value", () => {
  expect(checkedFile(fileNamed("j1-write-is-not-gone"))).toMatchObject(
    saying("violation", "the cas saw a stale value"),
  );
});

test("a write that a cas has missed is gone only if later reads show what the cas has written", () => {
  const endingWith = (value: string) =>
    checkedFile(historyOf([0, "write", "7"], [0, "write", "8"], [1, "cas", "[7 9]"], [2, "read", value]));

  expect(endingWith("8")).toMatchObject(saying("violation", "saw a stale value"));
  expect(endingWith("9")).toMatchObject(saying("violation", "is gone"));
});

test("a lagging read of an unwritten value is unknown until the initial value is stated", () => {
  const file = fileNamed("k1-lagging-read-of-the-first-value");
  const consistency = "sequential";

  expect(checkedFile(file, { consistency })).toMatchObject(saying("unknown", "--initial 0"));
  expect(checkedFile(file, { consistency, initial: 0 }).verdict).toBe("valid");
  expect(checkedFile(file, { consistency, initial: null }).verdict).toBe("violation");
});

test.each(["causal", "sequential-per-key", "monotonic-reads"] as const)(
  "under %s, the read that shows the initial value need not be the first",
  (consistency) => {
    const file = historyOf([0, "write", "6"], [0, "read", "6"], [1, "read", "0"], [1, "read", "6"], [0, "read", "6"]);

    expect(checkedFile(file, { consistency })).toMatchObject(saying("unknown", "--initial 0"));
  },
);

test("a session that goes back to the unwritten value is a violation with any initial value", () => {
  const file = historyOf([0, "write", "6"], [1, "read", "6"], [1, "read", "0"]);

  expect(checkedFile(file, { consistency: "sequential" }).verdict).toBe("violation");
});

test("keys that begin with different values accuse nobody", () => {
  const file = historyOf([0, "txn", "[[:r 1 10] [:r 2 20] [:w 1 11]]"], [1, "txn", "[[:r 1 11] [:r 2 20]]"]);

  expect(checkedFile(file)).toMatchObject(saying("unknown", "begin the history with their writes"));
});
