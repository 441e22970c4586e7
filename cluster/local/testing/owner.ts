// A process that boots a cluster of the tiny system, prints what it started in one line of JSON,
// and lives until it is killed. Arguments: run id, directory, "builtin" or "PATH", and what starts
// each server if it is not Minos.
import "../../../extensions/install.js";
import { nodeNames } from "../../index.js";
import { tinySystem } from "../../../test/tiny-system/description.js";
import { createLocalCluster } from "../index.js";
import { startedBy, type StartScript } from "./start-scripts.js";

const [runId = "", directory = "", proxy = "", script] = process.argv.slice(2);
const tiny = tinySystem();
const cluster = createLocalCluster({
  system: script === undefined ? tiny : startedBy(script as StartScript, tiny),
  nodes: nodeNames(3),
  replication: 3,
  runId,
  directory,
  toxiproxy: proxy === "builtin" ? null : proxy,
});
await cluster.boot(AbortSignal.timeout(30_000));
const observations = await Promise.all(cluster.nodes.map((node) => cluster.processes.observe(node)));
const ports = cluster.nodes.map((node) => cluster.adminAddress(node).port);
process.stdout.write(`${JSON.stringify({ pids: observations.map(({ pid }) => pid), ports })}\n`);
setInterval(() => undefined, 60_000);
