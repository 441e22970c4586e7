// Disks that can lose power. A privileged helper container runs their disk holders, so the user needs
// only access to the engine. Each node gets its loop device as a volume, and stays unprivileged.
import { allOrFirstError } from "../common/index.js";
import {
  diskHolderCommand,
  diskHolderPrograms,
  LoopDisk,
  type LoopDiskOptions,
  type NodeName,
} from "../cluster/index.js";
import { inspect } from "./engine.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { converse } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** Creates the volumes that `disksOf` names for each node. Call this before creating the nodes' containers. */
export async function createLoopDisks(
  run: RunInEngine,
  nodes: readonly NodeName[],
  images: Images,
  emit: LoopDiskOptions["emit"],
  disksOf = (node: NodeName): readonly string[] => [node],
): Promise<ReadonlyMap<NodeName, LoopDisk>> {
  const { docker, identity } = run;
  const image = await images.fromHost("disks", diskHolderPrograms);
  const helper = await startHelper(run, {
    role: "disks",
    image,
    network: "none",
    memoryMb: 512,
    mountsDisks: true,
  });
  const { State } = await inspect(helper, "the container for disks");
  const disks = nodes.map(async (node) => {
    const holders = disksOf(node).map(async (one) => {
      const name = volumeOf(identity, one);
      // This path ends with the disk holder. /dev/loopN would later lead to another disk.
      await createVolume(run, one, { type: "ext4", device: `/proc/${State.Pid}/root/dev/${name}` });
      const command = diskHolderCommand(`/${name}`, `/dev/${name}`);
      return converse(docker, helper, { command, what: "start a disk holder", withErrors: true });
    });
    const disk = new LoopDisk({ node, emit, holders: await allOrFirstError(holders) });
    await disk.create();
    return [node, disk] as const;
  });
  return new Map(await allOrFirstError(disks));
}
