// Tests `minos check`: format detection, folders, malformed files, budgets and exit codes.
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { tickAtEachClockRead } from "../test/testing/clock.js";
import { folderWith } from "./testing/perform.js";
import { unwrapped } from "../test/testing/unwrapped.js";
// Some cases name a model or a workload of this extension.
import "../extensions/objects/extension.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";
// Some cases rest on the consistency models that this extension judges.
import "../extensions/weaker-models/extension.js";

const header =
  '{"type":"header","format":"minos-history","version":1,"model":"cas-register","initial":null,"keyed":true,' +
  '"clock":{"unit":"ns","origin":"run-start"},"plan":"p","run":"r","build":null,"concurrency":2,"startedAt":"now"}\n';
const event = (type: string, time: number, name: string, rest: string): string =>
  `{"type":"${type}","time":${time},"process":0,${type === "invoke" ? '"thread":0,"node":null,' : ""}"function":"${name}","key":"x",${rest}}\n`;
const written = event("invoke", 1, "put", '"input":7') + event("ok", 2, "put", '"output":null');
const jsonl = (read: number): string =>
  header + written + event("invoke", 3, "get", '"input":null') + event("ok", 4, "get", `"output":${read}`);
const edn = (read: number): string =>
  `{:type :invoke, :process 0, :f :write, :value 7}\n{:type :ok, :process 0, :f :write, :value 7}\n` +
  `{:type :invoke, :process 1, :f :read, :value nil}\n{:type :ok, :process 1, :f :read, :value ${read}}\n`;
const log = (read: number): string =>
  [`0\t:invoke\t:write\t7`, `0\t:ok\t:write\t7`, `1\t:invoke\t:read\tnil`, `1\t:ok\t:read\t${read}`]
    .map((line) => `INFO  jepsen.util - ${line}\n`)
    .join("");
const kv = (read: string): string =>
  `{:process 0, :type :invoke, :f :append, :key "k", :value "a"}\n{:process 0, :type :ok, :f :append, :key "k", :value "a"}\n` +
  `{:process 1, :type :invoke, :f :get, :key "k", :value nil}\n{:process 1, :type :ok, :f :get, :key "k", :value "${read}"}\n`;

interface Result {
  readonly file: string;
  readonly error: string | null;
  readonly valid?: boolean | "unknown";
}

test("a folder's packed history is found, and the options that a refusal names settle it", async () => {
  const text = edn(8).replaceAll(":read", ":fetch").replace(":value 8", ":value nil, :data 7");
  const { minos } = folderWith({ "run/history.edn.gz": gzipSync(text) });
  const args = ["check", "run", "--function", "fetch=read"];
  expect(await minos(...args)).toMatchObject({
    code: 2,
    err: expect.stringContaining("--field data=value") as string,
  });
  expect(await minos(...args, "--field", "data=value")).toMatchObject({ code: 0 });
  expect(await minos(...args, "--field", "data=stuff")).toMatchObject({ code: 254 });
});

test("what is not proved to be linearizable is never called plainly valid", async () => {
  const line = (type: string, process: number, rest: string) => `{:type :${type}, :process ${process}, :f :${rest}}\n`;
  const adds = line("invoke", 0, "add, :value 2") + line("invoke", 1, "add, :value 5");
  const { minos } = folderWith({ "odd.edn": adds + line("invoke", 2, "read") + line("ok", 2, "read, :value 3") });
  const { out } = await minos("check", "odd.edn", "--model", "counter", "--configurations", "1", "--explain");
  expect(out).toContain("✓ valid by a weaker check");
  expect(out).toContain("the object: valid by a weaker check");
  const open = Array.from({ length: 40 }, (_, at) => line("invoke", at + 3, `add, :value ${2 * at + 2}`)).join("");
  const slow = folderWith({ "odd.edn": open + line("invoke", 2, "read") + line("ok", 2, "read, :value 801") });
  const { code } = await slow.minos("check", "odd.edn", "--model", "counter", "--checker-time", "100ms");
  expect(code).not.toBe(0);
});

test("one command detects and judges files of every format", async () => {
  const { minos } = folderWith({
    "ours.jsonl": jsonl(7),
    "bad.jsonl": jsonl(8),
    "jepsen.edn": edn(7),
    "jepsen-bad.edn": edn(8),
    "etcd.log": log(7),
    "etcd-bad.log": log(8),
    "strings.txt": kv("a"),
    "strings-bad.txt": kv("b"),
  });
  const ended = await minos("check", ".", "--json");
  const results = documentOf(ended)["results"] as readonly Result[];
  expect(results.map(({ file, valid }) => [file, valid])).toEqual([
    ["bad.jsonl", false],
    ["etcd-bad.log", false],
    ["etcd.log", true],
    ["jepsen-bad.edn", false],
    ["jepsen.edn", true],
    ["ours.jsonl", true],
    ["strings-bad.txt", false],
    ["strings.txt", true],
  ]);
  expect(ended.code).toBe(1);
});

test("a folder means each run below it once, and a run means its own history", async () => {
  const { cwd, minos } = folderWith({
    "results/one/history.jsonl": jsonl(7),
    "results/one/history.edn": edn(8),
    "results/one/nodes/n1/node.log": "not a history",
    "results/two/history.edn": edn(7),
    "empty/notes.md": "nothing here",
  });
  symlinkSync("one", join(cwd, "results/latest"));
  const ended = await minos("check", "results", "--json");
  const results = documentOf(ended)["results"] as readonly Result[];
  expect(results.map(({ file, valid }) => [file, valid])).toEqual([
    ["results/latest/history.jsonl", true],
    ["results/two/history.edn", true],
  ]);
  expect(ended.code).toBe(0);
  expect(await minos("check", "empty")).toMatchObject({
    code: 254,
    err: expect.stringContaining("empty holds no history") as string,
  });
});

const broken: readonly (readonly [name: string, content: string | Uint8Array, message: string])[] = [
  ["line.jsonl", jsonl(7).replace('"time":3', '"time":x'), "line 4, column 25: expected JSON: a value must come here"],
  [
    "field.jsonl",
    jsonl(7).replace('"process":0', '"process":"a"'),
    'line 2, column 37: an event of type "invoke" needs an integer as "process"',
  ],
  ["open.edn", edn(7).replace(":value 7}\n", ":value 7\n"), 'line 1, column 1: "{" is never closed'],
  [
    "type.edn",
    edn(7).replace(":ok", ":yes"),
    "line 2, column 8: :type must be one of :invoke, :ok, :fail, :info, found :yes",
  ],
  [
    "bytes.edn",
    Buffer.from(edn(7).replace(":value 7", ":value \u00ff"), "latin1"),
    "line 1, column 47: expected UTF-8, found byte 0xff",
  ],
  [
    "name.log",
    log(7).replace(":write\t7\n", ":wrote\t7\n"),
    "line 2, column 1: event 1: process 0 called wrote (event 0) and returns from put",
  ],
  ["prose.txt", "Once upon a time\n", "line 1, column 1: expected a history: the JSON Lines of Minos, Jepsen's maps"],
  ["nothing.txt", "", "line 1, column 1: expected a history"],
];

test("a broken file is unknown, with the place and what was expected, whatever its format", async () => {
  const { minos } = folderWith(Object.fromEntries(broken.map(([name, content]) => [name, content])));
  const ended = await minos("check", ...broken.map(([name]) => name));
  for (const [name, , message] of broken) expect(ended.err).toContain(`${name}: ${message}`);
  expect(ended).toMatchObject({ code: 2, out: "" });
});

test.each([
  '{"process":0,"function":"put","input":7,"callNs":0,"returnNs":10}',
  '[{"process":0,"function":"put","input":7,"callNs":0,"returnNs":10}]',
  '[{"process":0,"steps":[["append","y",1]]}]',
  "process,op,key,value",
])("a guessed format leads to the page that shows a right one: %s", async (mine) => {
  const { code, err } = await folderWith({ mine }).minos("check", "mine");
  expect([code, err]).toEqual([2, expect.stringContaining("docs/checker.md#write-a-history")]);
});

test("the history of that page is a stale read, which the answer tells once and offers to draw", async () => {
  const text = readFileSync("examples/histories/stale-read.jsonl", "utf8");
  expect(readFileSync("docs/checker.md", "utf8")).toContain(text);
  const { minos } = folderWith({ "bad.jsonl": text, "good.jsonl": text.replace('null, "time": 4', '1, "time": 4') });

  const bad = await minos("check", "bad.jsonl", "--model", "register");
  const good = await minos("check", "good.jsonl");

  expect(unwrapped(bad.out)).toMatch(
    /^✗ VIOLATION {2}\[linearizable\] stale read \(key "x"\) get by process 1 returned null .*\nnote +Weaker models .*\nassumed .*\nnext +minos report bad.jsonl --model register\n$/,
  );
  expect(bad.out).not.toMatch(/^.{81}/m);
  expect(good.out).toMatch(/^✓ valid +\[linearizable\] 2 operations on 1 key are consistent.\nassumed /);
});

test("a history that no model fits is unknown, and the answer names the command that judges it", async () => {
  const { minos } = folderWith({
    "shape.jsonl": jsonl(7).replace('"get"', '"pop"').replace('"get"', '"pop"'),
    "model.jsonl": jsonl(7).replace('"cas-register"', '"cas-regster"'),
    "my queue.edn":
      "{:type :invoke :process 0 :f :enqueue :value 1}\n{:type :ok :process 0 :f :enqueue :value 1}\n" +
      "{:type :invoke :process 0 :f :dequeue}\n{:type :ok :process 0 :f :dequeue :value 1}\n",
  });
  const shape = await minos("check", "shape.jsonl");
  expect([shape.code, unwrapped(shape.out)]).toEqual([
    2,
    expect.stringContaining("line 4, column 1: model cas-register: operation 1"),
  ]);
  const model = await minos("check", "model.jsonl");
  expect([model.code, unwrapped(model.out)]).toEqual([
    2,
    expect.stringContaining(`the file's model "cas-regster" is none of register,`),
  ]);
  const queue = await minos("check", "my queue.edn");
  const command = "minos check 'my queue.edn' --model unordered-queue";
  expect([queue.code, queue.out]).toEqual([2, expect.stringContaining(`\n             ${command}\n`)]);
  expect(documentOf(await minos("check", "my queue.edn", "--json"))["results"]).toMatchObject([
    {
      valid: "unknown",
      assumed: { format: "edn", model: null, keys: null, operations: { judged: 0, not_judged: 2 }, left_out: [] },
      advice: [
        { command },
        { command: "minos check 'my queue.edn' --model queue" },
        { command: "minos check 'my queue.edn' --model at-least-once-queue" },
        { command: "minos check 'my queue.edn' --model total-queue" },
      ],
    },
  ]);
  const judged = await minos("check", "my queue.edn", "--model", "queue");
  expect(judged.code).toBe(0);
  expect(unwrapped(judged.out)).toMatch(
    /^✓ valid.*\nassumed +format edn, model queue, initial value null, one object, 2 operations judged, nothing left out\n$/,
  );
});

test("minos report shows any history that check reads, judged with the same options", async () => {
  const { cwd, minos } = folderWith({
    "etcd-bad.log": log(8),
    "queue.edn": edn(7).replaceAll(":write", ":enqueue").replaceAll(":read", ":dequeue"),
    "broken.edn": "{:type",
  });
  const report = async (...args: readonly string[]) => await minos("report", ...args);
  expect(await report("etcd-bad.log", "--svg", "picture.svg")).toMatchObject({
    code: 0,
    out: `${join(cwd, "etcd-bad.log.html")}\n${join(cwd, "picture.svg")}\n`,
  });
  expect(readFileSync(join(cwd, "picture.svg"), "utf8")).toContain("rerun:");
  vi.stubEnv("MINOS_COMMAND", "my-minos");
  onTestFinished(() => void vi.unstubAllEnvs());
  const args = ["queue.edn", "--model", "queue", "--html", "q.html", "--json"] as const;
  expect(documentOf(await report(...args))).toMatchObject({ valid: true, report: join(cwd, "q.html") });
  expect(readFileSync(join(cwd, "q.html"), "utf8")).toContain("my-minos check queue.edn --model queue");
  expect(await report("broken.edn")).toMatchObject({ code: 2, err: expect.stringContaining("line 1") as string });
  expect(await report("missing.edn")).toMatchObject({ code: 254 });
});

test("a violation is never hidden by a file that is broken, missing or unknown", async () => {
  const { minos } = folderWith({ "good.edn": edn(7), "bad.edn": edn(8), "broken.edn": "{:type" });
  expect((await minos("check", "broken.edn", "missing.edn", "bad.edn", "good.edn")).code).toBe(1);
  expect((await minos("check", "broken.edn", "good.edn")).code).toBe(2);
  const missing = await minos("check", "broken.edn", "missing.edn", "good.edn");
  expect(missing.code).toBe(254);
  expect(missing.err).toMatch(/missing\.edn: cannot be read: \S*missing\.edn does not exist/);
});

test("the command line overrides a file's model and initial value", async () => {
  const readAnd = (write: string): string =>
    `{:type :invoke :process 0 :f :read}\n{:type :ok :process 0 :f :read :value 5}\n{:type :invoke :process 0 :f :${write} :value 1}\n{:type :ok :process 0 :f :${write} :value 1}\n`;
  const { minos } = folderWith({ "read.edn": readAnd("write"), "add.edn": readAnd("add") });
  const assumed = await minos("check", "read.edn");
  expect([assumed.code, assumed.out]).toEqual([2, expect.stringContaining("    minos check read.edn --initial 5\n")]);
  expect((await minos("check", "read.edn", "--initial", "5")).code).toBe(0);
  expect((await minos("check", "add.edn", "--initial", "5", "--model", "counter")).code).toBe(0);
  const jepsenSet =
    "{:type :invoke :process 0 :f :add :value 1}\n{:type :ok :process 0 :f :add :value 1}\n{:type :invoke :process 0 :f :read}\n{:type :ok :process 0 :f :read :value #{}}\n";
  const lost = folderWith({ "set.edn": jepsenSet });
  const ended = await lost.minos("check", "set.edn", "--model", "set");
  expect([ended.code, unwrapped(ended.out)]).toEqual([
    1,
    expect.stringContaining("which lacks 1, but add 1 by process 0 was answered on line 2"),
  ]);
});

test("options set what a failed cas means and whether values are keyed", async () => {
  const failedCas =
    "{:type :invoke :process 0 :f :cas :value [nil 1]}\n{:type :fail :process 0 :f :cas :value [nil 1]}\n{:type :invoke :process 0 :f :write :value 2}\n{:type :ok :process 0 :f :write :value 2}\n{:type :invoke :process 0 :f :read :value nil}\n{:type :ok :process 0 :f :read :value 2}\n";
  const { minos } = folderWith({
    "cas.edn": failedCas,
    "keyed.edn": edn(8).replaceAll(/:value (\S+)}/g, ":value [1 $1]}"),
  });
  expect((await minos("check", "cas.edn")).code).toBe(0);
  expect((await minos("check", "cas.edn", "--failed-cas", "mismatch")).code).toBe(1);
  const keyed = await minos("check", "keyed.edn", "--keyed", "--json");
  expect([keyed.code, documentOf(keyed)["results"]]).toMatchObject([1, [{ violations: [{ key: 1 }] }]]);
});

test("--explain shows the operations, engines and test strength", async () => {
  const { minos } = folderWith({ "bad.edn": edn(8), "good.edn": edn(7) });
  const bad = await minos("check", "bad.edn", "--explain");
  expect(bad.out).toContain("These contradict each other; without any one of them the rest is consistent:");
  expect(bad.out).toMatch(/\[1\] get by process 1 returned 8, /);
  expect(bad.out).toContain("strongest weaker model known to hold");
  const good = await minos("check", "good.edn", "--explain");
  expect(good.out).toMatch(/the object: valid, 2 operations, no-search, [\d.]+ ms/);
  expect(good.out).toMatch(/share of corruptions caught: 1 \(the history is altered in one place and checked again/);
});

test("a budget that runs out is unknown and says which", async () => {
  // Thirty concurrent appends of only two strings, and a read that no order explains.
  const calls = Array.from(
    { length: 30 },
    (_, at) => `{:process ${at}, :type :invoke, :f :append, :key "k", :value "${at % 2},"}\n`,
  );
  const sixteenOfOne = "0,".repeat(16) + "1,".repeat(14);
  const returns = calls.map((line) => line.replace(":invoke", ":ok"));
  const read = `{:process 99, :type :invoke, :f :get, :key "k", :value nil}\n{:process 99, :type :ok, :f :get, :key "k", :value "${sixteenOfOne}"}\n`;
  const { minos } = folderWith({ "hard.txt": [...calls, ...returns, read].join("") });
  const counted = await minos("check", "hard.txt", "--configurations", "5000");
  expect([counted.code, unwrapped(counted.out)]).toEqual([
    2,
    expect.stringMatching(/the configurations budget ran out/),
  ]);
  tickAtEachClockRead(100);
  const timed = await minos("check", "hard.txt", "--checker-time", "3s");
  expect([timed.code, unwrapped(timed.out)]).toEqual([2, expect.stringMatching(/the time budget ran out/)]);
  expect(timed.err).toMatch(/^judging hard\.txt: 31 operations, \d+ configurations visited$/m);
});

test.each([
  [["--model", "cas"], "'cas' is invalid. Allowed choices are register, cas-register"],
  [["--initial", "x"], "--initial: x is not JSON"],
  [["--checker-memory", "0"], '--checker-memory: "0" is not a whole number of at least 1'],
  [["--configurations", "many"], '--configurations: "many" is not a whole number'],
  [["--failed-cas", "maybe"], "'maybe' is invalid. Allowed choices are mismatch, unknown-reason"],
  [["--checker-time", "10"], "--checker-time"],
])("%j is bad usage", async (args, message) => {
  const { minos } = folderWith({ "good.edn": edn(7) });
  expect(await minos("check", "good.edn", ...args)).toMatchObject({
    code: 254,
    err: expect.stringContaining(message) as string,
  });
});

test("--initial null means null, so a first read of nil is valid", async () => {
  const read = (type: string): string => `{:type :${type}, :process 2, :f :read, :value nil}\n`;
  const { minos } = folderWith({ "h.edn": read("invoke") + read("ok") + edn(7) });
  expect(await minos("check", "h.edn", "--initial", "null")).toMatchObject({ code: 0 });
  expect(await minos("check", "h.edn", "--initial", '""')).toMatchObject({ code: 1 });
});
