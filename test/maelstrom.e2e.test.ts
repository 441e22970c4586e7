// Runs real programs on standard input and output: right ones, wrong ones, and under each fault.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { build } from "esbuild";
import { describe, expect, test } from "vitest";
import {
  documentOf,
  isolateCleaning,
  minos,
  processesWith,
  startMinos,
  temporaryFolder,
  unstarvedRun,
} from "./testing/minos.js";

const mistaken = (workload: string): string => resolve(`examples/maelstrom/mistakes/${workload}.mjs`);
const short = "--node-count 3 --time-limit 2 --seed 1 --json";

async function maelstrom(program: string, words: string, cwd = temporaryFolder()) {
  const ended = await unstarvedRun(["maelstrom", "--program", program, ...`${short} ${words}`.split(" ")], { cwd });
  return { ...ended, ...(documentOf(ended) as { summary: string; directory: string; cost: object }) };
}

/** Some mistakes show only in one of many requests, and a busy machine needs time to make those. */
const many = " --rate 100 --time-limit 5";
/** The latency of the services makes transactions overlap on any machine. */
const contended = `${many} --latency 5`;

describe.each([
  ["echo", "", "the text of an earlier request"],
  ["unique-ids", "", "Ids must differ between nodes"],
  // With an en dash, as in the commands of public solutions.
  ["broadcast", " –-nemesis partition", "What a fault drops must be sent again"],
  ["g-set", "", "never replace it"],
  ["g-counter", "", "the counts are not merged"],
  ["pn-counter", "", "forgets subtractions"],
  ["kafka", contended, "Two messages have one offset"],
  ["lin-kv", many, /stale read.*a node answers from its own copy/],
  // Timing decides which anomaly comes first, but all have one cause.
  ["txn-list-append", contended, "does not exclude the others between its read and its write"],
  ["txn-rw-register", contended, "does not exclude the others between its"],
])("%s", (workload, options, words) => {
  test("the verdict names the node's mistake", async () => {
    const { code, summary } = await maelstrom(mistaken(workload), `-w ${workload} --recovery-time 3${options}`);
    expect([code, summary]).toEqual([1, expect.stringMatching(words)]);
  });

  test("the node without it is valid", async () => {
    const { code, summary } = await maelstrom(mistaken(workload), `${workload} --recovery-time 3${options} fixed`);
    expect([code, summary]).toEqual([0, expect.stringMatching(/^Valid/)]);
  });
});

test("the page's node loses messages in a partition, the diagram shows where, and the page's line fixes it", async () => {
  const cwd = temporaryFolder();
  const blocks = [...readFileSync("docs/maelstrom.md", "utf8").matchAll(/^```js\n([^]*?)^```$/gm)].map(
    ([, code]) => code,
  );
  expect(blocks[0]).toBe(readFileSync("examples/maelstrom/node.js", "utf8"));
  const words = "test -w broadcast --nemesis partition --recovery-time 3";
  writeFileSync(join(cwd, "node.js"), blocks[0] ?? "");
  const { code, directory } = await maelstrom("./node.js", words, cwd);
  const trace = await minos(["trace", directory], { cwd });
  expect([code, trace.out]).toEqual([1, expect.stringContaining("[discarded by a cut]")]);
  const again = await minos(["run", "--plan", join(directory, "plan.json")], { cwd });
  expect([again.code, again.err]).toEqual([254, expect.stringContaining("--allow-code")]);
  writeFileSync(join(cwd, "node.js"), blocks.join(""));
  expect(await maelstrom("./node.js", words, cwd)).toMatchObject({ code: 0, cost: { stable_latency_ms: {} } });
});

test.each([
  ['console.log("ready");', "not JSON: ready"],
  ['throw new Error("no config");', "Its log says: Error: no config"],
  ['process.stdout.write("a".repeat(34e6));', "32 MiB without a line break"],
])("a node that begins with %s is a violation with a report", async (first, words) => {
  const cwd = temporaryFolder();
  writeFileSync(
    join(cwd, "node.js"),
    `${first}\n${first.includes("repeat") ? "process.stdin.resume();" : readFileSync("examples/maelstrom/node.js", "utf8")}`,
  );
  const { code, summary, directory } = await maelstrom("./node.js", "-w echo --node-count 1", cwd);
  expect([code, summary]).toEqual([1, expect.stringContaining(words)]);
  expect(readFileSync(join(directory, "report.html"), "utf8")).toContain("</html>");
  expect((await minos(["check", directory], { cwd })).code).toBe(1);
});

test("each fault is confirmed although the nodes never talk, and a kill makes them repeat ids", async () => {
  const faults =
    "-w unique-ids --time-limit 6 --nemesis partition,latency,packet-loss,pause --availability total fixed";
  const { code, summary } = await maelstrom(mistaken("unique-ids"), faults);
  expect([code, summary]).toEqual([0, expect.stringMatching(/under [4-9] faults/)]);
  const killed = await maelstrom(mistaken("unique-ids"), "-w unique-ids --time-limit 3 --nemesis kill fixed");
  expect(killed.summary).toContain("A node must never repeat an id");
});

test("the end of a pause is confirmed although the node has nothing to do", async () => {
  const { directory } = await maelstrom(mistaken("echo"), "-w echo --node-count 1 --rate 0 --nemesis pause fixed");
  expect(readFileSync(join(directory, "history.jsonl"), "utf8")).toContain('"stage":"confirmed-off"');
});

test("no node gets its neighbours while another one still starts", async () => {
  const cwd = temporaryFolder();
  const eager = readFileSync("examples/maelstrom/node.js", "utf8")
    .replace("let neighbours = [];", "let neighbours;")
    .replace("body.topology[self];", '$& send(neighbours[0], { type: "gossip", messages: [] });')
    .replace("body.messages.forEach(learn)", "neighbours.length && $&");
  const late = "if (/n1.data$/.test(process.cwd())) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);";
  writeFileSync(join(cwd, "node.js"), `${late}\n${eager}`);
  const { summary } = await maelstrom("./node.js", "-w broadcast --node-count 2 --recovery-time 1", cwd);
  expect(summary).not.toContain("exited");
});

test("an interrupted run says so first", async () => {
  const words = ["broadcast", "--program", mistaken("broadcast"), "--node-count", "1", "--time-limit", "60"];
  const started = startMinos(["maelstrom", ...words], { cwd: temporaryFolder() });
  await started.errMatches(/of 60 s/);
  started.child.kill("SIGINT");
  expect(await started.ended).toMatchObject({ code: 2, out: expect.stringMatching(/why +the run was cut short/) });
});

test("the logs of all nodes come on one clock", async () => {
  const cwd = temporaryFolder();
  const logging = readFileSync("examples/maelstrom/node.js", "utf8").replace(
    "  const reply",
    '  console.error("got", body.type);\n$&',
  );
  writeFileSync(join(cwd, "node.js"), logging);
  await minos("run --program ./node.js --workload echo --nodes 2 --time-limit 1s".split(" "), { cwd });
  const { out } = await minos(["logs"], { cwd });
  expect(out).toMatch(/n0 +got init[^]*n1 +got echo/);
});

test("the included store stays linearizable on a slow, lossy network with partitions", async () => {
  const cwd = temporaryFolder();
  const outfile = join(cwd, "store.cjs");
  await build({ entryPoints: ["test/store-node/main.ts"], bundle: true, platform: "node", outfile, logLevel: "error" });
  const network = "--latency 10 --latency-dist uniform --loss 0.02 --nemesis partition --nemesis-interval 2";
  const { code, summary } = await maelstrom(outfile, `-w lin-kv --time-limit 8 --rate 30 ${network}`, cwd);
  expect([code, summary]).toEqual([0, expect.stringContaining("faults are consistent")]);
});

test("minos clean ends the programs of a killed run", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  const program = join(cwd, "stubborn.js");
  writeFileSync(program, `setInterval(() => 0, 1000);\n${readFileSync("examples/maelstrom/node.js", "utf8")}`);
  const started = startMinos(["maelstrom", "broadcast", "--program", "stubborn.js", "--node-count", "2"], { cwd });
  await started.errMatches(/nodes up/);
  started.child.kill("SIGKILL");
  await started.ended;
  await minos(["clean"], { cwd });
  expect(processesWith(program)).toEqual([]);
});
