// What every description of the catalogue must do on the real system.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { systemNamed } from "../plan/index.js";
import {
  ClusterError,
  invokeClient,
  nodeName,
  partOf,
  transactionFunction,
  type Address,
  type ClientReply,
  type NodeName,
  type System,
} from "../cluster/index.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { elapse, until } from "../cluster/testing/until.js";
import { describeAtNight } from "../docker/testing/require-docker.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { agreedLeader } from "../nemesis/index.js";
import { isNightly } from "../test/testing/cases.js";
import { minos, lenientRequirements, temporaryFolder } from "../test/testing/minos.js";
import { expectValid } from "../test/testing/verdicts.js";
import { catalogue } from "./catalogue.js";
import { entry as etcd } from "./etcd/index.js";
import { faultSupportOf } from "./faults.js";
import { asRegisters } from "./testing/as-registers.js";
import { describeInstalled } from "./testing/installed.js";

const patiently = { withinMs: 120_000, everyMs: 200 };

/** A client that has had a write acknowledged, as a function that sends further writes. */
async function writerAt(system: System, address: Address) {
  const client = await system.connect(address, new AbortController().signal);
  onTestFinished(() => client.close());
  const hooks = { called: () => undefined, returned: () => undefined };
  const name = ["put", "send"].find((one) => system.functions.includes(one)) ?? "enqueue";
  const write = (input: number, timeoutMs: number): Promise<ClientReply> =>
    invokeClient(async () => client, { function: name, key: "k0", input, timeoutMs }, hooks);
  await until("a write is acknowledged", async () => (await write(1, 10_000)).outcome === "ok", patiently);
  return write;
}

/** Counts the requests that hold `marker`. From then on, it drops a caller that has sent `end`. */
async function answerLosingRelay(target: Address, marker: string, end: string) {
  const seen = { requests: 0 };
  const sockets: Socket[] = [];
  const server = createServer((caller) => {
    const node = connect(target);
    for (const socket of [caller, node]) sockets.push(socket.on("error", () => undefined));
    node.pipe(caller);
    caller.on("data", (bytes) => {
      node.write(bytes);
      if (bytes.includes(marker)) seen.requests += 1;
      if (seen.requests > 0 && bytes.includes(end)) caller.destroy();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { seen, address: { host: "127.0.0.1", port: (server.address() as AddressInfo).port } };
}

function describeCluster(system: System): void {
  const { electsLeaders = false, defaults: { nodes = 3 } = {} } = system;
  let bench: BenchCluster;
  beforeAll(async () => {
    bench = await BenchCluster.create(createLocalCluster, asRegisters(system), { nodes, replication: nodes });
    await bench.cluster.boot(new AbortController().signal).catch((error: unknown) => {
      // The log is removed with the folder, and only it says why a boot failed.
      if (error instanceof ClusterError) error.message = [error.message, ...error.logTail].join("\n");
      throw error;
    });
  });
  afterAll(async () => {
    await bench.cluster.teardown();
    await bench.removeDirectory();
  });

  /** Waits until the nodes, except one, agree on a leader among them. */
  const leaderWithout = (absent: NodeName | null): Promise<NodeName> => {
    const { cluster } = bench;
    const poll = async () => {
      const asked = cluster.nodes.filter((node) => node !== absent);
      const statuses = await Promise.all(asked.map((node) => cluster.status(node, AbortSignal.timeout(5_000))));
      const leader = agreedLeader(statuses, { group: 0, members: cluster.nodes });
      return leader !== absent && leader;
    };
    return until("the nodes agree on a leader", poll, patiently);
  };

  test("a write whose answer is lost is unknown, and the client does not send it again", async () => {
    const marker = 7_654_321_987;
    const node = electsLeaders ? await leaderWithout(null) : nodeName("n1");
    const end = system.functions.includes(transactionFunction) ? "COMMIT" : String(marker);
    const relay = await answerLosingRelay(bench.cluster.clientAddress(node), String(marker), end);
    const write = await writerAt(bench.options.system, relay.address);
    expect(await write(marker, 10_000)).toMatchObject({ outcome: "info" });
    // Libraries reconnect in the background.
    await elapse(2_000);
    expect(relay.seen.requests).toBe(1);
  });

  if (!electsLeaders) return;
  test("a leader whose links are cut is replaced, and its client does not move to another node", async () => {
    const { cluster, options } = bench;
    const old = await leaderWithout(null);
    const write = await writerAt(options.system, cluster.clientAddress(old));
    await partOf(cluster, "links").cut(
      bench.links.filter(({ from, to }) => from === old || to === old),
      "reset",
    );
    await writerAt(options.system, cluster.clientAddress(await leaderWithout(old)));
    await cluster.processes.kill(old);
    await bench.untilState(old, "exited");
    for (const value of [2, 3]) expect((await write(value, 1_000)).outcome).not.toBe("ok");
  });
}

const killOf = (target: object, at_ms = 1_000) => [{ kind: "kill", target, at_ms, for_ms: 1_000, glitch: true }];

const jump = { ...killOf({ by: "name", nodes: ["n1"] })[0], kind: "clock-jump", offset_ms: -86_400_000 };

const ownFields: Readonly<Record<string, object>> = {
  // Galera breaks the stronger levels without any fault.
  galera: { settings: "isolation=read-committed", faults: killOf({ by: "name", nodes: ["n3"] }) },
  // Requests to a dead node fail at once, and may all miss a short kill. In a pause they wait.
  postgresql: {
    time_limit_ms: "10s",
    faults: [
      { kind: "pause", target: { by: "all" }, at_ms: 1_000, for_ms: 2_000, glitch: true },
      ...killOf({ by: "all" }, 7_000),
    ],
  },
  // In Debian's NATS 2.9.10, two conditional writes can both win. So this run sends none.
  nats: { settings: "reads=leader", workload: { name: "register", options: { cas_share: 0 } } },
};

/** Kills a node, if possible a follower, and brings it back. No system may go wrong by that. */
async function runsValid(name: string, on: string, more: object = {}): Promise<void> {
  const cwd = temporaryFolder();
  const plan = {
    time_limit_ms: "8s",
    operation_timeout_ms: "5s",
    recovery_bound_ms: "2m",
    rate_per_s: 30,
    keys: 1,
    faults: killOf({ by: "follower", group: 0 }),
    // A system may take seconds for its first write, and a kill before that tests nothing.
    nemesis: { name: "kill", options: { after_first_write: true } },
    // Some followers serve no client.
    requirements: { ...lenientRequirements, operations_per_node: 0 },
    ...ownFields[name],
    ...more,
  };
  writeFileSync(join(cwd, "plan.json"), JSON.stringify(plan));
  const ran = await minos(["run", "--system", name, "--on", on, "--plan", "plan.json", "--json"], { cwd });
  expectValid(ran, plan.faults.length);
  // One of these has a single node, and the other no local read.
  expect(ran.out.includes('"differing-replicas"')).toBe(["postgresql", "rabbitmq"].includes(name));
}

// By day only etcd is installed, and it runs once.
for (const entry of isNightly ? await catalogue() : [etcd]) {
  const { name } = entry;
  await describeInstalled(entry, name, () => {
    test("`minos run` is valid when a node dies and returns", () => runsValid(name, "local"));
    if (isNightly && faultSupportOf(name)["clock-jump"]?.local === null)
      test("`minos run` is valid when a node's clock jumps", () => runsValid(name, "local", { faults: [jump] }));
    if (isNightly && name === "nats")
      test("a stream is valid when a node dies and returns", () =>
        runsValid(name, "local", { workload: { name: "log" } }));
    if (isNightly) describe("on a cluster", async () => describeCluster(await systemNamed(name)));
  });
  await describeAtNight(`${name} in containers`, () => {
    test("`minos run` is valid when a node dies and returns", () => runsValid(name, "docker"));
  });
}

if (isNightly)
  await describeInstalled(etcd, "etcd with the client etcd3", () => {
    const settings = "client=etcd3";
    test("`minos run` is valid when a node dies and returns", () => runsValid("etcd", "local", { settings }));
    describe("on a cluster", async () => describeCluster(await systemNamed("etcd", { settings })));
  });
