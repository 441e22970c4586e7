// Gives the nodes disks that can lose power. Each is an ext4 file system on a loop device. A process called the "disk
// holder" (cluster/scripts/disk-holder.pl) creates that device, and cuts its power on request. The holders run in a
// helper container that has the right to mount, so the user needs only access to the Docker engine, and need not be
// root. Each node gets its device as a volume. The helper also boots the nodes' machines (container-machines.ts).
import { allOrFirstError } from "../common/index.js";
import {
  diskHolderCommand,
  diskHolderPrograms,
  LoopDisk,
  type LoopDiskOptions,
  type Machine,
  type NodeName,
  type OldMemory,
} from "../cluster/index.js";
import { createBootVolumes, createMachines } from "./container-machines.js";
import { inspectContainer } from "./engine.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { startInteractive } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** What a power cut acts on, for each node. */
export interface PowerCutParts {
  readonly disks: ReadonlyMap<NodeName, LoopDisk>;
  readonly machines: ReadonlyMap<NodeName, Machine>;
}

/** What a backend knows about its nodes. */
interface NodeStorage {
  /** Returns the names of a node's disks. By default, a node has one disk, which is named after the node. */
  readonly disksOf?: (node: NodeName) => readonly string[];
  /** Returns the shared memory of a node that the engine does not renew at a start. By default, there is none. */
  readonly oldMemoryOf?: (node: NodeName) => readonly OldMemory[];
}

/** Creates the disks and the machine of each node, with their volumes. Call this before creating the nodes' containers. */
export async function createLoopDisks(
  run: RunInEngine,
  nodes: readonly NodeName[],
  images: Images,
  emit: LoopDiskOptions["emit"],
  { disksOf = (node) => [node], oldMemoryOf = () => [] }: NodeStorage = {},
): Promise<PowerCutParts> {
  const { docker, identity } = run;
  const image = await images.fromHost("disks", diskHolderPrograms);
  const helper = await startHelper(run, {
    role: "disks",
    image,
    network: "none",
    memoryMb: 512,
    mountsDisks: true,
    mounts: await createBootVolumes(run),
  });
  const machines = await createMachines(docker, helper, nodes, oldMemoryOf);
  const { State } = await inspectContainer(helper, "the container for disks");

  const disks = nodes.map(async (node) => {
    const holders = disksOf(node).map(async (diskName) => {
      const name = volumeOf(identity, diskName);
      // The volume names its device by a path inside the helper container, and that path disappears with the container.
      // A name such as /dev/loop3 would outlast the run, and could then lead to another disk.
      await createVolume(run, diskName, { type: "ext4", device: `/proc/${State.Pid}/root/dev/${name}` });
      const command = diskHolderCommand(`/${name}`, `/dev/${name}`);
      return startInteractive(docker, helper, { command, action: "start a disk holder", withErrors: true });
    });
    const disk = new LoopDisk({ node, emit, holders: await allOrFirstError(holders) });
    await disk.create();
    return [node, disk] as const;
  });
  return { disks: new Map(await allOrFirstError(disks)), machines };
}
