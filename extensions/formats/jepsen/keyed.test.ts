// Keys are detected from all calls, never from a completion, and never guessed.
import { describe, expect, test } from "vitest";
import { read, refusal, rows } from "../testing/read.js";

/**
 * `write [1 2]` and the like: a call and an answer that repeats it; reads answer
 * `read VALUE -> ANSWER`.
 */
function history(...operations: readonly string[]): string {
  return operations
    .map((operation, process) => {
      const [, f = "", value = "", answer = value] = /^(\S+) (.*?)(?: -> (.*))?$/.exec(operation) ?? [];
      const one = (type: string, reported: string) =>
        `{:type ${type}, :process ${process}, :f :${f}, :value ${reported}}\n`;
      return one(":invoke", value) + one(answer.startsWith(":") ? ":info" : ":ok", answer);
    })
    .join("");
}
const keyedOf = (...operations: readonly string[]) => read(history(...operations)).reading.keyed;

describe("keys in front of values", () => {
  test.each([
    ["yes", ["write [31 8]", "read [31 nil] -> [31 8]"]],
    ["yes", ["write [31 8] -> :timed-out", "read [31 nil] -> [31 nil]"]],
    ["yes", ["write [31 8]", "cas [31 [8 9]]"]],
    ["yes", ["write [31 8]", "cas [31 8 9]"]],
    ["yes", ["acquire [31 nil]"]],
    ["yes", ["write [31 8]", "cas [31 8 9]", "read 31 -> [31 9]"]],
    ["no", ["write 8", "read 3 -> 8"]],
    ["no", ["write [31 8]", "read nil -> [31 8]"]],
    ["no", ["write [31 8]", "cas [8 9]"]],
    ["no", ["cas [1 2]"]],
    ["no", ["write 8", "read nil -> [31 nil]"]],
    ["no", ["write [[:w 61 1]]", "read [[:r 61 nil] [:r 62 nil]]"]],
    ["no", ["read nil -> 1"]],
    ["unclear", ["write [31 8]", "write [32 9]"]],
    ["unclear", ["write 8", "read [31 nil] -> [31 8]"]],
  ] as const)("%s: %j", (keyed, operations) => {
    expect(keyedOf(...operations)).toBe(keyed);
  });

  test("are split, in every form of a cas", () => {
    const text = history("write [:x 1]", "read [:x nil] -> [:x 5]", "read :x -> 5", "cas [7 [1 2]]", "cas [7 1 2]");
    const cas = ["cas", 7, { expected: 1, new: 2 }, { status: "ok" }, "ok"];
    expect(rows(read(text)).map((row) => row.slice(0, 5))).toEqual([
      ["put", { edn: ":x" }, 1, null, "ok"],
      ["get", { edn: ":x" }, null, 5, "ok"],
      ["get", { edn: ":x" }, null, 5, "ok"],
      cas,
      cas,
    ]);
  });

  test("may have a version after them, as in etcd's tests, which is taken off", () => {
    const text = history(
      "write [0 [nil 3]] -> [0 [1 3]]",
      "cas [0 [nil [3 4]]] -> [0 [2 [3 4]]]",
      "read [0 [nil nil]] -> [0 [2 4]]",
    );
    const document = read(text);
    expect(document.reading.keyed).toBe("yes");
    expect(document.warnings).toEqual(["each value has a version in front of it, which is not judged"]);
    expect(rows(document).map((row) => row.slice(0, 4))).toEqual([
      ["put", 0, 3, null],
      ["cas", 0, { expected: 3, new: 4 }, { status: "ok" }],
      ["get", 0, null, 4],
    ]);
  });

  test("follow the reader's option, if it is given", () => {
    const pairs = history("write [1 2]", "write [3 4]");
    expect(read(pairs, { keyed: true }).operations[0]).toMatchObject({ key: 1, input: 2 });
    expect(read(pairs, { keyed: false }).operations[0]).toMatchObject({ key: null, input: [1, 2] });
    expect(refusal(history("write 1"), { keyed: true })).toMatch(
      /line 1, column 1: a keyed value must be \[key value\]/,
    );
  });
});

test("a :key in any client's map makes a history keyed, whatever the file's form", () => {
  const maps = [
    "{:type :info, :process :nemesis, :f :start, :value nil}",
    '{:type :invoke, :process 0, :f :write, :key "m", :value [4 5]}',
    '{:type :ok, :process 0, :f :write, :key "m", :value [4 5]}',
    '{:type :invoke, :process 0, :f :cas, :key "n", :value [4 5]}',
    "{:type :info, :process 0, :f :cas, :error :timeout}",
  ];
  for (const text of [maps.join("\n"), `[${maps.join(" ")}]`, `(${maps.join("\n")})`]) {
    const document = read(text);
    expect(document.reading.keyed).toBe("yes");
    expect(rows(document).map((row) => row.slice(0, 3))).toEqual([
      ["put", "m", [4, 5]],
      ["cas", "n", { expected: 4, new: 5 }],
    ]);
  }
  expect(read(maps.join("\n").replaceAll(/:key "."/g, ":key nil")).reading.keyed).toBe("no");
});
