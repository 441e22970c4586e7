import { partOf, type NodeName } from "../../cluster/index.js";
import { elapse, until } from "../../cluster/testing/until.js";
import { describeErrors, type ErrorScene, type Provocation, type Writes } from "../testing/errors.js";
import { wrongRevision } from "./errors.js";
import { entry } from "./index.js";

/** Enough for a request to reach a paused server, and too short for an election. */
const underWayMs = 1_000;
const patience = { withinMs: 60_000, everyMs: 200 };

/** Only a cas names a revision. While this is set, writes replace the 0 of one key. */
let swaps = false;
const swapped = "swapped";

const writes: Writes = {
  request: (id) =>
    swaps
      ? { function: "cas", key: swapped, input: { expected: 0, new: id } }
      : { function: "put", key: id, input: id },
  async find(bench, leader, ids) {
    const values: unknown[] = [];
    for (const key of [swapped, ...ids]) values.push((await bench.operateUntilOk(leader, "get", key, null)).output);
    return ids.filter((id) => values.includes(id));
  },
};

/**
 * Lets only the old leader's refusal through. If the two nodes stay in touch, the old leader starts elections.
 * The client's next request then finds no leader, and times out.
 */
async function passRefusal(cluster: ErrorScene["cluster"], old: NodeName, follower: NodeName): Promise<void> {
  const links = partOf(cluster, "links");
  const back = [{ from: old, to: follower }];
  await elapse(1.7 * underWayMs);
  await links.cut([{ from: follower, to: old }], "stall");
  await links.heal(back);
  await elapse(underWayMs / 2);
  await links.cut(back, "stall");
}

/** Lets a replaced leader answer an update before the new one can. Returns the new leader too. */
async function raceLeaders({ bench, cluster, write }: ErrorScene, old: NodeName) {
  const [one, other] = cluster.nodes.filter((node) => node !== old) as [NodeName, NodeName];
  await partOf(cluster, "links").cut(
    bench.links.filter(({ from, to }) => from === old || to === old),
    "stall",
  );
  const elected = async () => {
    const named = (await cluster.status(one, AbortSignal.timeout(5_000))).groups[0]?.leader ?? null;
    return named !== old && named;
  };
  const leader = await until("another node leads", elected, patience);
  await bench.operateUntilOk(leader, "put", swapped, 0);
  await bench.operateUntilOk(leader, "get", swapped, null);
  const follower = leader === one ? other : one;
  await partOf(cluster, "links").heal([{ from: follower, to: old }]);
  // The get is answered after one delay, and the update after three. The refusal comes between.
  await partOf(cluster, "links").shape([{ from: leader, to: follower }], { latencyMs: underWayMs });
  swaps = true;
  const refusal = passRefusal(cluster, old, follower);
  const { error } = await write(follower, 30_000);
  swaps = false;
  await refusal;
  await cluster.healEverything();
  await bench.operateUntilOk(old, "get", swapped, null);
  return { leader, error };
}

const provocations: Readonly<Record<string, Provocation>> = {
  "no responders": {
    async provoke({ cluster, leader, followers: [alone, other], write }) {
      await Promise.all([cluster.processes.kill(leader), cluster.processes.kill(other)]);
      await until("a write fails", async () => (await write(alone, 1_000)).error === "no responders", patience);
    },
  },
  [wrongRevision]: {
    takesEffect: true,
    async provoke(scene) {
      // The old leader may step down first.
      let last = await raceLeaders(scene, scene.leader);
      for (let round = 1; round < 10 && last.error !== wrongRevision; round += 1)
        last = await raceLeaders(scene, last.leader);
    },
  },
  "connection closed": {
    takesEffect: true,
    async provoke({ cluster, leader, followers: [follower], write }) {
      // The leader runs on, because a paused one may see the connection end before it reads the write.
      await partOf(cluster, "links").cut([{ from: leader, to: follower }], "stall");
      await Promise.all([write(follower), elapse(underWayMs).then(() => cluster.processes.kill(follower))]);
    },
  },
  timeout: {
    takesEffect: true,
    async provoke({ cluster, leader, followers: [follower], write }) {
      await cluster.processes.pause(leader);
      await write(follower, underWayMs);
    },
  },
};

await describeErrors(entry, provocations, writes);
