import { connect, type Channel } from "amqplib";
import { expect } from "vitest";
import { invokeClient, partOf, type JsonValue } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { describeErrors, type ErrorScene, type Writes } from "../testing/errors.js";
import { declareQueue, loginAt, queueName, rabbitMqClient } from "./client.js";
import { entry } from "./index.js";

const patiently = { withinMs: 120_000, everyMs: 200 };

const messages: Writes = {
  request: (id) => ({ function: "enqueue", key: queueName, input: id }),
  async find(bench, leader, ids) {
    // One client for all, because a client that closes at once drops its last acknowledgement.
    const client = rabbitMqClient(bench.cluster.clientAddress(leader));
    const hooks = { called: () => undefined, returned: () => undefined };
    const ask = (name: string) =>
      invokeClient(async () => client, { function: name, key: queueName, input: null, timeoutMs: 15_000 }, hooks);
    const delivered = new Set<JsonValue>();
    const isDrained = async (): Promise<boolean> => {
      delivered.add((await ask("dequeue")).output);
      return (await ask("is-empty")).output === true;
    };
    await until("the queue is drained", isDrained, patiently).finally(() => client.close());
    return ids.filter((id) => delivered.has(id));
  },
};

async function atLeader<T>({ cluster, leader }: ErrorScene, use: (channel: Channel) => Promise<T>): Promise<T> {
  const connection = await connect(loginAt(cluster.clientAddress(leader)));
  try {
    return await use(await connection.createChannel());
  } finally {
    await connection.close();
  }
}

/** Returns a follower that still passes messages to its leader, but never learns their outcome. */
async function deafFollower({ cluster, leader, followers: [deaf] }: ErrorScene) {
  await partOf(cluster, "links").cut([{ from: leader, to: deaf }], "stall");
  return deaf;
}

/** A false "empty" would make a held message look lost, here and in every run. */
async function expectHeldMessageToCount(scene: ErrorScene): Promise<void> {
  const ask = async (name: string) => (await scene.bench.operateUntilOk(scene.leader, name, queueName, null)).output;
  await atLeader(scene, async (channel) => {
    expect(await channel.get(queueName)).not.toBe(false);
    await channel.purgeQueue(queueName);
    expect([await ask("dequeue"), await ask("is-empty")]).toEqual([null, false]);
  });
}

/** RabbitMQ 4 would drop a message after 20 deliveries without an `ack`, and a run would call that a loss. */
async function expectMessageToOutlastBrokenDequeues(scene: ErrorScene): Promise<void> {
  await atLeader(scene, (channel) => channel.purgeQueue(queueName));
  await scene.bench.operateUntilOk(scene.leader, "enqueue", queueName, "often delivered");

  const isDelivered = async (): Promise<boolean> =>
    (await atLeader(scene, (channel) => channel.get(queueName))) !== false;
  for (let delivery = 1; delivery <= 25; delivery++) await until(`delivery ${delivery}`, isDelivered, patiently);
}

await describeErrors(
  entry,
  {
    timeout: {
      keepsCluster: true,
      takesEffect: true,
      provoke: async (scene) => scene.write(await deafFollower(scene), 2_000),
    },
    "channel closed": {
      takesEffect: true,
      async provoke(scene) {
        const ready = async () => (await atLeader(scene, (channel) => channel.checkQueue(queueName))).messageCount;
        const before = await until("the queue answers", async () => (await ready()) || null, patiently);
        const node = await deafFollower(scene);
        const writing = scene.write(node, patiently.withinMs);
        await until("the leader has the message", async () => (await ready()) > before, patiently);
        await scene.cluster.processes.kill(node);
        await writing;
      },
    },
    returned: {
      keepsCluster: true,
      async provoke(scene) {
        await expectHeldMessageToCount(scene);
        await expectMessageToOutlastBrokenDequeues(scene);
        await atLeader(scene, (channel) => channel.deleteQueue(queueName));
        await scene.write(scene.leader);
        await declareQueue(scene.cluster.clientAddress(scene.leader), 3, AbortSignal.timeout(patiently.withinMs));
      },
    },
    nacked: {
      async provoke({ cluster, leader, followers: [node, other], write }) {
        await Promise.all([cluster.processes.kill(leader), cluster.processes.kill(other)]);
        await until("a new channel gets a nack", async () => (await write(node, 3_000)).error === "nacked", patiently);
      },
    },
  },
  messages,
);
