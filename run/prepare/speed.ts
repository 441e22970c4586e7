// Decides how fast a test may run. cluster/speed.ts explains what speed is, and which systems can have it.
import { capabilitiesOf, nodesOn, speedLimitOf, speedOf, type SpeedLimit } from "../../cluster/index.js";
import { UsageError } from "../../common/index.js";
import type { RunSpeed } from "../../history/index.js";
import { allWorkloads, partsOf, type Workload } from "../../workloads/index.js";
import type { Plan } from "./plan.js";
import type { CompleteTest, PreparedTest } from "./test.js";

interface SizedTest extends Pick<CompleteTest, "system" | "on"> {
  readonly plan: Pick<Plan, "nodes" | "replication">;
}

/**
 * The highest speed that a test may have, which is `factor` in the result. This starts nothing. So it cannot know of a
 * program that fails to get a faster clock, such as one that needs io_uring; the boot of such a run is refused.
 */
export async function highestSpeed({ system, on, plan }: SizedTest): Promise<SpeedLimit> {
  // The functions of a client's own rule share only their names with those of the workloads.
  const functions = system.clientRule === undefined ? system.functions : [];
  const fitting = [...allWorkloads().values()].filter((workload) =>
    workload.functions.every((name) => functions.includes(name)),
  );
  const [whyRealTime] = fitting.flatMap(({ needsRealTime }) => needsRealTime ?? []);
  if (whyRealTime !== undefined) return { factor: 1, by: "clock", isPromised: true, why: whyRealTime };

  const nodes = nodesOn(on, plan.nodes);
  const { replication } = plan;
  const cluster = await on.create({ system, nodes, replication, runId: "capabilities", directory: "." });

  const otherServers = system.servers?.filter((server) => !nodes.includes(server)) ?? [];
  return speedLimitOf(system, {
    isVirtual: on.isVirtual === true,
    capabilities: capabilitiesOf(cluster, system),
    outsiders: [...new Set([...otherServers, ...(on.otherServices ?? [])])],
  });
}

/**
 * Whether a rule or a checker of the user judges the workload. Such a rule may compare the times of the history, which
 * are those of the machine, with a time-out of the nodes. So no promise of the system covers it.
 */
export const hasOwnRule = (workload: Workload): boolean =>
  partsOf(workload).some(({ checker }) => (checker.model ?? checker.functions) === undefined);

/** The speed of a run, as its history states it. Undefined at normal speed. */
export function speedOfRun({ system, workload, plan }: PreparedTest): RunSpeed | undefined {
  const speed = speedOf(system, plan);
  return speed !== undefined && hasOwnRule(workload) ? { ...speed, isPromised: false } : speed;
}

/** Throws UsageError if the test may not have this speed. */
export async function assertSpeedFits(test: SizedTest, speed = 1): Promise<void> {
  if (speed === 1) return;

  const { factor, why } = await highestSpeed(test);
  if (speed > factor)
    throw new UsageError(
      `--speed ${speed}: the highest speed is ${factor}, because ${why}`,
      "lower --speed, or see docs/faults.md#speed for what allows a higher one",
    );
}
