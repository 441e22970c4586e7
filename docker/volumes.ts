// Creates the volume that is a node's data directory, in runs whose faults need a special disk.
import { callEngine } from "./engine.js";
import type { RunInEngine } from "./helper-container.js";
import { labelsOf, nameOf, type RunIdentity } from "./labels.js";

/**
 * Returns the name of a disk's volume. `disk` is the name of a node, or a key of a compose file's `volumes`.
 * `disk-holder.pl` and `confine.sh` in `cluster/scripts/` recognise mounts by this name.
 */
export const volumeOf = (identity: RunIdentity, disk: string): string => nameOf(identity, `${disk}-disk`);

/** Creates a volume. `mount` has the arguments with which the engine mounts it while a container uses it. */
export async function createVolume(
  { docker, identity }: RunInEngine,
  disk: string,
  mount: { readonly type: string; readonly device: string; readonly o?: string },
): Promise<void> {
  await callEngine(`create the disk of ${disk}`, (abortSignal) =>
    docker.createVolume({
      Name: volumeOf(identity, disk),
      Driver: "local",
      DriverOpts: mount,
      Labels: labelsOf(identity, "disks", disk),
      abortSignal,
    }),
  );
}
