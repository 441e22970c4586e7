// What every description of the catalogue must do on the real system. Each system has a file that calls
// `describeConformance`. A boot costs more than anything else here, so each cluster serves several claims.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { systemNamed } from "../../plan/index.js";
import {
  invokeClient,
  nodeName,
  partOf,
  transactionFunction,
  type Address,
  type ClientReply,
  type NodeName,
  type System,
} from "../../cluster/index.js";
import type { BenchCluster } from "../../cluster/testing/bench-cluster.js";
import { elapse, until } from "../../cluster/testing/until.js";
import { describeAtNight } from "../../docker/testing/require-docker.js";
import { agreedLeader } from "../../nemesis/index.js";
import {
  documentOf,
  lenientPlan,
  lenientRequirements,
  minos,
  startMinos,
  temporaryFolder,
} from "../../test/testing/minos.js";
import { expectValid } from "../../test/testing/verdicts.js";
import { allWorkloads } from "../../workloads/index.js";
import type { CatalogueEntry } from "../common/entry.js";
import { bootBench, removeBench } from "./booted.js";
import { describeInstalled } from "./installed.js";
import { expectSafeRun } from "./safety.js";
import { bank } from "../../extensions/objects/workloads/native/bank.js";
import { lifecycle } from "../../extensions/objects/workloads/lifecycle/workload.js";
import { queue } from "../../extensions/objects/workloads/queue.js";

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

/** Tests that the system's client is honest about lost answers, and stays with its node. */
export function describeCluster(system: System): void {
  const { electsLeaders = false } = system;
  let bench: BenchCluster;
  beforeAll(async () => {
    bench = await bootBench(system);
    return () => removeBench(bench);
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

const briefly = { at_ms: 1_000, for_ms: 1_000, glitch: true };

export const killOf = (target: object) => ({ ...briefly, kind: "kill", target });

export const clockJumpOf = (target: object) => ({ ...briefly, kind: "clock-jump", target, offset_ms: -86_400_000 });

/** Expects a short run to be valid. Unless `fields` of its plan say otherwise, a follower dies and returns. */
export async function expectValidRun(name: string, on: string, fields: object = {}): Promise<void> {
  const plan = {
    time_limit_ms: "8s",
    operation_timeout_ms: "5s",
    recovery_bound_ms: "2m",
    rate_per_s: 30,
    keys: 1,
    faults: [killOf({ by: "follower", group: 0 })],
    // A system may take seconds for its first write, and a kill before that tests nothing.
    nemesis: { name: "kill", options: { after_first_write: true } },
    // Some followers serve no client.
    requirements: { ...lenientRequirements, operations_per_node: 0 },
    ...fields,
  };

  const ran = await minos(["run", "--system", name, "--on", on, ...lenientPlan(plan), "--json"], {
    cwd: temporaryFolder(),
  });

  expectValid(ran, plan.faults.length);
  // One of these has a single node, and the other no local read.
  expect(ran.out.includes('"differing-replicas"'), ran.out).toBe(["postgresql", "rabbitmq"].includes(name));
}

/** The fields of a plan that uses all native objects of the system at once. Without any, its default workload runs. */
function nativeLoadOf({ functions }: System): object {
  const natives = [bank, lifecycle, queue, ...[...allWorkloads().values()].flatMap(({ native }) => native ?? [])];
  const names = natives
    .filter((native) => native.functions.some((name) => functions.includes(name)))
    .map(({ name }) => name);
  if (names.length === 0) return {};

  return {
    workload: names.join(","),
    rate_per_s: 40 * names.length,
    // Workloads cannot share a run that has only one key.
    keys: Math.min(2, names.length),
    // A lease must expire, and the first one may be kept alive for 6 s before its last 2 s begin.
    ...(names.includes("mutex") && { time_limit_ms: "12s" }),
  };
}

/** What a system needs in the plans of its two runs, and as options of `minos check-system`. */
interface OwnFields {
  readonly smokeTest?: readonly string[];
  readonly clockJump?: object;
  readonly kill?: object;
}

/** Registers the tests of a system. Await it at the top of a test file. */
export async function describeConformance(entry: CatalogueEntry, own: OwnFields = {}): Promise<void> {
  const { name } = entry;

  await describeInstalled(entry, name, () => {
    // A smoke test lasts 28 election time-outs or more, which is about three minutes for Galera and Patroni.
    test("`minos check-system` finds nothing wrong, and its nodes are safe", { timeout: 600_000 }, async () => {
      const started = startMinos(["check-system", name, ...(own.smokeTest ?? []), "--json"], {
        cwd: temporaryFolder(),
      });

      await expectSafeRun(name, started);

      const ended = await started.ended;
      const findings = documentOf(ended)["findings"] as readonly { readonly kind: string }[] | undefined;
      expect(
        findings?.filter(({ kind }) => kind === "wrong"),
        ended.err,
      ).toEqual([]);
    });

    test("a run with all its native objects is valid when a node's clock jumps", async () => {
      const load = nativeLoadOf(await systemNamed(name));
      const faults = [clockJumpOf({ by: "name", nodes: ["n1"] })];

      await expectValidRun(name, "local", { ...load, faults, ...own.clockJump });
    });

    describe("on a cluster", async () => describeCluster(await systemNamed(name)));
  });

  await describeAtNight(`${name} in containers`, () => {
    test("a run is valid when a node dies and returns", () => expectValidRun(name, "docker", own.kill));
  });
}
