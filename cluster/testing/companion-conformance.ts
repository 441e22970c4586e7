// What every real cluster promises a node with several programs, and with configuration files.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sharingSystem } from "../../test/tiny-system/sharing.js";
import { connectTo, nodeName, type System } from "../index.js";
import { BenchCluster, type CreateCluster } from "./bench-cluster.js";
import { until } from "./until.js";

/** Shows and changes two files, pings its own node, and ends once that has stored a register. */
const script = `
const { existsSync, readFileSync, writeFileSync } = require("node:fs");
const { directory, own } = JSON.parse(process.argv[1]);
process.chdir(directory);
console.log('files:', readFileSync("once", "utf8"), readFileSync("always", "utf8"));
for (const file of ["once", "always"]) writeFileSync(file, "changed");
setInterval(() => {
  if (existsSync("registers.json")) process.exit(7);
  const socket = require("node:net").connect(own).on("error", () => {});
  socket.on("data", () => socket.end(() => console.log("reached itself"))).write('{"type":"ping"}\\n');
}, 300);`;

const sharing = sharingSystem();
const system: System = {
  ...sharing,
  launch: (context) => ({
    ...sharing.launch(context),
    files: [
      { path: "once", content: "new", once: true },
      { path: "always", content: "new" },
    ],
    companions: [
      {
        program: { kind: "executable", path: process.execPath },
        args: [
          "-e",
          script,
          JSON.stringify({ directory: context.dataDirectory, own: context.addressOf(context.node) }),
        ],
      },
    ],
  }),
};

export function companionConformance(create: CreateCluster): void {
  test("a companion reaches its node, restarts with it, keeps a file of `once`, and ends the node", async ({
    onTestFinished,
  }) => {
    const bench = await BenchCluster.create(create, system, { nodes: 2, replication: 2 });
    const { cluster } = bench;
    onTestFinished(async () => {
      await cluster.teardown();
      await bench.removeDirectory();
    });
    const node = nodeName("n1");
    const log = join(bench.options.directory, "nodes", node, "log.txt");
    const untilLogged = (text: string) => until(text, async () => (await readFile(log, "utf8")).includes(text));
    await cluster.boot(AbortSignal.timeout(120_000));
    await untilLogged("files: new new");
    await untilLogged("reached itself");

    await cluster.processes.terminate(node);
    expect(await bench.untilExitEvent(node, 0)).toMatchObject({ expected: true, code: 0 });
    const since = bench.events.length;
    await cluster.processes.start(node);
    await untilLogged("files: changed new");

    await bench.untilReady();
    const client = await connectTo(cluster, system, node);
    const hooks = { called: () => undefined, returned: () => undefined };
    await client.invoke({ function: "put", key: "k", input: 1, timeoutMs: 30_000 }, hooks);
    expect(await bench.untilExitEvent(node, since)).toMatchObject({ expected: false });
    await untilLogged("companion 1 ended with code 7");
  });
}
