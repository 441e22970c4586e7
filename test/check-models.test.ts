// Every checker that a run can use can be asked of a file, under the name of its workload.
import { expect, test } from "vitest";
import { folderWith, perform } from "../cli/testing/perform.js";
import { programWorkloads } from "../extensions/maelstrom/workloads/registry.js";
import { checkerOfModel, checkerOfWorkload, modelChoices, modelOfChoice } from "../plan/index.js";
import { allWorkloads } from "../workloads/index.js";
import { unwrapped } from "./testing/unwrapped.js";
import "../system/extension.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";

test.each([...allWorkloads().values(), ...programWorkloads.values()])(
  "--model $name asks for its checker",
  (workload) => {
    const { name, checker } = workload;
    expect(modelChoices()).toEqual(expect.arrayContaining([name, checker.model]));
    const ofRun = allWorkloads().get(name) === workload ? checkerOfWorkload(name, checker.model ?? "") : null;
    if (ofRun === null) expect(modelOfChoice(name)).toBe(checker.model);
    expect((ofRun ?? checkerOfModel(modelOfChoice(name)))?.name).toContain(checker.name);
  },
);

/** `process function input -> answer`, one operation after the other. An answer of `?` is a time-out. */
function jepsen(rows: string): string {
  return rows
    .split("; ")
    .map((row) => {
      const [, process, name, input, answer = input] = /^(\d+) (\S+) (.*?)(?: -> (.*))?$/.exec(row) ?? [];
      const line = (type: string, value = "") =>
        `{:type :${type}, :process ${process}, :f :${name}, :value ${value}}\n`;
      return line("invoke", input) + (answer === "?" ? line("info", input) : line("ok", answer));
    })
    .join("");
}

const sends = '0 send [[:send "k" 7]] -> [[:send "k" [0 7]]]; 0 send [[:send "k" 1]] -> [[:send "k" [1 1]]]';
const third = '0 send [[:send "k" 9]] -> [[:send "k" [2 9]]]';
const poll = (process: number, pairs: string) => `${process} poll [[:poll]] -> [[:poll {"k" [${pairs}]}]]`;

test.each<[model: string, rows: string, code: number, message: string]>([
  ["unique-ids", "0 generate nil -> 7; 1 generate nil -> ?; 2 generate nil -> 8", 0, "2 ids differ"],
  ["", "0 generate nil -> 7; 1 generate nil -> 7", 1, "by process 0 on line 2, and by process 1 on line 4"],
  ["unique-ids", "0 generate nil -> 7; 1 generate nil -> ?", 2, "fewer than two ids"],
  ["unique-ids", "0 generate nil -> 7; 1 generate nil -> nil", 2, "generate answers an id"],
  ["unique-ids", "0 write 1; 0 read nil -> 1", 2, "pass --model cas-register"],
  ["echo", '0 echo "a" -> {:type "echo_ok", :echo "a"}; 0 echo "b"', 0, "✓ valid"],
  ["", '0 echo "a" -> nil', 1, "asked to echo"],
  ["at-least-once-queue", "0 enqueue 1; 1 dequeue nil -> 1; 1 drain nil -> [1]", 0, "1 redelivered"],
  ["at-least-once-queue", "0 enqueue 1; 0 enqueue 2; 1 drain nil -> [1 1]", 1, "lost write"],
  ["at-least-once-queue", "0 enqueue 1; 0 enqueue 2; 2 drain nil -> ?; 1 drain nil -> [1]", 2, "indeterminate"],
  ["", "0 enqueue 1; 1 drain nil -> [1]", 2, "--model at-least-once-queue"],
  ["broadcast", "0 broadcast 1; 1 read nil -> []; 1 read nil -> [1]", 0, "only the last read"],
  ["broadcast", "0 broadcast 1; 0 broadcast 2; 1 final-read nil -> #{2}", 1, "process 1 still lacks the message 1"],
  ["", "0 broadcast 1; 1 read nil -> [1]", 2, "--model eventual-set"],
  ["g-set", "0 add 1; 1 final-read nil -> #{}; 2 final-read nil -> #{1}", 1, "lost write"],
  ["g-set", "0 add 1; 1 read nil -> #{1}; 0 add 2", 2, "no final read"],
  ["pn-counter", "0 add 3; 0 add -1; 1 read nil, :final? true -> 2; 2 read nil -> 3", 0, "✓ valid"],
  ["g-counter", "0 add 3; 1 add 5 -> ?; 2 read nil -> 4", 1, "reads 4"],
  ["kafka", `${sends}; 1 assign ["k"]; ${poll(1, "[0 7]")}; ${poll(1, "[1 1]")}`, 0, "2 acknowledged messages"],
  ["kafka", `${sends}; ${third}; ${poll(2, "[1 1]")}; ${poll(1, "[0 7]")}; ${poll(1, "[2 9]")}`, 1, "lost write"],
  ["log", `${sends}; ${poll(1, "[0 7] [1 1]")}; 1 assign ["k"]; ${poll(1, "[1 1]")}`, 1, "must not go back"],
  ["log", `${sends}; 1 subscribe ["k"]; ${poll(1, "[0 7] [1 1]")}; ${poll(1, "[1 1]")}`, 0, "✓ valid"],
  ["log", `${sends}; 1 assign ["k"], :seek-to-beginning? true; ${poll(1, "[1 1]")}`, 1, "lost write"],
  ["log", `0 send [[:send "k" 7] [:send "k" 1]] -> ?; ${poll(1, "[0 7]")}`, 2, "no send was acknowledged"],
  ["kafka", "0 txn [[:send 1 7] [:poll]] -> [[:send 1 [nil 7]] [:poll {1 [[0 7]]}]]", 1, "precommitted read"],
  ["", `${sends}; ${poll(1, "[0 7]")}`, 2, "--model offset-log"],
  ["monotonic", "0 add 1; 1 read nil -> 1; 2 read nil -> 0; 1 read nil -> 1", 0, "No process saw less"],
  ["monotonic", "0 inc nil -> 2; 0 read nil -> 1", 1, "the same process had seen more"],
  ["monotonic", "0 add 1; 1 read nil -> 1", 2, "no process read a key again"],
  ["", "0 txn [[:w 1 1]], :ttl 5; 1 txn [[:r 1 nil]]", 2, "--field ttl=ignored"],
  ["mutex", "0 acquire nil; 1 acquire nil", 1, "lock held twice"],
  ["lin-kv", "0 write 1; 0 read nil -> nil", 1, "stale read"],
  ["failover", "0 write 1; 0 read nil -> 1", 0, "model cas-register"],
  ["txn-list-append", "0 txn [[:append 1 1]]; 0 txn [[:r 1 nil]] -> [[:r 1 [1]]]", 0, "model list-append"],
  ["scenario-1", "0 write 1; 0 read nil -> 1", 2, "only the history of its own run"],
  ["set", '0 add 1; 0 read nil -> #{1 "x"}', 1, "value from nowhere"],
])("--model %s of Jepsen's %s gives %i", async (model, rows, code, message) => {
  const { cwd } = folderWith({ "history.edn": jepsen(rows) });
  const result = await perform(["check", "history.edn", ...(model === "" ? [] : ["--model", model])], cwd);
  expect([result.code, unwrapped(result.out) + result.err]).toEqual([code, expect.stringContaining(message)]);
});

test("the name of a workload judges its stored run by the workload's own checker", async () => {
  const { cwd } = folderWith({});
  const args = "run --on simulation --workload unique-ids --time-limit 1s --rate 50 --nemesis none --seed 1";
  expect((await perform(args.split(" "), cwd)).err).not.toContain("error");
  const { out } = await perform(["check", "results/latest", "--model", "unique-ids", "--json"], cwd);
  expect(unwrapped(out)).toContain("ids were handed out");
});
