// Tests that faults reach every process of a node and are confirmed on each, even if the server has
// detached. No process is left behind, even if the runner is killed.
import { allTcpSockets, listPids, readProcess, socketInodes } from "../index.js";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, test } from "vitest";
import type { NodeName } from "../index.js";
import { BenchCluster } from "../testing/bench-cluster.js";
import { until } from "../testing/until.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { cleanLocal, createLocalCluster } from "./index.js";
import { startedBy, startScripts, type StartScript } from "./testing/start-scripts.js";
import { useOwnRegistry } from "./testing/own-registry.js";

let temporary = "";
beforeEach(() => {
  temporary = useOwnRegistry();
});

/** The process that listens there, found without the code under test. */
function serverAt(port: number): number {
  const inode = allTcpSockets().find((socket) => socket.state === "listening" && socket.localPort === port)?.inode;
  const pid = listPids().find((one) => inode !== undefined && socketInodes(one).has(inode));
  if (pid === undefined) throw new Error(`no process listens at ${port}`);
  return pid;
}

/** An exited process may stay listed until its new parent reaps it. */
const lives = (pid: number): boolean => (readProcess(pid)?.state ?? "exited") !== "exited";

const scripts = Object.keys(startScripts) as readonly StartScript[];

test.each(scripts)("a node behind %s is paused, killed, restarted and terminated as a whole", async (script) => {
  const bench = await BenchCluster.create(createLocalCluster, startedBy(script, tinySystem()), {
    nodes: 2,
    replication: 2,
  });
  const { cluster, events } = bench;
  try {
    await cluster.boot(AbortSignal.timeout(30_000));
    const [node] = cluster.nodes as [NodeName];
    const { port } = cluster.adminAddress(node);
    await bench.operateUntilOk(node, "put", "k", 1);

    await cluster.processes.pause(node);
    expect((await cluster.processes.observe(node)).state).toBe("paused");
    expect(readProcess(serverAt(port))?.state).toBe("paused");
    await cluster.processes.resume(node);
    expect(await bench.operateUntilOk(node, "get", "k", null)).toMatchObject({ output: 1 });

    const server = serverAt(port);
    for (const [end, signal] of [
      ["kill", "SIGKILL"],
      ["terminate", null],
    ] as const) {
      const since = events.length;
      await cluster.processes[end](node);
      await bench.untilState(node, "exited");
      expect(() => serverAt(port)).toThrow("no process listens");
      expect(await bench.untilExitEvent(node, since)).toMatchObject({ expected: true, ...(signal && { signal }) });
      await cluster.processes.start(node);
      await bench.untilReady();
      expect(await bench.operateUntilOk(node, "get", "k", null)).toMatchObject({ output: 1 });
    }
    expect(lives(server)).toBe(false);
    expect(events.filter((event) => event.type === "exited" && !event.expected)).toEqual([]);
    const last = serverAt(port);
    expect((await cluster.teardown()).leftBehind).toEqual([]);
    expect(lives(last)).toBe(false);
  } finally {
    await cluster.teardown();
    await bench.removeDirectory();
  }
});

test("fully detached servers are found and removed after their runner is killed", async () => {
  const script: StartScript =
    "a script that leaves it in the background, in a session of its own and with an empty environment";
  const owner = spawn(
    process.execPath,
    [
      "--import",
      "tsx",
      fileURLToPath(new URL("testing/owner.ts", import.meta.url)),
      "run",
      temporary,
      "builtin",
      script,
    ],
    { stdio: ["ignore", "pipe", "inherit"], env: { ...process.env, TMPDIR: temporary } },
  );
  const [line] = (await once(createInterface({ input: owner.stdout }), "line")) as [string];
  const { ports } = JSON.parse(line) as { readonly ports: readonly number[] };
  const servers = ports.map(serverAt);
  owner.kill("SIGKILL");
  await once(owner, "exit");
  expect(servers.map(lives)).toEqual([true, true, true]);
  expect((await cleanLocal()).failed).toEqual([]);
  await until("all are gone", () => !servers.some(lives));
});
