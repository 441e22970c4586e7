// The volume that is a node's data directory, in runs whose faults need a special disk.
import type { NodeName } from "../cluster/index.js";
import { ask } from "./engine.js";
import type { RunInEngine } from "./helper-container.js";
import { labelsOf, nameOf, type RunIdentity } from "./labels.js";

/** `disk-holder.pl` and `confine.sh` in `cluster/scripts/` recognise mounts by this name. */
export const volumeOf = (identity: RunIdentity, node: NodeName): string => nameOf(identity, `${node}-disk`);

/** `mount`: what the engine mounts while a container uses the volume. */
export async function createVolume(
  { docker, identity }: RunInEngine,
  node: NodeName,
  mount: { readonly type: string; readonly device: string; readonly o?: string },
): Promise<void> {
  await ask(`create the disk of ${node}`, (abortSignal) =>
    docker.createVolume({
      Name: volumeOf(identity, node),
      Driver: "local",
      DriverOpts: mount,
      Labels: labelsOf(identity, "disks", node),
      abortSignal,
    }),
  );
}
