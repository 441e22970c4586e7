// Runs real programs on standard input and output: right ones, wrong ones, and under each fault.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { describe, expect, test } from "vitest";
import { mistaken } from "./testing/mistakes.js";
import { documentOf, minos, lenientPlan, startMinos, temporaryFolder, type Ended } from "../../test/testing/minos.js";

const withDocument = (ended: Ended) => ({
  ...ended,
  ...(documentOf(ended) as { summary: string; directory: string; figures: readonly { name: string }[] }),
});

async function maelstrom(program: string, args: string, cwd = temporaryFolder()) {
  const options = `--nodes 3 --time-limit 2 --seed 1 --json ${args}`.split(" ");
  return withDocument(await minos(["maelstrom", "--program", program, ...options], { cwd }));
}

/** For a run that must be valid, because `minos maelstrom` takes no `requirements`. */
async function lenientRun(program: string, args: string, cwd = temporaryFolder()) {
  const options = `--nodes 3 --time-limit 2s --seed 1 --json ${args}`.split(" ");
  return withDocument(await minos(["run", "--program", program, ...lenientPlan(), ...options], { cwd }));
}

// virtual/virtual.test.ts runs each mistaken node and its correct twin in virtual time.
describe("transactions on lists", () => {
  const workload = "txn-list-append";
  // The mistake shows only in one of many requests. The latency of the services makes transactions overlap on any machine.
  const load = `--workload ${workload} --rate 100 --time-limit 3s`;

  test("a node that overwrites the appends of others is found", async () => {
    const { code, summary } = await maelstrom(mistaken(workload), `${load} --latency 5`);
    expect([code, summary]).toEqual([1, expect.stringContaining("incompatible orders")]);
  });

  test("the node without that mistake is valid", async () => {
    const { code, summary } = await lenientRun(`${mistaken(workload)} fixed`, `${load} --set latency-ms=5`);
    expect(code, summary).toBe(0);
  });
});

test("the page's node loses messages in a partition, the diagram shows where, and the page's line fixes it", async () => {
  const cwd = temporaryFolder();
  const blocks = [...readFileSync("docs/maelstrom.md", "utf8").matchAll(/^```js\n([^]*?)^```$/gm)].map(
    ([, code]) => code,
  );
  expect(blocks[0]).toBe(readFileSync("examples/maelstrom/node.js", "utf8"));
  const args = "test -w broadcast --nemesis partition --recovery-bound 3";
  writeFileSync(join(cwd, "node.js"), blocks[0] ?? "");
  const { code, directory } = await maelstrom("./node.js", args, cwd);
  const trace = await minos(["trace", directory], { cwd });
  expect([code, trace.out]).toEqual([1, expect.stringContaining("[discarded by a cut]")]);
  const again = await minos(["run", "--plan", join(directory, "plan.json")], { cwd });
  expect([again.code, again.err]).toEqual([254, expect.stringContaining("--allow-code")]);
  writeFileSync(join(cwd, "node.js"), blocks.join(""));
  const fixed = await lenientRun("./node.js", "--workload broadcast --nemesis partition --recovery-bound 3s", cwd);
  expect([fixed.code, fixed.figures[0]?.name]).toEqual([0, "median stable latency"]);
});

test.each([
  ['console.log("ready");', "not JSON: ready"],
  ['throw new Error("no config");', "Its log says: Error: no config"],
  ['process.stdout.write("a".repeat(34e6));', "32 MiB without a line break"],
])("a node that begins with %s is a violation with a report", async (first, message) => {
  const cwd = temporaryFolder();
  writeFileSync(
    join(cwd, "node.js"),
    `${first}\n${first.includes("repeat") ? "process.stdin.resume();" : readFileSync("examples/maelstrom/node.js", "utf8")}`,
  );
  const { code, summary, directory } = await maelstrom("./node.js", "-w echo --nodes 1", cwd);
  expect([code, summary]).toEqual([1, expect.stringContaining(message)]);
  expect(readFileSync(join(directory, "report.html"), "utf8")).toContain("</html>");
  expect((await minos(["check", directory], { cwd })).code).toBe(1);
});

test("each fault is confirmed although the nodes never talk, and a kill makes them repeat ids", async () => {
  const faults =
    "--workload unique-ids --time-limit 6s --nemesis partition,latency,packet-loss,pause --set availability=1";
  const { code, summary } = await lenientRun(`${mistaken("unique-ids")} fixed`, faults);
  expect([code, summary]).toEqual([0, expect.stringMatching(/under [4-9] faults/)]);
  const killed = await maelstrom(mistaken("unique-ids"), "unique-ids --time-limit 3 --nemesis kill fixed");
  expect(killed.summary).toContain("A node must never repeat an id");
});

test("the end of a pause is confirmed although the node has nothing to do", async () => {
  const { directory } = await maelstrom(mistaken("echo"), "-w echo --nodes 1 --rate 0 --nemesis pause fixed");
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
  const { summary } = await maelstrom("./node.js", "-w broadcast --nodes 2 --recovery-bound 1", cwd);
  expect(summary).not.toContain("exited");
});

test("an interrupted run says so first", async () => {
  const args = ["broadcast", "--program", mistaken("broadcast"), "--nodes", "1", "--time-limit", "60"];
  const started = startMinos(["maelstrom", ...args], { cwd: temporaryFolder() });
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
  const network = "--set latency-ms=10,latency-dist=uniform,loss=0.02,fault-interval-ms=2000 --nemesis partition";
  const { code, summary } = await lenientRun(outfile, `--workload lin-kv --time-limit 8s --rate 30 ${network}`, cwd);
  expect([code, summary]).toEqual([0, expect.stringContaining("faults are consistent")]);
});
