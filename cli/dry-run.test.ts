// docker/compose/init.docker.nightly.test.ts has the dry run of a compose file.
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { clientWith } from "./testing/client.js";
import { folderWith } from "./testing/perform.js";
import "../system/extension.js";
// Some cases name a workload of this extension.
import "../extensions/transactions/extension.js";

test("a dry run lists the nodes and says why a fault is not possible, and writes nothing", async () => {
  const { cwd, minos } = folderWith({});
  expect(documentOf(await minos("run", "--dry-run", "--on", "local", "--nodes", "1", "--json"))).toMatchObject({
    nodes: ["n1"],
    faults: { kill: null, partition: "a single node has no links; they need two nodes or more" },
  });
  expect(readdirSync(cwd)).toEqual([]);
});

test("a dry run begins with its result, fits 80 columns, and ends with the command that makes the run", async () => {
  const { out } = await folderWith({}).minos("run", "--dry-run", "--on", "local", "--nodes", "1");

  const lines = out.trimEnd().split("\n");
  expect(lines[0]).toMatch(/^✓ accepted +A run would have 1 node/);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines.at(-1)).toMatch(/^next +minos run (?=.*--on local)(?=.*--nodes 1)(?!.*--dry-run)/);
});

test.each<[claim: string, options: readonly string[], code: number]>([
  ["refuses an unknown fault", ["--nemesis", "kil"], 254],
  ["refuses an unknown workload", ["--workload", "registr"], 254],
  ["refuses a fault that the cluster cannot do", "--nemesis partition --nodes 1 --on local".split(" "), 254],
  ["refuses a client that does not start", ["--client", "absent", "--nemesis", "none"], 254],
  ["refuses a client that no workload fits", clientWith("pay", "statement"), 254],
  ["refuses a workload that the client lacks", [...clientWith("get", "put"), "--workload", "list-append"], 254],
  ["accepts a level that fits the client", [...clientWith("transaction"), "--consistency", "serializable"], 0],
])("a dry run %s, as a run does", async (_, options, code) => {
  const ended = await folderWith({}).minos("run", "--dry-run", ...options);
  expect(ended.code, ended.err).toBe(code);
});

test("the dry run of a hunt on real nodes lists its choices, and writes nothing", async () => {
  const { cwd, minos } = folderWith({});

  const ended = await minos(
    ..."hunt --dry-run --workload mixed --json --on local --nodes 3 --nemesis churn".split(" "),
  );

  expect(documentOf(ended)).toMatchObject({ workloads: ["mixed"], nodes: [3], families: ["churn"] });
  expect(readdirSync(cwd)).toEqual([]);
});

test("the dry run of a hunt begins with its result, and ends with the command that starts the hunt", async () => {
  const { out } = await folderWith({}).minos(..."hunt --on local --dry-run --nodes 3 -w set".split(" "));

  expect(out).toMatch(/^result +The hunt can start on real nodes/);
  expect(out).toMatch(/\nnext +minos hunt --on local --nodes 3 -w set\n$/);
});

test.each(["run", "hunt"])("%s leads a client that no workload fits to effects and rule", async (command) => {
  const { err } = await folderWith({}).minos(command, "--dry-run", ...clientWith("pay", "statement"));

  expect(err).toMatch(/no workload fits .* pay, statement[^]*workload effects[^]*workload rule/);
});
