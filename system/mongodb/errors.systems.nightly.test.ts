import { describeErrors, type Provocation } from "../testing/errors.js";
import { entry } from "./index.js";

const withoutSecondaries = (timeoutMs?: number): Provocation => ({
  takesEffect: true,
  async provoke({ bench, cluster, leader, followers, write }) {
    for (const node of followers) await cluster.processes.pause(node);
    for (const node of followers) await bench.untilState(node, "paused");
    await write(leader, timeoutMs);
  },
});

await describeErrors(entry, {
  "not primary": { keepsCluster: true, provoke: ({ followers, write }) => write(followers[0]) },
  "write concern": withoutSecondaries(),
  timeout: withoutSecondaries(300),
});
