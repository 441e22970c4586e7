// Size-limited disks: each node's data directory is a tmpfs volume, so filling it does not affect
// the machine's disk. A tmpfs volume keeps its files only while mounted. So a helper container
// mounts all of them, and a killed node finds its files again.
import { scriptText } from "../common/index.js";
import { type DiskSpace, type NodeName } from "../cluster/index.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { runInside } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** Enough for minutes of writes, and small enough that all full disks fit in memory. */
const diskMb = 32;
/** For the program that fills disks. */
const holderMb = 96;

/** Fills a disk, frees that space again, or changes nothing. Then it reads the space from the file system. */
export type LimitedDisks = (what: "fill" | "empty" | "measure", node: NodeName) => Promise<DiskSpace>;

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
    // The filler counts as this container's memory.
    memoryMb: holderMb + nodes.length * diskMb,
    mounts: nodes.map((node) => ({ Type: "volume", Source: volumeOf(run.identity, node), Target: `/disks/${node}` })),
  });
  return async (what, node) => {
    const script = [scriptText("docker/scripts/fill-disk.cjs"), what, `/disks/${node}`] as const;
    return JSON.parse(await runInside(run.docker, holder, script, `${what} the disk of ${node}`)) as DiskSpace;
  };
}
