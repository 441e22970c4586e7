// Keeps `minos clean` from removing an image that a living run may need.
//
// Runs share images, so the owner in an image's labels does not say who uses it. The engine protects only an image
// that has a container, and a run often needs one that has none: before its first container, between two containers
// of a node, and until an upgrade starts the second image. So a run takes a lease on all images before it looks for
// any. The lease is an empty volume with the run's labels, which every user and every namespace of the engine can see.
// The teardown removes the lease with the run's other objects, and no image is removed while a run may be alive.
//
// A run may begin just after a clean-up has found none. So a removal is announced by a volume too, and each side
// creates its own volume before it looks for the other's:
//
//   run        takes its lease  ->  waits for announced removals  ->  looks for its images
//   clean-up   announces a removal  ->  looks for runs  ->  removes one image  ->  withdraws the announcement
//
// However the steps interleave, either the clean-up sees the lease, or the run waits until the image is gone, and then
// builds it again.
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { callEngine, engineTimeoutMs } from "./engine.js";
import { label, labelsOf, nameOf, newIdentity, type Role, type RunIdentity } from "./labels.js";

/** The longest time of one removal, which takes three calls of the engine. An older announcement is abandoned. */
const removalLimitMs = 3 * engineTimeoutMs;
const pollMs = 100;

/** The name of the volume that is a run's lease. */
export const leaseOf = (identity: RunIdentity): string => nameOf(identity, "image-lease" satisfies Role);

/**
 * Protects all images from `minos clean` until the run's cluster is removed. Call this before looking for an image or
 * building one. Rejects with ClusterError.
 */
export async function leaseImages(docker: Docker, identity: RunIdentity, signal?: AbortSignal): Promise<void> {
  // The signal does not abort this call, because the engine could then create the volume after the teardown.
  await createEmptyVolume(docker, leaseOf(identity), labelsOf(identity, "image-lease"));

  // The engine's clock may differ from ours, so the wait has a limit of its own.
  const giveUpMs = performance.now() + removalLimitMs;
  while (performance.now() < giveUpMs && (await isRemovalAnnounced(docker, signal))) await elapse(pollMs);
}

/** Announces the removal of an image while `remove` runs, which must look for runs before it removes the image. */
export async function announcingRemoval<Result>(docker: Docker, remove: () => Promise<Result>): Promise<Result> {
  const identity = newIdentity("clean");
  const name = nameOf(identity, "image-removal" satisfies Role);
  await createEmptyVolume(docker, name, labelsOf(identity, "image-removal"));

  try {
    return await remove();
  } finally {
    await callEngine(`remove the volume ${name}`, (abortSignal) => docker.getVolume(name).remove({ abortSignal }));
  }
}

async function createEmptyVolume(docker: Docker, name: string, labels: Record<string, string>): Promise<void> {
  await callEngine(`create the volume ${name}`, (abortSignal) =>
    docker.createVolume({ Name: name, Labels: labels, abortSignal }),
  );
}

async function isRemovalAnnounced(docker: Docker, signal: AbortSignal | undefined): Promise<boolean> {
  const filters = { label: [`${label.role}=${"image-removal" satisfies Role}`] };
  const list = (abortSignal: AbortSignal) => docker.listVolumes({ filters, abortSignal });
  const { Volumes } = await callEngine("list the volumes", list, signal === undefined ? {} : { signal });

  // The types of dockerode lack this field.
  const announcements = (Volumes ?? []) as readonly { readonly Name: string; readonly CreatedAt?: string }[];
  return announcements.some(
    ({ CreatedAt }) => CreatedAt === undefined || Date.now() - Date.parse(CreatedAt) < removalLimitMs,
  );
}
