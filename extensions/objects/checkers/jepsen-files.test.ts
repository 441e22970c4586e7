import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
// The histories are in Jepsen's format.
import "../../formats/extension.js";

/** Each step is `function|value of the call|value of the answer|outcome`. */
const ednOf = (steps: readonly string[]): string =>
  steps
    .map((step, place) => {
      const [name, input, output = input, outcome = "ok"] = step.split("|");
      const process = name === "watch" || name === "events" ? steps.length : place;
      const line = (type: string, value = "nil") =>
        `{:type :${type}, :f :${name}, :process ${process}, :value ${value}}\n`;
      return line("invoke", input) + line(outcome, output);
    })
    .join("");

const transfer = "transfer|{:from 0, :to 1, :amount 2}";
const puts = ['put-entry|{:name "a" :value 7}|1', 'put-entry|{:name "a" :value 8}|2'];
const watcher = (number: number, from: number, answer: string) => [
  `watch|{:watcher ${number} :from ${from}}`,
  `events|{:watcher ${number}}|{:events ${answer}}`,
];
const lateWatcher = watcher(1, 2, '[[2 "a" 8]]');
const compacted = watcher(2, 1, "[] :oldest 2");

test.each<readonly [options: string, message: string, code: number, steps: readonly string[]]>([
  ["bank --initial 20", "1 of 1 reads show the total", 0, [transfer, "read|nil|{0 8, 1 12N}"]],
  ["bank --initial 21", "on line 4: they add up to 20, not 21", 1, [transfer, "read|nil|[8 12]"]],
  ["bank", "pass --initial 20", 2, [transfer, "read|nil|{0 8, 1 12}"]],
  ["bank", "2 of 2 reads", 0, ["read|nil|{0 10, 1 10}", transfer, "read|nil|{0 8, 1 12}"]],
  ["bank", "not 20 as in the read by process 1", 1, [transfer, "read|nil|{0 8, 1 12}", "read|nil|{0 8}"]],
  ["bank", "account 1 has no balance", 1, [transfer, "read|nil|{0 8, 1 nil}"]],
  ['bank --initial {"0":8}', "has no account 5", 1, [transfer, "read|nil|{0 8, 5 0}"]],
  ["bank --initial 0", "account 0 holds -2", 1, [transfer, "read|nil|{0 -2, 1 2}"]],
  ["bank-with-overdraft --initial 0", "1 of 1 reads", 0, [transfer, "read|nil|{0 -2, 1 2}"]],
  ["set-full", "a stale read lacks: 1", 0, ["add|7", "read|nil|#{}", "read|nil|#{7}"]],
  ["set-full", "lost write", 1, ["add|7", "read|nil|#{7}", "read|nil|#{}"]],
  ["set-full", "twice", 1, ["add|7", "read|nil|[7 7]"]],
  ["set-full", "shows no element", 2, ["read|nil|#{}", "add|7"]],
  ["total-queue", "1 duplicated", 0, ["enqueue|7", "dequeue|nil|7", "drain|nil|[7]"]],
  ["total-queue", "only 1 of its 2 acknowledged copies", 1, ["enqueue|7", "enqueue|7", "drain|nil|[7]"]],
  ["total-queue", "Jepsen counts as lost (2)", 2, ["enqueue|7", "enqueue|8", "drain|nil|nil|info"]],
  ["total-queue", "end the test with final reads or a drain", 2, ["enqueue|7"]],
  ["total-queue", "no dequeue returned it", 1, ["enqueue|7", "drain|nil|[]"]],
  ["bank", "no read shows balances", 2, ["read|nil|{}", transfer, "read|nil|{}"]],
  ["bank", "after a successful transfer", 2, ["read|nil|[5 5]", `${transfer}|nil|info`, "read|nil|[5 5]"]],
  ["bank", "an integer for each account", 2, [transfer, "balances|{:accounts 3 :opening 10}|[8 12]"]],
  ["log", "a whole number from 0", 2, ["send|7|-1", "send|8|-1"]],
  ["native-set", "✓ valid", 0, ["set-add|7", "set-get|nil|#{7}"]],
  ["lease", "did not rise", 1, ["lease-acquire|{:ttl_ms 9}|2", "lease-acquire|{:ttl_ms 9}|1"]],
  ["watch", "2 of 2 changes", 0, [...puts, ...watcher(1, 1, '[[1 "a" 7] [2 "a" 8]]')]],
  ["watch", "no watcher received 1 of the acknowledged changes", 0, [...puts, ...lateWatcher]],
  ["watch", "no watcher covered revision 1", 2, [...puts, ...watcher(2, 1, "[]"), ...lateWatcher]],
  ["watch", "1 of 2 changes", 0, [...puts, ...compacted, ...lateWatcher]],
  ["watch", "no watcher received", 2, [...puts.with(1, `${puts[1]}|info`), ...compacted, ...lateWatcher]],
])('--model %s says "%s"', async (options, message, code, steps) => {
  const result = await folderWith({ "h.edn": ednOf(steps) }).minos("check", "h.edn", "--model", ...options.split(" "));
  expect([result.code, result.out.replaceAll(/\s+/g, " ")]).toEqual([code, expect.stringContaining(message)]);
});
