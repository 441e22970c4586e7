// Tests that the verdict on a recorded history claims no more than its operations show.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { checkedFile } from "../../../test/conformance/formats.js";
// Some cases rest on the consistency models that this extension judges.
import "../../weaker-models/extension.js";

const fileNamed = (name: string): Buffer => readFileSync(`test/verdicts/programs/histories/${name}`);

/** Builds a history whose operations follow each other. Each is a process, a function and a value. */
function historyOf(...operations: readonly (readonly [number, string, string])[]): Buffer {
  const lines = operations.flatMap(([process, name, value]) =>
    ["invoke", "ok"].map((type) => `{:process ${process} :type :${type} :f :${name} :value ${value}}\n`),
  );
  return Buffer.from(lines.join(""));
}

const saying = (verdict: string, text: string) => ({ verdict, text: expect.stringContaining(text) as string });

test("a cas that misses a write which later reads show has seen a stale value", () => {
  expect(checkedFile(fileNamed("j1-write-is-not-gone.txt"))).toMatchObject(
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
  const file = fileNamed("k1-lagging-read-of-the-first-value.txt");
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

test("a history in which everything failed under the partition says so beside its verdict", () => {
  const warning =
    "30 of the 32 operations failed or got no answer, among them every cas and all 30 that were called during the faults";

  expect(checkedFile(fileNamed("j-all-failed-under-faults.jsonl"))).toMatchObject(saying("valid", warning));
});

describe.each([
  ["a register", (value: number) => `:f :write :value ${value}`, ":f :read :value 1"],
  ["transactions", (value: number) => `:f :txn :value [[:append :x ${value}]]`, ":f :txn :value [[:r :x [1]]]"],
])("in a history of %s with a healthy beginning", (_, write, read) => {
  const operation = (body: string, type: string, process = 0) =>
    `{:process ${process} :type :invoke ${body}}\n{:process ${process} :type :${type} ${body}}\n`;
  const nemesis = (name: string) => `{:process :nemesis :type :info :f :${name}}\n`;
  const reads = (count: number) => operation(read, "ok").repeat(count);
  const writes = (type: string) =>
    Array.from({ length: 20 }, (_, at) => operation(write(at + 2), type, at + 1)).join("");
  const checked = (...parts: readonly string[]) =>
    checkedFile(Buffer.from([operation(write(1), "ok"), reads(100), ...parts].join("")));

  test("time-outs during the whole of a kill get a warning", () => {
    const answer = checked(nemesis("kill"), writes("info"), nemesis("start"), reads(5));

    expect(answer).toMatchObject(saying("valid", "all 20 that were called during the faults"));
  });

  test("so do those of a fault whose name Minos does not know", () => {
    const answer = checked(nemesis("crash"), writes("info"), nemesis("boot"), reads(5));

    expect(answer).toMatchObject(saying("valid", "all 20 that were called during the faults"));
  });

  test("so do those of a few clients that hang until the fault is over", () => {
    const hanging = [1, 2, 3, 4].map((process) => operation(write(process + 1), "info", process));

    const answer = checked(nemesis("pause"), ...hanging, nemesis("resume"), reads(5));

    expect(answer).toMatchObject(saying("valid", "all 4 that were called during the faults"));
  });

  test("failures beside successes under a fault get no warning", () => {
    const answer = checked(nemesis("kill"), writes("fail"), reads(5), nemesis("start"));

    expect(answer.verdict).toBe("valid");
    expect(answer.text).not.toContain("says little");
  });

  test("a fault that never ends lasts to the end of the history", () => {
    expect(checked(nemesis("start-partition"), writes("fail"))).toMatchObject(saying("valid", "says little"));
  });
});

test("a history without a nemesis gets the warning if almost all of it failed", () => {
  const failure = "{:process 1 :type :invoke :f :write :value 2}\n{:process 1 :type :fail :f :write :value 2}\n";
  const file = Buffer.concat([historyOf([0, "write", "1"], [0, "read", "1"]), Buffer.from(failure.repeat(30))]);

  expect(checkedFile(file)).toMatchObject(saying("valid", "30 of the 32 operations failed"));
});

test("the refusal of a return time under another name gives the option that shows the stale read", () => {
  const file = fileNamed("m-return-time.json");

  expect(checkedFile(file)).toMatchObject(saying("unknown", "--field return_time=return"));
  expect(checkedFile(file, { fields: { return_time: "return" } })).toMatchObject(saying("violation", "stale read"));
});

test("both times of an operation may have other names", () => {
  const original = fileNamed("m-return-time.json").toString();
  const file = Buffer.from(original.replaceAll('"call"', '"StartNs"').replaceAll("return_time", "EndNs"));

  expect(checkedFile(file)).toMatchObject(saying("unknown", "--field StartNs=call --field EndNs=return"));
  expect(checkedFile(file, { fields: { StartNs: "call", EndNs: "return" } }).verdict).toBe("violation");
});

test("the time of a return cannot be named in a file of events, where it would be ignored", () => {
  const answer = checkedFile(historyOf([0, "write", "1"]), { fields: { at: "return" } });

  expect(answer).toMatchObject(saying("unknown", "applies only to Porcupine's files"));
});
