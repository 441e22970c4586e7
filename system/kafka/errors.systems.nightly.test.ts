import { partOf } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { describeErrors, type ErrorScene } from "../testing/errors.js";
import { entry } from "./index.js";

/** A broker leaves the in-sync replicas before it stops. After two kills, no controller could remove the second. */
async function writeAfterFollowersStop({ bench, cluster, leader, followers, write }: ErrorScene) {
  for (const node of followers) {
    await cluster.processes.terminate(node);
    await bench.untilState(node, "exited");
  }
  await write(leader);
}

async function writeWhileDeposed({ bench, cluster, leader, followers: [other], write }: ErrorScene) {
  await partOf(cluster, "links").cut(
    bench.links.filter(({ from, to }) => from === leader || to === leader),
    "stall",
  );
  const waiting = write(leader, 120_000);
  const isReplaced = async () =>
    ((await cluster.status(other, AbortSignal.timeout(5_000))).groups[0]?.leader ?? leader) !== leader;
  await until("another broker leads", isReplaced, { withinMs: 40_000, everyMs: 200 });
  await cluster.healEverything();
  await waiting;
}

await describeErrors(
  entry,
  {
    follower: { keepsCluster: true, provoke: ({ followers, write }) => write(followers[0]) },
    "not enough replicas": { provoke: writeAfterFollowersStop },
    "request timed out": {
      keepsCluster: true,
      takesEffect: true,
      async provoke({ bench, cluster, leader, followers: [slow], write }) {
        await cluster.processes.pause(slow);
        await bench.untilState(slow, "paused");
        await write(leader, 1_000);
      },
    },
    "no longer the leader": { provoke: writeWhileDeposed },
  },
  {
    request: (id) => ({ function: "send", key: `k${id}`, input: id }),
    async find(bench, leader, ids) {
      const replies = await Promise.all(ids.map((id) => bench.operateUntilOk(leader, "poll", `k${id}`, 0)));
      return ids.filter((_, index) => JSON.stringify(replies[index]?.output) !== "[]");
    },
  },
);
