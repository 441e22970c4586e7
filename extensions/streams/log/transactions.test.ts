// Small histories in the form of Jepsen's kafka workload: each anomaly, and each thing that Kafka allows.
import { expect, test } from "vitest";
import { judgeJepsen, shapesOf } from "./testing/judge-jepsen.js";

/**
 * Rows are `process type steps`, with a call before them unless the type is `invoke` or ends in `!`.
 * The step `x1@0` sends 1 to x at offset 0, and `x:0=1,2=3` polls two offsets. `wait 20` takes seconds.
 */
function edn(rows: string): string {
  let nowMs = 0;
  const lines = rows.split("; ").flatMap((row) => {
    const [steps = "", fields = ""] = row.split(" | ");
    const [process = "", type = "", ...words] = steps.split(" ");
    const line = (kind: string, name: string, value: string) => {
      nowMs += 1;
      return `{:time ${nowMs * 1e6} :type :${kind} :process ${process} :f :${name} :value [${value}] ${fields}}\n`;
    };
    if (process === "wait") nowMs += 1000 * Number(type);
    if (process === "wait" || process === ":nemesis") return process === "wait" ? [] : line("info", type, "");
    if (/^(?:assign|subscribe|crash|debug)/.test(type))
      return ["invoke", type === "crash" ? "info" : "ok"].map((kind) =>
        line(kind, type, words.map((key) => `:${key}`).join(" ")),
      );
    const both = words.map((word) => {
      const [, key, value, offset] = /^([xy])(\d+)(?:@(.+))?$/.exec(word) ?? [];
      const sent = (what = value) => `[:send :${key} ${what}]`;
      if (key !== undefined) return [sent(), sent(offset === undefined ? value : `[${offset} ${value}]`)];
      const pairs = word.slice(2).replaceAll("=", " ").replaceAll(",", "] [");
      return [
        "[:poll]",
        word === "poll" ? "[:poll]" : word === "empty" ? "[:poll {}]" : `[:poll {:${word[0]} [[${pairs}]]}]`,
      ];
    });
    const call = type.endsWith("!") ? [] : line("invoke", "txn", both.map(([called]) => called).join(" "));
    return type === "invoke"
      ? call
      : [call, line(type.replace("!", ""), "txn", both.map(([, answer]) => answer).join(" "))].flat();
  });
  return lines.join("");
}

const three = "0 ok x1@0 x2@1 x3@2";
const all = "8 ok x:0=1,1=2,2=3";
const rewind = "9 assign x y | :seek-to-beginning? true";
const emptyFor = (seconds: number) => `9 ok empty; wait ${seconds}; 9 ok empty`;
const rebalance = "| :rebalance-log [{:type :revoked :keys [:x]}]";

test.each([
  ["an aborted send is polled", "0 fail poll x1; 1 ok x:0=1", "refused"],
  ["a failed transaction polls an aborted send", "0 fail x1@0 y1@0; 1 fail x:0=1 y2", "refused"],
  ["a poll passes over half of a commit", "0 ok x1@0; 0 ok x2@1 y1@0; 0 ok x3@3; 1 ok x:0=1,3=3", "skip"],
  [
    "half of an indeterminate commit is lost",
    "0 ok x1@0; 1 info x2@1 y1; 0 ok x3@3; 2 ok x:0=1,3=3 y:0=1",
    "skip, torn",
  ],
  ["two polls of a transaction skip", `${three}; ${all}; 1 subscribe x; 1 ok x:0=1 x:2=3`, "skip"],
  ["two polls of a transaction overlap", `${three}; 1 subscribe x; 1 ok x:0=1,1=2 x:1=2`, "poll order"],
  [
    "a rebalance of another key allows no skip",
    `${three}; 1 ok x:0=1 x:0=1 | :rebalance-log [{:keys [:y]}]`,
    "poll order",
  ],
  ["a consumer skips", `${three}; ${all}; 1 assign x; 1 ok x:0=1; 1 assign x y; 1 ok x:2=3`, "skip"],
  ["a consumer goes back", `${three}; 1 assign x; 1 ok x:0=1,1=2; 1 ok x:1=2 y1@0`, "poll start"],
  ["a consumer skips more than its abort", `${three}; 0 ok x4@4; 1 ok x:0=1; 1 fail x:1=2; 1 ok x:4=4`, "skip, torn"],
  ["a consumer goes back before its abort", `${three}; 1 ok x:0=1; 1 fail x:1=2; 1 ok x:0=1`, "poll start"],
  ["a member passes over a message", `${three}; 1 subscribe x; 1 ok x:0=1; 1 ok x:2=3`, "passed"],
  ["a group passes over a message", `${three}; 1 subscribe x; 2 subscribe x; 1 ok x:0=1; 2 ok x:2=3`, "passed"],
  ["a rebalance loses a message", `${three}; 1 subscribe x; 1 ok x:0=1 x:2=3 ${rebalance}`, "passed"],
  [
    "a rebalance does not allow a fall within one poll",
    `${three}; 1 subscribe x; 1 ok x:1=2,0=1,2=3 ${rebalance}`,
    "poll order",
  ],
  ["a failed poll shows a second offset", "0 ok x1@0; 1 fail x:5=1", "two offsets"],
  ["a committed send has a taken offset", "0 info x1@0 y1; 1 ok x2@0; 2 ok y:0=1", "two messages"],
  ["the sends of a transaction fall", "0 ok x1@1 x2@0", "send order"],
  ["polls show that sends without offsets fell", "0 ok x1@nil; 0 info x2 y1; 1 ok x:0=2,1=1", "send order"],
  ["a transaction polls its own send", "0 ok x1@0 x:0=1", "own send"],
  ["two transactions poll each other", "0 invoke x1 poll; 1 ok y1@0 x:0=1; 0 ok! x1@0 y:0=1", "cycle"],
  ["a poll ends before its message can commit", "0 invoke x1 poll; 1 ok x:0=1; 2 ok y1@0; 0 ok! x1@0 y:0=1", "cycle"],
  ["polls leave no room for a send without an offset", "0 ok x1@0; 1 ok x2@nil; 0 ok x3@2; 2 ok x:0=1,2=3", "unplaced"],
  ["the first send has no offset and is lost", `0 ok x1@nil; 0 ok x2@1; ${rewind}; 9 ok x:1=2`, "unplaced"],
  ["the last send has no offset and is lost", `0 ok x1@0 x2@nil; ${rewind}; 9 ok x:0=1; ${emptyFor(11)}`, "unplaced"],
  [
    "a final poll begins too late",
    `${three}; ${all}; 9 crash; 9 debug-topic-partitions x; ${rewind}; 9 ok x:1=2`,
    "skip",
  ],
  ["the final polls end before a message", `${three}; ${rewind}; 9 ok x:0=1; 9 ok empty`, "unseen"],
  ["the final polls lack a log", `0 ok x1@0 y1@0; ${rewind}; 9 ok x:0=1; 9 ok empty`, "unseen"],
  ["the final polls never show a message", `${three}; wait 10; ${rewind}; ${emptyFor(9)}`, "unseen"],
  [
    "the final polls have passed an abort",
    `1 fail x7@0 y7; 0 ok x1@2 x2@3; ${rewind}; 9 ok x:2=1; 9 ok empty`,
    "unseen",
  ],
  [
    "the final polls lack half of a commit",
    `0 ok y1@0; 1 info x7 y7; ${rewind}; 9 ok x:0=7 y:0=1; 9 ok empty`,
    "unplaced",
  ],
  ["the final polls lack what was polled before", `${three}; ${all}; ${rewind}; 9 ok x:0=1; ${emptyFor(11)}`, "unseen"],
  ["the final polls outlast an open transaction", `1 info x7 y7; ${three}; ${rewind}; ${emptyFor(121)}`, "unseen"],
])("%s: a violation", (_, rows, shape) => {
  expect(shapesOf(judgeJepsen(edn(rows))).join(", ")).toBe(shape);
});

test.each([
  ["markers and aborts leave holes", "0 ok x1@0; 0 fail x2@2 y1; 0 ok x3@4; 1 ok x:0=1 x:4=3", null],
  ["a send has no offset", "0 ok x1@nil x2@-1; 1 ok x:0=1,1=2", null],
  ["an indeterminate send has a taken offset", "0 info x1@0 y1; 1 ok x2@0; 2 ok x:0=2", null],
  ["an indeterminate transaction commits", "0 info x1 y1@0; 1 ok x2@2; 2 ok x:0=1,2=2 y:0=1", null],
  ["only a failed transaction polls a message", "0 ok x1@0; 1 fail x:0=1 y1", null],
  ["a consumer goes back after an abort", `${three}; 1 ok x:0=1; 1 fail x:1=2; 1 fail x:1=2,2=3; 1 ok x:1=2`, null],
  ["a consumer goes on after an abort", `${three}; 1 ok x:0=1; 1 fail x:1=2; 1 ok x:2=3`, "1 poll skipped"],
  ["a failed poll hides its answer", `${three}; ${all}; 1 ok x:0=1; 1 fail poll; 1 ok x:2=3`, null],
  ["a member skips and goes back", `${three}; ${all}; 1 subscribe x; 1 ok x:0=1; 1 ok x:2=3; 1 ok x:1=2`, "2 polls"],
  ["a key is rebalanced in a transaction", `${three}; 1 subscribe x; 1 ok x:0=1,1=2,2=3 x:1=2 ${rebalance}`, "1 poll"],
  ["a consumer gets a key anew", `${three}; 1 ok x:0=1,1=2,2=3; 1 assign y; 1 assign x; 1 ok x:1=2`, null],
  ["sends interleave", "0 invoke x1 x3; 1 ok x2@1; 0 ok! x1@0 x3@2; 2 ok x:0=1,1=2,2=3", "(G0)"],
  ["sends cross", "0 invoke x1 y1; 1 ok x2@1 y2@0; 0 ok! x1@0 y1@1; 2 ok x:0=1,1=2 y:0=2,1=1", "(G0)"],
  [
    "a transaction polls one that sent after it",
    "0 invoke x1 poll; 1 ok x2@1 y1@0; 0 ok! x1@0 y:0=1; 2 ok x:0=1,1=2",
    "(G1c)",
  ],
  [
    "an acknowledged poll lacks its answer",
    `${three}; ${all}; 1 ok x:0=1; 1 ok poll; 1 ok x:2=3`,
    "lacks the answers of 1 poll",
  ],
  ["a consumer cannot commit its offsets", `${three}; ${all} | :error [:consumer-commit "late"]`, null],
  [
    "a later poll shows what the final polls lack",
    `${three}; ${rewind}; 9 ok x:0=1; ${emptyFor(11)}; ${all}`,
    "do not reach 2",
  ],
  [
    "a commit follows the final polls",
    `0 ok x1@0; 1 info x2 y2; ${rewind}; 9 ok x:0=1; 9 ok empty; 3 ok y:0=2`,
    "do not reach 2",
  ],
  ["the final polls end early", `${three}; ${all}; ${rewind}; 9 ok x:0=1`, "do not reach 2 messages"],
  [
    "no consumer polls the rest of an indeterminate commit",
    "0 ok x1@0; 1 info x2@2 y1@0; 2 ok x:0=1,2=2",
    "do not reach 1 message",
  ],
])("%s: valid", (_, rows, warning) => {
  const { summary, warnings } = judgeJepsen(edn(rows));
  expect(summary).toMatch(/^Valid/);
  expect(warnings).toEqual(warning === null ? [] : [expect.stringContaining(warning)]);
});

test.each([
  ["nothing is committed", "0 fail x1 y1; 1 ok empty"],
  ["no consumer polls the tail", `${three}; 1 ok x:0=1`],
  ["no consumer polls a send without an offset", "0 ok x1@0; 0 ok x2@nil; 1 ok x:0=1"],
  ["a send without an offset may come last", "1 invoke x2; 0 ok x1@0; 0 ok x3@1; 1 ok! x2@nil; 2 ok x:0=1,1=3"],
  ["a new group may begin at the end", `${three}; 1 subscribe x; 1 ok x:2=3`],
  ["a new consumer may begin at the end", `${three}; 1 assign x; 2 assign x; 1 ok x:0=1; 2 ok x:2=3`],
  [
    "an indeterminate poll may have taken the message",
    `${three}; 1 subscribe x; 2 subscribe x; 1 ok x:0=1; 2 info poll; 1 ok x:2=3`,
  ],
  ["the first polls of a consumer are empty", `${three}; wait 60; ${rewind}; ${emptyFor(1)}`],
  [
    "a consumer is stuck, and another is not at the end",
    `${three}; ${rewind}; 7${rewind.slice(1)}; ${emptyFor(20)}; 7 ok x:0=1`,
  ],
  ["a fault follows the final polls", `${three}; ${rewind}; 9 ok x:0=1; 9 ok empty; :nemesis stop`],
  ["a single send may be an open transaction", `0 ok x1@0; 1 info x7; 0 ok x2@2; ${rewind}; 9 ok x:0=1; 9 ok empty`],
  ["the final polls read other keys", `${three}; 9 assign y | :seek-to-beginning? true; ${emptyFor(200)}`],
  ["the file lacks the answers of the final polls", `${three}; ${rewind}; 9 ok poll; wait 60; 9 ok poll`],
  ["a transaction may still be open", `1 info x7 y7; ${three}; ${rewind}; ${emptyFor(70)}`],
  ["a partition never heals", `${three}; :nemesis start-partition; ${rewind}; ${emptyFor(200)}`],
  ["a log may still lack a leader", `${three}; :nemesis start; :nemesis stop; ${rewind}; ${emptyFor(70)}`],
])("%s: unknown", (_, rows) => {
  expect(judgeJepsen(edn(rows)).valid).toBe("unknown");
});

test("history.txt lacks seeks and rebalances, so a poll that they may explain is unknown", () => {
  const asText = (rows: string) =>
    edn(rows).replaceAll(
      /\{:time \d+ :type (\S+) :process (\d+) :f (\S+) :value (\[.*?\]) (?::[a-z?-]{9,} .*)?\}$/gm,
      "$2\t$1\t$3\t$4",
    );
  const verdicts = [
    `${three}; ${all}`,
    `${three}; 9 ok x:0=1,1=2,2=3; ${rewind}; 9 ok x:0=1`,
    `${three}; ${all}; ${rewind}; 9 ok x:1=2`,
    `${three}; ${all}; 1 subscribe x; 1 ok x:0=1 x:0=1 ${rebalance}`,
    `${three}; ${all}; ${rewind}; 9 ok x:0=1; 9 ok empty`,
  ].map((rows) => judgeJepsen(asText(rows)).valid);
  expect(verdicts).toEqual([true, "unknown", "unknown", "unknown", "unknown"]);
});

test.each([
  ["[[:send :x 1] [:frob]]", "[]", "a step must be"],
  ["[[:send :x 1] [:poll]]", "[[:send :x [0 1]]]", "other steps than its call"],
  ["[[:send :x 1]]", "[[:send :x [0 2]]]", "other steps than its call"],
  ["[[:send :x 1]]", '[[:send :x ["0" 1]]]', "an offset must be"],
  ["[[:send :x 1]]", "[[:send :x [0 1]]] :error :timeout", "ends with ok"],
  ["[[:poll]]", "[[:poll {:x [1 2]}]]", "a poll answers a map"],
])("a call of %s with the answer %s is refused", (call, answer, message) => {
  const text = `{:type :invoke :process 0 :f :txn :value ${call}}\n{:type :ok :process 0 :f :txn :value ${answer}}\n`;
  expect(() => judgeJepsen(text)).toThrow(message);
});

test.each([
  ["poll", "[[:poll]]"],
  ["assign", "[:x]"],
])("a failed %s does not let a consumer skip a message", (name, value) => {
  const failed = ["invoke", "fail"].map((type) => `{:type :${type} :process 1 :f :${name} :value ${value}}\n`).join("");
  const before = edn(`${three}; ${all}; 1 assign x; 1 ok x:0=1`);
  const text = (before + failed + edn("1 ok x:2=3")).replaceAll(/:time \d+/g, "").replaceAll(":txn", ":poll");
  expect(judgeJepsen(text).valid).toBe(false);
});
