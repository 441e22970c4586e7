// Tests what the conformance suite does not cover for containers: privileges, limits, network
// isolation, name resolution and teardown. Slower tests are in cluster.docker.nightly.test.ts.
import { existsSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ClusterError, currentOwner, nodeName, partOf } from "../cluster/index.js";
import { until } from "../cluster/testing/until.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { connectEngine } from "./engine.js";
import { bootTiny, containerOf, containersOf, prepareTiny, type Booted } from "./testing/boot.js";
import { leftoversOf } from "./testing/leftovers.js";
import { describeAtNight, describeWithDocker } from "./testing/require-docker.js";
import { evaluate, dial } from "./testing/evaluate.js";
import { isNightly } from "../test/testing/cases.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");

await describeWithDocker("a Docker cluster at rest", () => {
  let booted: Booted;
  beforeAll(async () => {
    booted = await bootTiny({ count: 3, nodeLimits: { memoryMb: 300, pids: 77, cpus: 0.5 } });
  });
  afterAll(() => booted?.end());

  test("every container is labelled, limited and stripped of privileges, and every network but one is internal", async () => {
    const { runId, report } = booted;
    const containers = await containersOf(runId);
    expect([...containers.keys()].sort()).toEqual(["n1", "n2", "n3", "toxiproxy"]);
    const owner = currentOwner();
    for (const [what, { inspection }] of containers) {
      expect(inspection.Config.Labels).toMatchObject({
        "minos.run": runId,
        "minos.owner-pid": String(owner.pid),
        "minos.owner-start": owner.startTime,
        "minos.boot-id": owner.bootId,
      });
      expect(inspection.HostConfig).toMatchObject({
        CapDrop: ["ALL"],
        CapAdd: null,
        Privileged: false,
        SecurityOpt: ["no-new-privileges"],
        Init: true,
        LogConfig: { Type: "json-file", Config: { "max-size": "10m", "max-file": "2" } },
      });
      expect(inspection.Config.User).toBe("65532:65532");
      const mb = 1024 * 1024;
      const limits =
        what === "toxiproxy"
          ? { Memory: 1024 * mb, MemorySwap: 1024 * mb, PidsLimit: 512 }
          : { Memory: 300 * mb, MemorySwap: 300 * mb, PidsLimit: 77, NanoCpus: 5e8 };
      expect(inspection.HostConfig).toMatchObject(limits);
    }
    const status = await evaluate(runId, "n1", 'console.log(require("fs").readFileSync("/proc/1/status", "utf8"))');
    expect(status).toMatch(/^CapEff:\t0{16}$/m);
    expect(status).toMatch(/^NoNewPrivs:\t1$/m);
    const networks = await connectEngine().listNetworks({ filters: { label: [`minos.run=${runId}`] } });
    expect(networks).toHaveLength(4);
    expect(networks.filter(({ Internal }) => Internal)).toHaveLength(3);
    expect(report.details).toMatchObject({ node_limits: "300 MB memory, 77 processes, 0.5 cores" });
    expect(report.details["proxy"]).toMatch(/^Toxiproxy, image /);
  });

  test("a cluster without packet faults has no sidecar that could change rules", async () => {
    const dropping = partOf(booted.cluster, "packets").drop([{ from: n1, to: n2 }], 10);

    await expect(dropping).rejects.toThrow("Minos needs rules for packets here");
    await expect(containerOf(booted.runId, "packets")).rejects.toThrow();
  });

  test("only Toxiproxy publishes ports, and only on 127.0.0.1", async () => {
    const { runId, cluster } = booted;
    for (const [what, { inspection }] of await containersOf(runId)) {
      const bindings = Object.values(inspection.NetworkSettings.Ports).flatMap((bound) => bound ?? []);
      // Its API, and a client and an admin port for each of three nodes.
      expect(bindings).toHaveLength(what === "toxiproxy" ? 7 : 0);
      for (const { HostIp } of bindings) expect(HostIp).toBe("127.0.0.1");
    }
    const others = Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ internal, family }) => !internal && family === "IPv4");
    expect(others).not.toEqual([]);
    const { port } = cluster.adminAddress(n1);
    for (const { address } of others)
      await expect(fetch(`http://${address}:${port}/`, { signal: AbortSignal.timeout(1_000) })).rejects.toThrow();
  });

  test("a node can reach another node only through the link proxy", async () => {
    const { runId } = booted;
    const other = Object.values((await containerOf(runId, "n2")).inspection.NetworkSettings.Networks)[0]?.IPAddress;
    const proxy = Object.values((await containerOf(runId, "toxiproxy")).inspection.NetworkSettings.Networks);
    if (other === undefined) throw new Error("n2 has no network");
    const { peer, client, admin } = tinySystem().ports;
    const around = [
      ...[peer, client, admin].map((port) => ({ host: other, port })),
      // The host's own address in n2's network.
      { host: other.replace(/\d+$/, (last) => String(Number(last) - 2)), port: peer },
      // Toxiproxy's other sides: its API, the clients' and admins' ports, the link proxies of the
      // others.
      ...proxy.flatMap(({ IPAddress: host }) => [8474, 22_002, 23_002].map((port) => ({ host, port }))),
    ];
    const answers = await dial(runId, "n1", around);
    expect(answers).toHaveLength(around.length);
    expect(answers).not.toContain("connected");
    // Control: the link proxy accepts the connection, and Toxiproxy can reach the address.
    expect(await dial(runId, "n1", [{ host: "n2", port: 21_011 }])).toEqual(["connected"]);
    expect(await dial(runId, "toxiproxy", [{ host: other, port: peer }])).toEqual(["connected"]);
  });

  if (isNightly)
    test("a peer's name leads to Toxiproxy in the observer's own network, by the engine's name server too", async () => {
      const { runId } = booted;
      const networks = (await containerOf(runId, "toxiproxy")).inspection.NetworkSettings.Networks;
      for (const observer of ["n1", "n2", "n3"]) {
        const own = Object.entries(networks).find(([name]) => name.endsWith(`-${observer}`))?.[1].IPAddress;
        for (const peer of ["n1", "n2", "n3"].filter((name) => name !== observer)) {
          const seen = await evaluate(
            runId,
            observer,
            `const dns = require("dns"); dns.lookup("${peer}", (e, a) => dns.resolve4("${peer}", (f, b) => console.log(a, b[0])))`,
          );
          expect(seen).toBe(`${own} ${own}`);
        }
      }
    });
});

await describeAtNight("the Docker cluster", () => {
  test("Toxiproxy killed in mid-run is reported", async () => {
    const { runId, events, cluster } = await bootTiny();
    const { container } = await containerOf(runId, "toxiproxy");
    await container.kill();
    const died = await until("it is reported", () => events.find((event) => event.type === "proxy-died"));
    expect(died).toMatchObject({ detail: expect.stringContaining("Toxiproxy ended with code 137") });
    await expect(partOf(cluster, "links").cut([{ from: n1, to: n2 }], "drop")).rejects.toThrow();
  });

  test("the files that a system wants kept are in the run's directory after teardown", async () => {
    const { cluster, directory } = await bootTiny();
    const client = await tinySystem().connect(cluster.clientAddress(n1), AbortSignal.timeout(5_000));
    const hooks = { called: () => undefined, returned: () => undefined };
    const put = { function: "put", key: "k", input: "kept", timeoutMs: 30_000 };
    expect(await client.invoke(put, hooks)).toMatchObject({ outcome: "ok" });
    client.close();
    await cluster.processes.kill(n1);
    expect((await cluster.teardown()).leftBehind).toEqual([]);
    const kept = join(directory, "nodes", "n1", "data", "registers.json");
    expect(JSON.parse(readFileSync(kept, "utf8"))).toEqual({ '"k"': "kept" });
    expect(existsSync(join(directory, "nodes", "n2", "log.txt"))).toBe(true);
  });

  test("a boot that is interrupted leaves nothing", async () => {
    const { cluster, runId } = prepareTiny();
    const stop = new AbortController();
    const booting = cluster.boot(stop.signal);
    await until("something was made", async () => (await leftoversOf(runId)).length > 3);
    stop.abort();
    await expect(booting).rejects.toThrow(ClusterError);
    expect(await leftoversOf(runId)).toEqual([]);
  });
});
