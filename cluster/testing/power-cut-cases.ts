// What every cluster that can cut the power must do.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { namesIn, partOf, readText, type System } from "../index.js";
import { BenchCluster, type CreateCluster } from "./bench-cluster.js";
import { until } from "./until.js";

/** The files behind this machine's loop devices whose paths contain the text. */
export const loopFiles = (text: string): readonly string[] =>
  namesIn("/sys/block")
    .map((name) => readText(`/sys/block/${name}/loop/backing_file`) ?? "")
    .filter((path) => path.includes(text));

/** `tiny`: the tiny system, whose first node holds all data. */
export async function showPowerCuts(create: CreateCluster, tiny: System): Promise<void> {
  const system: System = {
    ...tiny,
    filesToCollect: ["registers.json", "once.conf"],
    launch: (context) => ({
      ...tiny.launch(context),
      environment: { TINY_SYNC: "yes" },
      files: [{ path: "once.conf", content: "once", once: true }],
    }),
  };
  const bench = await BenchCluster.create(
    (options) => create({ ...options, directory: join(options.directory, options.runId), prepare: ["power-cut"] }),
    system,
    { nodes: 2, replication: 2 },
  );
  const { cluster, options } = bench;
  const [n1 = expect.fail("no node"), n2 = expect.fail("no node")] = cluster.nodes;
  onTestFinished(() => cluster.teardown().then(() => bench.removeDirectory()));
  const cut = async (node = n1, how = {}) =>
    (await partOf(cluster, "power").cut(node, { hangMs: 0, flush: false, ...how })).marker;
  const put = (value: number) => bench.operateUntilOk(n1, "put", "k", value);
  const startAndGet = async () => {
    await cluster.processes.start(n1);
    return (await bench.operateUntilOk(n1, "get", "k", null)).output;
  };
  await cluster.boot(new AbortController().signal);
  expect(loopFiles(options.runId)).toHaveLength(2);

  await put(1);
  expect(await Promise.all([cut(), cut(n2)])).toEqual(["lost", "lost"]);
  expect(await startAndGet(), "a synced write stays").toBe(1);

  // A node that waits for a hanging disk cannot even die.
  const hung = cut(n1, { hangMs: 500 });
  let acknowledged = 1;
  while ((await bench.operate(n1, "put", "k", acknowledged + 1)).outcome === "ok") acknowledged += 1;
  expect(await hung).toBe("lost");
  expect(await startAndGet()).toBeGreaterThanOrEqual(acknowledged);

  // Two faults may overlap, so that one starts the node while the other cuts its power. No process may meet a disk that is being cut.
  const stateOfNode = async () => (await cluster.processes.observe(n1)).state;
  await cut();
  await Promise.all([cluster.processes.start(n1), cut()]);
  expect(await stateOfNode(), "a cut ends the process of a start that was under way").toBe("exited");

  await startAndGet();
  await Promise.all([cut(n1, { hangMs: 200 }), cluster.processes.start(n1)]);
  expect(await stateOfNode(), "a start waits for a cut that is under way").toBe("running");

  await Promise.all([cut(n1, { hangMs: 200 }), cluster.healEverything()]);
  expect(await stateOfNode(), "the healing waits for a cut that is under way").toBe("running");

  await put(0);
  expect(await cut(n1, { flush: true })).toBe("kept");
  await partOf(cluster, "disks").wipe(n1);
  expect(await startAndGet(), "a wipe works").toBeNull();

  await cut();
  const started = cluster.processes.start(n1);
  await expect(partOf(cluster, "disks").wipe(n1), "a wipe spares a node that is starting").rejects.toThrow(
    "must be stopped",
  );
  await started;

  await put(77);
  await cut();

  expect((await cluster.teardown()).leftBehind).toEqual([]);
  const folder = join(options.directory, options.runId, "nodes");
  for (const node of cluster.nodes) expect(readFileSync(join(folder, node, "data/once.conf"), "utf8")).toBe("once");
  expect(readFileSync(join(folder, "n1/data/registers.json"), "utf8")).toContain("77");
  expect(readdirSync(join(folder, n1))).not.toContain("disk");
  expect(
    bench.events.filter((event) => event.type === "error" || (event.type === "exited" && !event.expected)),
  ).toEqual([]);
  await until("the loop devices are free", () => loopFiles(options.runId).length === 0);
}
