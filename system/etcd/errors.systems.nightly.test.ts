import { partOf } from "../../cluster/index.js";
import { elapse, until } from "../../cluster/testing/until.js";
import { describeErrors, registerWrites, type ErrorScene, type Provocation } from "../testing/errors.js";
import { entry } from "./index.js";

/** Returns a follower that still passes writes to its leader, but never learns their outcome. */
async function deafFollower({ cluster, leader, followers: [deaf, other] }: ErrorScene) {
  await partOf(cluster, "links").cut(
    [leader, other].map((from) => ({ from, to: deaf })),
    "stall",
  );
  return deaf;
}

async function revisionOfLeader({ cluster, leader }: ErrorScene) {
  return (await cluster.status(leader, AbortSignal.timeout(5_000))).groups[0]?.decidedIndex;
}

const provocationsFor = (client: string): Readonly<Record<string, Provocation>> => ({
  "no connection": {
    ...(client === "lean" && { whileConnecting: true }),
    async provoke({ bench, cluster, followers: [node], write }) {
      await cluster.processes.kill(node);
      await bench.untilState(node, "exited");
      // The client needs a moment to notice that its connection has ended.
      await elapse(1_000);
      await write(node);
    },
  },
  timeout: { takesEffect: true, provoke: async (scene) => scene.write(await deafFollower(scene), 2_000) },
  "request timed out": { takesEffect: true, provoke: async (scene) => scene.write(await deafFollower(scene)) },
  "connection lost": {
    takesEffect: true,
    async provoke(scene) {
      // The leader answers only after it has applied all earlier writes.
      await scene.write(scene.leader);
      const before = await revisionOfLeader(scene);
      const node = await deafFollower(scene);
      const writing = scene.write(node);
      await until("the leader has applied the write", async () => (await revisionOfLeader(scene)) !== before);
      await scene.cluster.processes.kill(node);
      await writing;
    },
  },
});

for (const client of entry.settings.client.values)
  await describeErrors(entry, provocationsFor(client), registerWrites, `client=${client}`);
