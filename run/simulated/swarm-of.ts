// The executor of a swarm, which acts on the simulated world itself.
import type { Recorder } from "../../history/index.js";
import type { createExecutor } from "../../nemesis/index.js";
import { WorldCluster } from "../../simulation/index.js";
import type { StatusWatch } from "../status-watch.js";
import type { PreparedTest } from "../test.js";
import { ServingWatch } from "./play-scenes.js";
import { parseScenes } from "./scenes.js";
import { SwarmNemesis, swarmName } from "./swarm.js";
import { parseTriggers } from "./triggers.js";

/** Null if the plan has an ordinary schedule. */
export function swarmOf(
  { plan, system }: PreparedTest,
  options: Parameters<typeof createExecutor>[0],
  recorder: Recorder,
  watch: StatusWatch,
): SwarmNemesis | null {
  const { cluster } = options;
  if (plan.nemesis.name !== swarmName || !(cluster instanceof WorldCluster)) return null;
  const scenes = parseScenes(plan.nemesis.options["scenes"]);
  const serving = new ServingWatch((key) => system.groupOfKey(key, watch.groups()));
  if (scenes.length > 0) recorder.subscribe((event) => serving.feed(event));
  return new SwarmNemesis({
    ...options,
    world: cluster.world,
    cluster,
    recoveryBoundMs: plan.recovery_bound_ms,
    triggers: parseTriggers(plan.nemesis.options["triggers"]),
    scenes,
    serving,
    endMs: plan.time_limit_ms,
    leaderOf: (group) => {
      for (const node of cluster.nodes) watch.refresh(node);
      return watch.leaderOf(group);
    },
  });
}
