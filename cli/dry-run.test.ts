// docker/compose/init.docker.nightly.test.ts has the dry run of a compose file.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { folderWith } from "./testing/perform.js";
import "../system/extension.js";
// Some cases name a workload of this extension.
import "../extensions/transactions/extension.js";

test("a dry run lists the nodes and says why a fault is not possible, and writes nothing", async () => {
  const { cwd, minos } = folderWith({});
  expect(documentOf(await minos("run", "--dry-run", "--on", "simulation", "--nodes", "1", "--json"))).toMatchObject({
    nodes: ["n1"],
    faults: { kill: null, partition: "a single node has no links; they need two nodes or more" },
  });
  expect(readdirSync(cwd)).toEqual([]);
});

test("a dry run lists the nodes of each tier", async () => {
  const example = pathToFileURL(join(import.meta.dirname, "../examples/primary-backup.mjs"));
  const { minos } = folderWith({
    "tiers.mjs": `
      import system from "${example.href}";
      export default { ...system, services: { n1: "storage", n2: "gateway", n3: "storage" } };`,
  });

  const { out, err } = await minos("run", "--dry-run", "--system", "./tiers.mjs", "--nodes", "3");

  expect(out, err).toMatch(/^tier storage +n1, n3\ntier gateway +n2$/m);
});

/** The options for a client that answers `describe` with these functions. */
const clientWith = (...functions: readonly string[]): readonly string[] => {
  const answer = JSON.stringify({ id: 1, ok: { functions } });
  return ["--client", `read request; echo '${answer}'`, "--nemesis", "none"];
};

test.each<[claim: string, options: readonly string[], code: number]>([
  ["refuses an unknown fault", ["--nemesis", "kil"], 254],
  ["refuses an unknown workload", ["--workload", "registr"], 254],
  ["refuses a fault that the cluster cannot do", "--nemesis partition --nodes 1 --on simulation".split(" "), 254],
  ["refuses a client that does not start", ["--client", "absent", "--nemesis", "none"], 254],
  ["refuses a client that no workload fits", clientWith("pay", "statement"), 254],
  ["refuses a workload that the client lacks", [...clientWith("get", "put"), "--workload", "list-append"], 254],
  ["accepts a level that fits the client", [...clientWith("transaction"), "--consistency", "serializable"], 0],
])("a dry run %s, as a run does", async (_, options, code) => {
  const ended = await folderWith({}).minos("run", "--dry-run", ...options);
  expect(ended.code, ended.err).toBe(code);
});

test.each([
  ["on real nodes lists its choices", "--on local --nodes 3 --nemesis churn", { nodes: [3], families: ["churn"] }],
  ["in the simulation says so", "--on simulation", { simulated: true }],
])("the dry run of a hunt %s, and writes nothing", async (_, options, expected) => {
  const { cwd, minos } = folderWith({});

  const ended = await minos("hunt", "--dry-run", "--workload", "mixed", "--json", ...options.split(" "));

  expect(documentOf(ended)).toMatchObject({ workloads: ["mixed"], ...expected });
  expect(readdirSync(cwd)).toEqual([]);
});

test.each(["run", "hunt"])("%s leads a client that no workload fits to effects and rule", async (command) => {
  const { err } = await folderWith({}).minos(command, "--dry-run", ...clientWith("pay", "statement"));

  expect(err).toMatch(/no workload fits .* pay, statement[^]*workload effects[^]*workload rule/);
});

test("a message does not call the user's system by the name of its backend", async () => {
  const { out } = await folderWith({}).minos("run", "--dry-run", "--json", ...clientWith("get", "put"));

  expect(out).toContain("the system does not call the outside service");
});
