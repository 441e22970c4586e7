// The function `delete` and the digests of the catalogue's key-value systems, on real nodes without faults.
import { createInbox } from "@nats-io/transport-node";
import { afterAll, beforeAll, expect, test } from "vitest";
import { askDigest, nodeName, type JsonValue } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { askOnce } from "../cluster/testing/ask-once.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { elapse, until } from "../cluster/testing/until.js";
import { systemNamed } from "../plan/index.js";
import { entry as etcd } from "./etcd/index.js";
import { dial } from "./nats/client.js";
import { hangUp } from "./nats/spare-connections.js";
import { localPrefix } from "./nats/digest.js";
import { streamNameOf } from "./nats/groups.js";
import { entry as nats } from "./nats/index.js";
import { entry as redis } from "./redis/index.js";
import { describeInstalled } from "./testing/installed.js";
import { entry as zookeeper } from "./zookeeper/index.js";

const patiently = { withinMs: 60_000, everyMs: 200 };
/** The first node of Redis is its primary. */
const n1 = nodeName("n1");

for (const entry of [etcd, nats, redis, zookeeper]) {
  await describeInstalled(entry, entry.name, () => {
    let bench: BenchCluster;
    beforeAll(async () => {
      bench = await BenchCluster.create(createLocalCluster, await systemNamed(entry.name), {
        nodes: 3,
        replication: 3,
      });
      await bench.cluster.boot(new AbortController().signal);
    });
    afterAll(async () => {
      await bench.cluster.teardown();
      await bench.removeDirectory();
    });

    async function call(name: string, input: JsonValue = null): Promise<JsonValue> {
      const invocation = { function: name, key: "k0", input, timeoutMs: 30_000 };
      const { outcome, output, error } = await askOnce(bench.cluster, bench.options.system, n1, invocation);
      expect({ outcome, error }).toEqual({ outcome: "ok", error: null });
      return output;
    }

    /** Waits until all replicas give the same digest, and returns it. */
    function agreedDigest() {
      const { cluster, options } = bench;
      const ask = async () => {
        const signal = AbortSignal.timeout(10_000);
        const asked = cluster.nodes.map((node) => askDigest(cluster, options.system, { node, group: 0, signal }));
        const digests = await Promise.all(asked).catch(() => []);
        const texts = digests.map((digest) =>
          JSON.stringify([
            digest?.position,
            Object.entries(digest?.data ?? {}).toSorted(([one], [other]) => one.localeCompare(other)),
          ]),
        );
        return new Set(texts).size === 1 && (digests[0] ?? false);
      };
      return until("the replicas give the same digest", ask, patiently);
    }

    test("a deleted key reads as absent, and can be written again", async () => {
      await call("delete");
      await call("put", 1);
      await call("delete");
      expect(await call("get")).toBeNull();
      expect(await call("cas", { expected: 1, new: 2 })).toMatchObject({ status: "not-found" });

      await call("put", 3);
      expect(await call("cas", { expected: 3, new: 4 })).toMatchObject({ status: "ok" });
      expect(await call("get")).toBe(4);
    });

    test("the replicas agree on a digest, whose position and data change with a write", async () => {
      await call("put", 5);
      const before = await agreedDigest();
      await call("put", 6);
      const after = await agreedDigest();

      expect(after.position).not.toEqual(before.position);
      expect(after.data).not.toEqual(before.data);
    });

    if (entry !== nats) return;
    test("only the connected server's answers to direct gets reach the subjects of a digest", async () => {
      await agreedDigest();
      const connection = await dial(bench.cluster.clientAddress(n1));
      const askSixtyTimes = (reply: string) => {
        const subscription = connection.subscribe(reply, { callback: () => undefined });
        for (let count = 0; count < 60; count += 1)
          connection.publish(`$JS.API.DIRECT.GET.${streamNameOf(0)}`, '{"seq":1}', { reply });
        return subscription;
      };

      const local = askSixtyTimes(createInbox(localPrefix));
      const ordinary = askSixtyTimes(createInbox());
      await until("all ordinary gets are answered", () => ordinary.getReceived() === 60, patiently);
      await elapse(200);
      hangUp(connection);

      // A third of the gets go to the connected server. More than 45 or none would happen once in 10^10 runs.
      expect(local.getReceived()).toBeGreaterThan(0);
      expect(local.getReceived()).toBeLessThanOrEqual(45);
    });
  });
}
