// Gives the nodes small disks that the fault `disk-full` can fill. Each node's data directory is a tmpfs volume, so
// filling it does not affect the machine's disk. A tmpfs volume keeps its files only while it is mounted. So a helper
// container keeps all of them mounted, and a node finds its files again after a kill.
import { scriptText } from "../common/index.js";
import { type DiskSpace, type NodeName } from "../cluster/index.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { runInside } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** The size of a disk: enough for minutes of writes, and small enough that all full disks fit in memory. */
const diskMb = 32;
/** The memory that the helper container needs for its own program. */
const holderMb = 96;

/** Fills a node's disk, frees that space again, or only measures it. Resolves to the space afterwards. */
export type LimitedDisks = (action: "fill" | "empty" | "measure", node: NodeName) => Promise<DiskSpace>;

/** Creates each node's volume. Call this before creating the nodes' containers. */
export async function createLimitedDisks(
  run: RunInEngine,
  nodes: readonly NodeName[],
  images: Images,
): Promise<LimitedDisks> {
  const mount = { type: "tmpfs", device: "tmpfs", o: `size=${diskMb}m` };
  await Promise.all(nodes.map((node) => createVolume(run, node, mount)));
  const holder = await startHelper(run, {
    role: "disks",
    image: await images.hostBase(),
    network: "none",
    // The files that fill the disks count towards this container's memory.
    memoryMb: holderMb + nodes.length * diskMb,
    mounts: nodes.map((node) => ({ Type: "volume", Source: volumeOf(run.identity, node), Target: `/disks/${node}` })),
  });
  return async (action, node) => {
    const script = [scriptText("docker/scripts/fill-disk.cjs"), action, `/disks/${node}`] as const;
    return JSON.parse(await runInside(run.docker, holder, script, `${action} the disk of ${node}`)) as DiskSpace;
  };
}
