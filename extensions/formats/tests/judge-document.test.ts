// A recorded history is judged by the model that fits it, or not at all. Each row is a small
// history of a kind that public projects record, with what must come of it: a verdict, or a reason
// and the options that help.
import { describe, expect, test } from "vitest";
import { edn, judged, optionsOf } from "../testing/judged-document.js";
import type { ReadOptions } from "../../../history/index.js";
import { checkCommand } from "../../../plan/recorded/check-command.js";
// Some cases name a model or a workload of these extensions.
import "../../objects/extension.js";
import "../../streams/extension.js";

test.each([
  [
    "rw-register",
    true,
    ["0 write [[:w 1 1]] -> [[:w 1 1]]", "1 read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]"],
  ],
  ["list-append", false, ["0 txn [[:append 1 1]] -> [[:append 1 1]]", "1 txn [[:r 1 nil]] -> [[:r 1 []]]"]],
  ["rw-register", "unknown", ["0 txn [] -> []"]],
])("transactions of %s are recognized, and their verdict is %s", (model, valid, steps) => {
  expect(judged(edn(...steps))).toMatchObject({ assumed: { model }, verdict: { valid } });
});

describe("without a model, only registers are judged as registers", () => {
  const unjudged: readonly (readonly [string, readonly string[], RegExp, readonly string[]])[] = [
    ["transactions by their parts' full names", ["0 write [[:write :x 2]] -> [[:write :x 2]]"], /transactions/, []],
    ["one part alone", ["0 write [:w 1 1] -> [:w 1 1]", "0 read [:r 1 nil] -> [:r 1 1]"], /transactions/, []],
    ["parts as maps", ["0 write [{:f :w, :k 1, :v 1}] -> [{:f :w, :k 1, :v 1}]"], /transactions/, []],
    ["keyed transactions", ["0 txn [7 [[:w 1 1]]] -> [7 [[:w 1 1]]]"], /transactions/, []],
    [
      "a log of messages",
      ["0 send [[:send 1 2]] -> [[:send 1 [0 2]]]", "1 poll [[:poll]] -> [[:poll {1 [[0 2]]}]]"],
      /messages/,
      ["--model offset-log"],
    ],
    [
      "a bank",
      ["0 transfer {:from 0, :to 1, :amount 2} -> {:from 0, :to 1, :amount 2}", "1 read nil -> {0 8, 1 12}"],
      /transfers/,
      ["--model bank", "--model bank-with-overdraft"],
    ],
    [
      "a bank whose reads are lists",
      ["0 transfer {:from 0, :to 1, :amount 2} ->", "1 read nil -> [8 12]"],
      /transfers/,
      ["--model bank", "--model bank-with-overdraft"],
    ],
    [
      "balances that change, and no transfer",
      ["0 read nil -> {0 8}", "0 read nil -> {0 9}"],
      /maps that no operation wrote/,
      [],
    ],
    [
      "balances that stay",
      ["0 read nil -> {0 8}"],
      /maps that no operation wrote/,
      [`--model cas-register --initial '{"edn":"{0 8}"}'`],
    ],
    ["a set without reads", ["0 add 1 -> 1"], /a set or a counter/, ["--model set", "--model counter"]],
    [
      "writes that are read together",
      ["0 write 1 -> 1", "0 write 2 -> 2", "1 read nil -> #{1 2}"],
      /sets, but numbers/,
      ["--model set"],
    ],
    ["dirty reads of many rows", ["0 write 1 -> 1", "1 read nil -> [1 1 1]"], /lists of numbers, but numbers/, []],
    ["a read of many keys", ["0 write 12 -> 12", '1 read 12 -> [12 ["12_1" nil]]'], /but numbers are written/, []],
    ["a versioned register", ["0 write 1 -> 1", "1 read nil -> {:value 1, :version 3}"], /maps, but numbers/, []],
    ["a register whose client forgets to parse", ["0 write 1 -> 1", '1 read nil -> "1"'], /texts, but numbers/, []],
    ["timestamps of rows", ["0 add nil -> {:val 0, :sts 17}", "1 read nil -> [[0 17]]"], /something other than/, []],
    [
      "a counter of steps",
      ["0 inc nil -> 1", "1 read nil -> 1"],
      /no object that Minos knows has the functions inc, read/,
      [],
    ],
    ["a lock", ["0 acquire nil -> nil", "0 release nil -> nil"], /lock or a semaphore/, ["--model mutex"]],
    [
      "a queue",
      ["0 enqueue 1 -> 1", "0 dequeue nil -> 1"],
      /of a queue/,
      ["--model unordered-queue", "--model queue", "--model at-least-once-queue", "--model total-queue"],
    ],
    [
      "a drained queue",
      ["0 enqueue 1 -> 1", "0 drain nil -> [1]"],
      /of a queue/,
      ["--model unordered-queue", "--model queue", "--model at-least-once-queue", "--model total-queue"],
    ],
    ["causal reads", ["0 read-init nil -> 0", "0 write 1 -> 1", "0 read nil -> 1"], /read-init/, []],
    ["predicates", ["0 insert [1 [2 nil]] -> [1 [2 nil]]"], /the functions insert/, []],
    ["an upsert", ["0 upsert 1 -> 1", "1 read 1 -> [1]"], /the functions read, upsert/, []],
    ["lists that grow", ["0 append 1 -> 1", "1 read nil -> [1]"], /append to lists/, []],
  ];
  test.each(unjudged)("%s: unknown, with what was found", (_, steps, found, options) => {
    const answer = judged(edn(...steps));
    expect(answer.verdict).toMatchObject({ valid: "unknown", violations: [] });
    expect(answer.verdict.summary).toMatch(found);
    expect(optionsOf(answer)).toEqual(options);
    expect(answer.assumed).toMatchObject({ model: null, operations: { judged: 0 } });
  });

  const registers: readonly (readonly [string, readonly string[], boolean | "unknown", string])[] = [
    ["numbers", ["0 write 1 -> 1", "1 read nil -> 1", "0 cas [1 2] -> [1 2]"], true, "cas-register"],
    ["a lost write", ["0 write 1 -> 1", "0 write 2 -> 2", "1 read nil -> 1"], false, "cas-register"],
    ["lists as values", ["0 write [1] -> [1]", "1 read nil -> [1]"], true, "cas-register"],
    [
      "an empty list among lists",
      ["0 write [] -> []", "0 write [1 2 3] -> [1 2 3]", "1 read nil -> []"],
      false,
      "cas-register",
    ],
    ["maps as values", ["0 write {:a 1} -> {:a 1}", "1 read nil -> {:a 1}"], true, "cas-register"],
    ["reads whose calls already hold the answer", ["0 write 1 -> 1", "1 read 1 -> 1"], true, "cas-register"],
    ["only reads of nothing", ["0 read nil -> nil"], "unknown", "cas-register"],
    ["a register with delete", ["0 write 1 -> 1", "0 delete nil ->", "1 read nil -> 1"], false, "kv"],
    ["texts that grow", ['0 append "a" -> "a"', '0 append "b" -> "b"', '1 read nil -> "ab"'], true, "kv-append"],
  ];
  test.each(registers)("%s: judged", (_, steps, valid, model) => {
    const { verdict, assumed } = judged(edn(...steps));
    expect([verdict.valid, assumed.model]).toEqual([valid, model]);
  });
});

describe("a named model judges only what fits it", () => {
  const named: readonly (readonly [string, readonly string[], ReadOptions, boolean | RegExp])[] = [
    ["a set", ["0 add 1 -> 1", "1 read nil -> #{1}"], { model: "set" }, true],
    ["a set that lost an element", ["0 add 1 -> 1", "1 read nil -> #{}"], { model: "set" }, false],
    ["a set that is written to", ["0 write 1 -> 1", "0 write 2 -> 2", "1 read nil -> #{1 2}"], { model: "set" }, true],
    [
      "one that shows the later write only",
      ["0 write 1 -> 1", "0 write 2 -> 2", "1 read nil -> [2]"],
      { model: "set" },
      false,
    ],
    ["a counter", ["0 add 2 -> 2", "1 read nil -> 2"], { model: "counter" }, true],
    ["a lock", ["0 acquire nil ->", "1 acquire nil ->"], { model: "mutex" }, false],
    [
      "transactions as a register",
      ["0 write [[:w 1 1]] -> [[:w 1 1]]", "1 read [[:r 1 nil]] -> [[:r 1 1]]"],
      { model: "register" },
      /transactions/,
    ],
    [
      "a bank as a register",
      ["0 read nil -> {0 8}", "0 read nil -> {0 9}"],
      { model: "register" },
      /maps that no operation wrote/,
    ],
    [
      "a bank as a set",
      ["0 transfer {:from 0} ->", "0 read nil -> [9 9]"],
      { model: "set" },
      /"transfer" is not one of .*transfers/,
    ],
    [
      "a queue as a register",
      ["0 enqueue 1 -> 1"],
      { model: "register" },
      /"enqueue" is not one of .*pass --model unordered-queue/,
    ],
    ["a register as a set", ["0 write 1 -> 1", "0 read nil -> 1"], { model: "set" }, /pass --model cas-register/],
    [
      "a set as a counter",
      ["0 add 1 -> 1", "0 read nil -> #{1}"],
      { model: "counter" },
      /an integer.*pass --model set/,
    ],
    [
      "a register of maps from a map",
      ["0 read nil -> {0 8}", "0 write {0 9} -> {0 9}"],
      { model: "register", initial: { edn: "{0 8}" } },
      true,
    ],
  ];
  test.each(named)("%s", (_, steps, asked, expected) => {
    const { verdict } = judged(edn(...steps), asked);
    expect(verdict.valid).toBe(expected instanceof RegExp ? "unknown" : expected);
    if (expected instanceof RegExp) expect(verdict.summary).toMatch(expected);
  });
});

describe("the initial value", () => {
  const before: readonly (readonly [string, readonly string[], ReadOptions, readonly string[]])[] = [
    ["a number", ["0 read nil -> 0", "0 write 3 -> 3"], {}, ["--initial 0"]],
    ["a text", ['0 read nil -> "it\'s"', '0 write "b" -> "b"'], {}, [`--initial '"it'\\''s"'`]],
    ["a keyword", ["0 read nil -> :none", "0 write :some -> :some"], {}, [`--initial '{"edn":":none"}'`]],
    [
      "what a later write writes too",
      ["0 read nil -> 0", "1 write 0 -:fail-> 0", "0 write 6 -> 6"],
      {},
      ["--initial 0"],
    ],
    ["what a cas found", ["0 cas [0 1] -> [0 1]", "0 read nil -> 1"], {}, ["--initial 0"]],
    [
      "the same on every key",
      ["0 read [1 nil] -> [1 0]", "0 read [2 nil] -> [2 0]", "0 write [1 3] -> [1 3]"],
      { keyed: true },
      ["--initial 0"],
    ],
    ["a counter's", ["0 read nil -> 5", "0 add 1 -> 1", "0 read nil -> 6"], { model: "counter" }, ["--initial 5"]],
    ["a set's", ["0 read nil -> #{5}", "0 add 1 -> 1"], { model: "set" }, ["--initial '[5]'"]],
  ];
  test.each(before)(
    "%s: a correct system is not accused, and the option that helps makes it valid",
    (_, steps, asked, options) => {
      const answer = judged(edn(...steps), asked);
      expect(answer.verdict).toMatchObject({ valid: "unknown", violations: [] });
      expect(optionsOf(answer)).toEqual(options);
      expect(answer.verdict.summary).toContain(options[0]);
      const [first] = answer.advice;
      expect(judged(edn(...steps), { ...asked, ...first?.options }).verdict.valid).toBe(true);
    },
  );

  const violating: readonly (readonly [string, readonly string[], ReadOptions])[] = [
    ["a violation from there too", ["0 read nil -> 0", "0 write 3 -> 3", "1 read nil -> 0"], {}],
    ["keys that disagree", ["0 read [1 nil] -> [1 0]", "0 read [2 nil] -> [2 nil]"], { keyed: true }],
    ["a value that was named", ["0 read nil -> 0"], { initial: 1 }],
    ["a failed write that was read", ["0 write 3 -:fail-> 3", "0 read nil -> 3"], {}],
  ];
  test.each<readonly [string, readonly string[]]>([
    ["a write", ["0 write 1 -> 1", "1 read nil -> 777", "0 write 2 -> 2"]],
    ["a write, twice", ["0 write 1 -> 1", "1 read nil -> 777", "1 read nil -> 777"]],
    ["a write, by a cas", ["0 write 1 -> 1", "1 cas [777 2] -> [777 2]"]],
    ["a delete", ["0 write 1 -> 1", "0 delete nil -> nil", "1 read nil -> 777"]],
    ["a write of one key", ["0 write [1 5] -> [1 5]", "1 read [1 nil] -> [1 777]"]],
  ])("garbage that is seen after %s is no initial value", (name, steps) => {
    const { verdict, assumed } = judged(edn(...steps), { keyed: name.endsWith("key") });
    expect([verdict.violations[0]?.class, assumed.initial, verdict.warnings]).toEqual(["value from nowhere", null, []]);
  });

  test.each(violating)("%s: a violation", (_, steps, asked) => {
    expect(judged(edn(...steps), asked).verdict.valid).toBe(false);
  });
});

test("a command names the file and every option so that a shell gives back the same arguments", () => {
  expect(checkCommand("my file.edn", { format: "edn", keyed: false, failedCas: "mismatch", initial: null })).toBe(
    "minos check 'my file.edn' --format edn --no-keyed --failed-cas mismatch --initial null",
  );
  expect(checkCommand("-x", {})).toBe("minos check ./-x");
  expect(checkCommand("-", {})).toBe("minos check -");
});
