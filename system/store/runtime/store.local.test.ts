// Tests the store alone, as real processes on loopback without proxies: what clients see, what
// survives kill -9 and restarts, and that a wiped disk is refused permanently.
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { isNightly } from "../../../test/testing/cases.js";

import {
  invokeClient,
  type Client,
  type ClientReply,
  type ClientRequest,
  type NodeName,
} from "../../../cluster/index.js";
import { DirectCluster } from "../../../bench/direct-cluster.js";
import { eventually } from "../../../bench/eventually.js";
import { shippedBuild, storeSystem } from "../index.js";

const clusters: DirectCluster[] = [];
afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.teardown();
});

async function create(count: number): Promise<DirectCluster> {
  const cluster = await DirectCluster.create(await storeSystem(await shippedBuild()), count, 3);
  clusters.push(cluster);
  return cluster;
}

async function boot(count: number): Promise<DirectCluster> {
  const cluster = await create(count);
  await cluster.boot();
  return cluster;
}

const get = (key: number): ClientRequest => ({ function: "get", key, input: null });
const put = (key: number, input: string | number): ClientRequest => ({ function: "put", key, input });
const cas = (key: number, expected: string | number, replacement: string | number): ClientRequest => ({
  function: "cas",
  key,
  input: { expected, new: replacement },
});

async function invoke(client: Client, request: ClientRequest): Promise<ClientReply> {
  const stamps = { called: () => undefined, returned: () => undefined };
  return invokeClient(async () => client, { ...request, timeoutMs: 30_000 }, stamps);
}

async function output(client: Client, request: ClientRequest): Promise<unknown> {
  const reply = await invoke(client, request);
  expect(reply, JSON.stringify(request)).toMatchObject({ outcome: "ok" });
  return reply.output;
}

async function clientOf(cluster: DirectCluster, node: NodeName): Promise<Client> {
  return cluster.system.connect(cluster.address(node), new AbortController().signal);
}

const first = (cluster: DirectCluster): NodeName => nodeAt(cluster, 0);

function nodeAt(cluster: DirectCluster, index: number): NodeName {
  const node = cluster.nodes[index];
  if (node === undefined) throw new Error(`there is no node ${index}`);
  return node;
}

async function leaderOf(cluster: DirectCluster, node: NodeName): Promise<NodeName> {
  return eventually("there is a leader", async () => {
    const status = await cluster.status(node).catch(() => null);
    return status?.groups[0]?.leader ?? null;
  });
}

if (isNightly)
  describe("three nodes", () => {
    it("give each client what the others wrote, through any node", async () => {
      const cluster = await boot(3);
      const clients = await Promise.all(cluster.nodes.map((node) => clientOf(cluster, node)));
      for (const [index, client] of clients.entries()) {
        expect(await output(client, get(index))).toBeNull();
        expect(await output(client, put(index, `v${index}`))).toEqual({ previous: null });
      }
      for (const client of clients) {
        for (let key = 0; key < 3; key++) expect(await output(client, get(key))).toBe(`v${key}`);
        expect(await output(client, cas(0, "v0", "v0"))).toEqual({ status: "ok", observed: "v0" });
        expect(await output(client, cas(1, "other", "x"))).toEqual({ status: "mismatch", observed: "v1" });
        expect(await output(client, cas(99, "a", "b"))).toMatchObject({ status: "not-found" });
      }
      for (const client of clients) client.close();
    });

    it("keep every answered write through kill -9 of each node in turn, leaders included, and agree on one log", async () => {
      const cluster = await boot(3);
      const written = new Map<number, string>();
      let key = 0;
      for (const victim of cluster.nodes) {
        const survivor = nodeAt(cluster, (cluster.nodes.indexOf(victim) + 1) % 3);
        const client = await clientOf(cluster, survivor);
        for (let count = 0; count < 20; count++) {
          if (count === 10) {
            const ended = await cluster.end(victim, "SIGKILL");
            expect(ended.signal).toBe("SIGKILL");
          }
          key++;
          await output(client, put(key, `v${key}`));
          written.set(key, `v${key}`);
        }
        client.close();
        cluster.start(victim);
        await cluster.ready(victim);
      }
      for (const node of cluster.nodes) {
        const client = await clientOf(cluster, node);
        for (const [key, value] of written) expect(await output(client, get(key))).toBe(value);
        client.close();
      }
      await expectAgreement(cluster);
    });

    it("keep every answered write when all are killed at once and started again", async () => {
      const cluster = await boot(3);
      const client = await clientOf(cluster, first(cluster));
      for (let key = 0; key < 50; key++) await output(client, put(key, `v${key}`));
      client.close();
      await Promise.all(cluster.nodes.map((node) => cluster.end(node, "SIGKILL")));
      await cluster.boot();
      const status = await cluster.status(first(cluster));
      expect(status.incarnation).toBe(2);
      const again = await clientOf(cluster, nodeAt(cluster, 2));
      for (let key = 0; key < 50; key++) expect(await output(again, get(key))).toBe(`v${key}`);
      again.close();
    });

    it("keep an operation open over the death of the leader that has it, and apply it once", async () => {
      const cluster = await boot(3);
      const leader = await leaderOf(cluster, first(cluster));
      const other = nodeAt(cluster, (cluster.nodes.indexOf(leader) + 1) % 3);
      const client = await clientOf(cluster, other);
      await output(client, put(1, "before"));
      const open = invoke(client, cas(1, "before", "after"));
      await cluster.end(leader, "SIGKILL");
      const reply = await open;
      expect(reply).toMatchObject({ outcome: "ok", output: { status: "ok", observed: "before" } });
      expect(await output(client, get(1))).toBe("after");
      client.close();
    });

    it("stop cleanly on SIGTERM", async () => {
      const cluster = await boot(3);
      for (const node of cluster.nodes) {
        expect(await cluster.end(node, "SIGTERM")).toEqual({ code: 0, signal: null });
        expect(cluster.output(node)).toContain('"event":"stopping"');
        expect(cluster.output(node)).not.toMatch(/^FATAL /m);
      }
    });

    it("serve status, metrics and decisions, and nothing else, on the admin port", async () => {
      const cluster = await boot(3);
      const client = await clientOf(cluster, first(cluster));
      for (let key = 0; key < 5; key++) await output(client, put(key, "v"));
      client.close();
      const leader = await leaderOf(cluster, first(cluster));
      const metrics = await cluster.metrics(leader);
      expect(metrics.get("minos_store_is_leader")).toBe(1);
      expect(metrics.get("minos_store_log_fdatasyncs_total")).toBeGreaterThan(0);
      expect(metrics.get("minos_store_decided_index")).toBeGreaterThanOrEqual(6);
      const decisions = await cluster.system.decisions?.(cluster.admin(leader), 0, 0, AbortSignal.timeout(30_000));
      expect(decisions?.length).toBeGreaterThanOrEqual(6);
      expect(decisions?.[0]).toEqual({
        group: 0,
        index: 1,
        hash: expect.stringMatching(/^[0-9a-f]{16}$/),
        command: null,
      });
      const { host, port } = cluster.admin(leader);
      expect((await fetch(`http://${host}:${port}/`)).status).toBe(404);
      expect((await fetch(`http://${host}:${port}/status`, { method: "POST" })).status).toBe(405);
      expect((await fetch(`http://${host}:${port}/decisions?from=-1`)).status).toBe(400);
    });
  });

if (isNightly)
  it("lists, removes and adds members, and a client with an old table goes on", async () => {
    const cluster = await boot(3);
    const client = await clientOf(cluster, first(cluster));
    const operator = await clientOf(cluster, first(cluster));
    await output(client, put(1, "v"));
    const ask = (name: string, input: number) => invoke(operator, { function: name, key: null, input });
    expect(await ask("members", 0)).toMatchObject({ output: { epoch: 0, members: [1, 2, 3] } });
    expect(await ask("member-remove", 1)).toMatchObject({ output: { epoch: 1, members: [2, 3] } });
    expect(await output(client, get(1))).toBe("v");
    expect(await ask("member-add", 1)).toMatchObject({ output: { epoch: 2, members: [1, 2, 3] } });
    expect(await ask("member-add", 9)).toMatchObject({ outcome: "fail", error: "refused: wrong-group" });
    operator.close();
    client.close();
  });

describe("a node", () => {
  it("whose disk was wiped takes no part until it is added as a new member", async () => {
    const cluster = await boot(3);
    const client = await clientOf(cluster, first(cluster));
    await output(client, put(1, "v"));
    const wiped = nodeAt(cluster, 2);
    await cluster.end(wiped, "SIGKILL");
    fs.rmSync(cluster.data(wiped), { recursive: true });
    cluster.start(wiped);
    const statusOf = () => cluster.status(wiped).catch(() => null);
    await expect.poll(statusOf).toMatchObject({ ready: false, groups: [], extra: { expelled: true } });
    expect(await output(client, get(1))).toBe("v");
    const add = { function: "member-add", key: null, input: 3, timeoutMs: 20_000 };
    expect(await output(client, add)).toEqual({ epoch: 1, members: [1, 2, 3] });
    await expect.poll(statusOf).toMatchObject({ ready: true, groups: [{ epoch: 1 }], extra: { keys: 1 } });
    client.close();
  });

  it("started on another cluster's or another node's directory says so and ends with code 1", async () => {
    const cluster = await create(3);
    const one = nodeAt(cluster, 0);
    const two = nodeAt(cluster, 1);
    cluster.start(one);
    await eventually("the node listens", async () => (cluster.output(one).includes("listening") ? true : null));
    await cluster.end(one, "SIGKILL");
    fs.renameSync(cluster.data(one), cluster.data(two));
    cluster.start(two);
    expect(await cluster.ended(two)).toEqual({ code: 1, signal: null });
    expect(cluster.output(two)).toMatch(/^FATAL .*it belongs to node "n1", not "n2"/m);
  });

  it("that finds its log damaged before a whole batch ends with a clear error", async () => {
    const cluster = await boot(3);
    const client = await clientOf(cluster, first(cluster));
    for (let key = 0; key < 20; key++) await output(client, put(key, "v"));
    client.close();
    const node = nodeAt(cluster, 1);
    await cluster.end(node, "SIGKILL");
    const path = join(cluster.data(node), "wal", "00000001.wal");
    const bytes = fs.readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(60) ^ 1, 60);
    fs.writeFileSync(path, bytes);
    cluster.start(node);
    expect(await cluster.ended(node)).toEqual({ code: 1, signal: null });
    expect(cluster.output(node)).toMatch(/^FATAL .*the write-ahead log is corrupt: batch 1 in segment 1/m);
  });

  it("that loses its log but not its node.json does not start as if it were new", async () => {
    const cluster = await boot(3);
    const node = nodeAt(cluster, 1);
    await cluster.end(node, "SIGKILL");
    fs.rmSync(join(cluster.data(node), "wal"), { recursive: true });
    cluster.start(node);
    expect(await cluster.ended(node)).toEqual({ code: 1, signal: null });
    expect(cluster.output(node)).toMatch(/^FATAL .*the write-ahead log is gone/m);
  });
});

describe("a data directory", () => {
  /** Starts the first node, and returns the line that says how its start ended. */
  function startFirst(cluster: DirectCluster): Promise<string> {
    const node = first(cluster);
    const before = cluster.output(node).length;
    cluster.start(node);
    const end = /^(FATAL |.*"listening").*\n/m;
    return eventually("the start ends", async () => end.exec(cluster.output(node).slice(before))?.[0] ?? null);
  }

  it("stays locked while its owner runs or is paused, but not in a copy or after kill -9", async () => {
    const owner = await create(3);
    const rival = await create(3);
    const copy = await create(3);
    const node = first(owner);
    const { pid } = JSON.parse(await startFirst(owner)) as { readonly pid: number };
    // The rival has other ports, and another path to the same directory.
    fs.symlinkSync(owner.data(node), rival.data(node));
    for (const signal of ["SIGCONT", "SIGSTOP"]) {
      process.kill(pid, signal);
      expect(await startFirst(rival)).toMatch(/^FATAL .*another process uses/);
      expect(await rival.ended(node)).toEqual({ code: 1, signal: null });
    }
    fs.cpSync(owner.data(node), copy.data(node), { recursive: true });
    expect(await startFirst(copy)).toContain('"listening"');
    await owner.end(node, "SIGKILL");
    expect(await startFirst(rival)).toContain('"listening"');
    expect(rival.output(node)).toContain('"incarnation":2');
  });

  it("is not written if a port is taken", async () => {
    const cluster = await create(3);
    const node = first(cluster);
    const taken = net.createServer().listen(cluster.admin(node));
    onTestFinished(() => void taken.close());
    await once(taken, "listening");
    expect(await startFirst(cluster)).toContain("EADDRINUSE");
    expect(fs.readdirSync(cluster.data(node))).toEqual([]);
  });
});

if (isNightly)
  describe("six nodes", () => {
    it("serve two groups through any node", async () => {
      const cluster = await create(6);
      await cluster.boot();
      const clients = await Promise.all(cluster.nodes.map((node) => clientOf(cluster, node)));
      for (let key = 0; key < 24; key++) {
        const writer = clients[key % 6];
        const reader = clients[(key + 3) % 6];
        if (writer === undefined || reader === undefined) throw new Error("there are six clients");
        await output(writer, put(key, key + 10));
        expect(await output(reader, get(key))).toBe(key + 10);
      }
      for (const client of clients) client.close();
      await expectAgreement(cluster);
    });
  });

/** Replicas with the same decided index have equal logs. */
async function expectAgreement(cluster: DirectCluster): Promise<void> {
  await eventually("the members of each group have decided equally much", async () => {
    const groups = new Map<number, Map<number, string>>();
    for (const node of cluster.nodes) {
      const { group, decidedIndex, logHash } = (await cluster.status(node)).groups[0] ?? {};
      if (group === undefined || decidedIndex === undefined || logHash === undefined) return null;
      const hashes = groups.get(group) ?? new Map<number, string>();
      const known = hashes.get(decidedIndex);
      if (known !== undefined) expect(logHash).toBe(known);
      hashes.set(decidedIndex, logHash);
      groups.set(group, hashes);
    }
    return [...groups.values()].every((hashes) => hashes.size === 1) ? true : null;
  });
}
