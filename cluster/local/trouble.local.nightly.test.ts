// Tests the local cluster with a killed owner, a second cluster, a dead proxy and programs that
// cannot run. Also checks that other machines cannot reach it.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  operatingSystem,
  privateFolder,
  ClusterError,
  partOf,
  type System,
  allTcpSockets,
  readProcess,
  socketInodes,
} from "../index.js";
import { BenchCluster } from "../testing/bench-cluster.js";
import { until } from "../testing/until.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { cleanLocal, createLocalCluster } from "./index.js";
import { leftoversOf, livingOf } from "./testing/leftovers.js";
import { hasToxiproxyServer } from "./testing/toxiproxy-server.js";
import { useOwnRegistry } from "./testing/own-registry.js";

const three = { nodes: 3, replication: 3 };
const loopbackHex = "0100007F";

let temporary = "";
const benches: BenchCluster[] = [];
const owners: ChildProcess[] = [];

beforeEach(() => {
  temporary = useOwnRegistry();
});

afterEach(async () => {
  for (const owner of owners.splice(0)) owner.kill("SIGKILL");
  for (const bench of benches.splice(0)) await bench.cluster.teardown();
});

async function makeBench(system: System = tinySystem()): Promise<BenchCluster> {
  const bench = await BenchCluster.create(createLocalCluster, system, three);
  benches.push(bench);
  return bench;
}

async function bootBench(): Promise<BenchCluster> {
  const bench = await makeBench();
  await bench.cluster.boot(AbortSignal.timeout(30_000));
  return bench;
}

const tcpSockets = (pid: number) => {
  const inodes = socketInodes(pid);
  return allTcpSockets().filter(({ inode }) => inodes.has(inode));
};
const listeningOf = (runId: string) => livingOf(runId).flatMap((pid) => tcpSockets(pid).filter(isListening));
const isListening = ({ state }: { readonly state: string }) => state === "listening";

/** Boots a cluster in a process that the registry sees as another Minos. */
async function startOwner(runId: string, proxy: string): Promise<{ owner: ChildProcess; nodePids: readonly number[] }> {
  const script = fileURLToPath(new URL("testing/owner.ts", import.meta.url));
  const owner = spawn(process.execPath, ["--import", "tsx", script, runId, join(temporary, runId), proxy], {
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, TMPDIR: temporary },
  });
  owners.push(owner);
  const ended = once(owner, "exit").then(() => Promise.reject(new Error("the owner ended before its cluster was up")));
  const [line] = (await Promise.race([once(createInterface({ input: owner.stdout }), "line"), ended])) as [string];
  ended.catch(() => undefined);
  return { owner, nodePids: (JSON.parse(line) as { pids: number[] }).pids };
}

/** Without dead port claims, which other tests may have left. */
const runsIn = (removed: readonly string[]) => removed.filter((line) => line.startsWith("run "));

for (const proxy of ["builtin", "PATH"]) {
  test.skipIf(proxy === "PATH" && !hasToxiproxyServer())(
    `after kill -9 of an owner its processes are found and removed, and no other run's (proxy: ${proxy})`,
    async () => {
      const living = await bootBench();
      const { owner, nodePids } = await startOwner("killed-run", proxy);
      const [proxyPid] = livingOf("killed-run").filter((pid) => !nodePids.includes(pid));
      expect(nodePids).toHaveLength(3);
      expect(proxyPid).toBeDefined();

      const early = await cleanLocal();
      expect([runsIn(early.removed), early.failed]).toEqual([[], []]);
      expect(early.kept).toHaveLength(2);

      owner.kill("SIGKILL");
      await once(owner, "exit");
      for (const pid of nodePids) expect(readProcess(pid)?.state).toBe("running");

      const report = await cleanLocal();
      expect(report.failed).toEqual([]);
      expect(report.removed.filter((line) => /^run killed-run: n[123], process \d+$/.test(line))).toHaveLength(3);
      expect(report.kept).toEqual([expect.stringContaining(living.options.runId)]);
      await until("the killed run is gone", () => leftoversOf("killed-run").length === 0);
      expect(await readdir(join(temporary, "killed-run"))).toEqual(["nodes"]);
      await living.untilReady();
      await living.untilFlowing();

      const again = await cleanLocal();
      expect([runsIn(again.removed), again.failed]).toEqual([[], []]);
    },
  );
}

test("two concurrent clusters are isolated", async () => {
  const [one, other] = await Promise.all([bootBench(), bootBench()]);
  await one.operateUntilOk(one.cluster.nodes[0] ?? expect.fail(), "put", "whose", "one's");
  const [first] = other.cluster.nodes;
  if (first === undefined) throw new Error("no node");
  expect(await other.operateUntilOk(first, "get", "whose", null)).toMatchObject({ output: null });
  const ports = (bench: BenchCluster) => listeningOf(bench.options.runId).map(({ localPort }) => localPort);
  const ofOne = ports(one);
  const ofOther = ports(other);
  // Three ports of each node, six link proxies, the proxy server's own.
  expect([ofOne.length, ofOther.length]).toEqual([16, 16]);
  expect(ofOne.filter((port) => ofOther.includes(port))).toEqual([]);
  await one.cluster.teardown();
  await other.untilReady();
  await other.untilFlowing();
});

test("every port of a cluster is bound to loopback only", async () => {
  const bench = await bootBench();
  const sockets = listeningOf(bench.options.runId);
  expect(sockets).toHaveLength(16);
  expect(sockets.filter(({ localHex }) => localHex !== loopbackHex)).toEqual([]);
});

test("nodes connect to each other only through the proxy server", async () => {
  const bench = await bootBench();
  await bench.untilFlowing();
  const nodes = await Promise.all(bench.cluster.nodes.map((node) => bench.cluster.processes.observe(node)));
  const established = () =>
    nodes.flatMap(({ node, pid }) =>
      tcpSockets(pid ?? expect.fail("no pid"))
        .filter(({ state }) => state === "established")
        .map((socket) => ({ node, ...socket })),
    );
  // Bytes flow both ways as soon as one of two nodes has dialled the other.
  const sockets = await until("each node has dialled two peers and been dialled by two", () => {
    const all = established();
    return all.length >= 12 && all;
  });
  const direct = sockets.filter((one) =>
    sockets.some((other) => other.localPort === one.remotePort && other.remotePort === one.localPort),
  );
  expect(direct).toEqual([]);
});

test("the death of the proxy server is reported, and the cluster can still be torn down", async () => {
  const bench = await bootBench();
  const table = await operatingSystem.processes();
  const isOwnProxy = (pid: number) => table.factsOf(pid)?.parent === process.pid && /proxy/.test(table.commandOf(pid));
  const proxyPid = [...table.pids()].find(isOwnProxy);
  if (proxyPid === undefined) throw new Error("no proxy server");
  process.kill(proxyPid, "SIGKILL");
  await until("the death is reported", () => bench.events.some((event) => event.type === "proxy-died"));
  const [from, to] = bench.cluster.nodes;
  if (from === undefined || to === undefined) throw new Error("no nodes");
  await expect(partOf(bench.cluster, "links").cut([{ from, to }], "drop")).rejects.toThrow();
  await expect(bench.cluster.healEverything()).rejects.toThrow();
  expect((await bench.cluster.teardown()).leftBehind).toEqual([]);
  expect(leftoversOf(bench.options.runId)).toEqual([]);
});

test("a boot that is interrupted says so and leaves nothing", async () => {
  const bench = await makeBench();
  const interrupt = new AbortController();
  bench.cluster.onEvent((event) => event.type === "started" && interrupt.abort());
  await expect(bench.cluster.boot(interrupt.signal)).rejects.toThrow("the boot was interrupted");
  expect(leftoversOf(bench.options.runId)).toEqual([]);
});

test("a node that never becomes ready fails the boot, with its log's tail", async () => {
  const tiny = tinySystem();
  const system: System = {
    ...tiny,
    status: async (...asked) => ({ ...(await tiny.status(...asked)), ready: false }),
  };
  const bench = await makeBench(system);
  const error: unknown = await bench.cluster.boot(AbortSignal.timeout(30_000)).catch((reason: unknown) => reason);
  if (!(error instanceof ClusterError)) throw new Error(`no ClusterError but ${String(error)}`);
  expect(error.message).toMatch(/^n\d was not ready within 10 s: status\(\) returned `ready: false` \(\d+ times\)/);
  expect(error.logTail.join("\n")).toContain("serves");
  expect(leftoversOf(bench.options.runId)).toEqual([]);
});

test("an image is refused, a program that is not there is named, and a run id that could be a path is refused", async () => {
  const tiny = tinySystem();
  const withProgram = (program: ReturnType<System["launch"]>["program"]): System => ({
    ...tiny,
    launch: (context) => ({ ...tiny.launch(context), program }),
  });
  const signal = AbortSignal.timeout(30_000);
  const image = await makeBench(withProgram({ kind: "image", reference: "etcd:3", command: [] }));
  await expect(image.cluster.boot(signal)).rejects.toThrow(/container image, which the local cluster cannot run/);
  const missing = await makeBench(withProgram({ kind: "executable", path: "/nowhere/at-all" }));
  await expect(missing.cluster.boot(signal)).rejects.toThrow(/\/nowhere\/at-all could not be started/);
  const strange = createLocalCluster({ ...missing.options, runId: "../x" });
  await expect(strange.boot(signal)).rejects.toThrow(/invalid run id/);
  expect(await readdir(join(privateFolder(), "runs"))).toEqual([]);
});

test("a program of the host runs in place of an image", async () => {
  const tiny = tinySystem();
  const system: System = {
    ...tiny,
    launch: (context) => {
      const launch = tiny.launch(context);
      if (launch.program.kind !== "node") throw new Error("the tiny system runs on Node.js");
      const { directory, entry } = launch.program;
      return {
        ...launch,
        program: {
          kind: "image",
          reference: "tiny:1",
          command: [],
          otherwise: { kind: "executable", path: process.execPath },
        },
        args: [join(directory, entry), ...launch.args],
      };
    },
  };
  const bench = await makeBench(system);
  await bench.cluster.boot(AbortSignal.timeout(30_000));
  await bench.untilFlowing();
});

test("a wiped node starts on an empty disk, and only a stopped node can be wiped", async () => {
  const bench = await bootBench();
  const [first] = bench.cluster.nodes;
  if (first === undefined) throw new Error("no node");
  await bench.operateUntilOk(first, "put", "k", 1);
  await expect(partOf(bench.cluster, "disks").wipe(first)).rejects.toThrow(/must be stopped/);
  await bench.cluster.processes.kill(first);
  await bench.untilState(first, "exited");
  await partOf(bench.cluster, "disks").wipe(first);
  await bench.cluster.processes.start(first);
  await bench.untilReady();
  expect(await bench.operateUntilOk(first, "get", "k", null)).toMatchObject({ output: null });
});

test("a node that has ended is observed with its signal, even before Node.js has reaped it", async () => {
  const { processes, nodes } = (await bootBench()).cluster;
  const [node = expect.fail("no node")] = nodes;
  const pid = (await processes.observe(node)).pid ?? expect.fail("no process");
  process.kill(pid, "SIGKILL");
  // This loop keeps the event loop from running, so the process stays a zombie.
  for (const giveUpMs = performance.now() + 30_000; readProcess(pid)?.state !== "exited";)
    expect(performance.now()).toBeLessThan(giveUpMs);
  expect(await processes.observe(node)).toMatchObject({ state: "exited", exitSignal: "SIGKILL" });
});
