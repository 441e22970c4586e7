// Removes what interrupted runs have left in the Docker engine, for `minos clean`.
//
// Each container, network, volume and image of Minos has labels that name its "owner", the process that created it
// (labels.ts). An object is removed only if its owner is known to be dead, and never if it belongs to another user.
// Runs share images, so an image also stays while any run may be alive (image-lease.ts).
import type Docker from "dockerode";
import { mayLive, reasonToKeepRun, type CleanReport } from "../cluster/index.js";
import { callEngine, connectEngine, EngineError, messageOf, readEngine } from "./engine.js";
import { announcingRemoval } from "./image-lease.js";
import { repository } from "./images.js";
import { isForeign, label, ownerOf, runOf, type Labels, type Role } from "./labels.js";
import { listAll, removeCluster } from "./remove.js";

interface FoundCluster {
  /** The random id of the cluster (see `RunIdentity`). */
  readonly cluster: string;
  /** The id of the run. */
  readonly run: string;
  /** The labels of each of the cluster's containers, networks and volumes. */
  readonly objects: readonly Labels[];
}

export interface CleanDockerOptions {
  /** Default: the engine of DOCKER_HOST, or the local one. */
  readonly docker?: Docker;
  /** The ids of runs that the user declares to be over (see `reasonToKeepRun`). */
  readonly ended?: readonly string[] | undefined;
  readonly keepImages?: boolean | undefined;
}

/** Removes the clusters and images of dead owners. Rejects with ClusterError when no engine answers. */
export async function cleanDocker(options: CleanDockerOptions = {}): Promise<CleanReport> {
  const { docker = connectEngine(), ended = [], keepImages = false } = options;
  await readEngine(docker);

  const removed: string[] = [];
  const kept: string[] = [];
  const failed: string[] = [];
  for (const found of await findClusters(docker)) {
    const { cluster, run } = found;
    const reason = reasonToKeep(found, ended);
    if (reason !== null) {
      kept.push(`run ${run}: ${reason}`);
      continue;
    }
    const leftBehind = await removeCluster(docker, cluster);
    if (leftBehind.length === 0) removed.push(`run ${run}: containers, networks and volumes`);
    else failed.push(...leftBehind.map((object) => `run ${run}: ${object}`));
  }

  for (const image of keepImages ? [] : await abandonedImages(docker)) {
    try {
      const neededBy = await removeImageUnlessNeeded(docker, image);
      if (neededBy !== null) {
        kept.push(`images: the run ${neededBy} may need them`);
        break;
      }
      removed.push(`image ${image}`);
    } catch (error) {
      // The engine answers 409 if a container uses the image, and 404 if the image is gone.
      const isInUseOrGone = error instanceof EngineError && (error.status === 409 || error.status === 404);
      if (!isInUseOrGone) failed.push(`image ${image}: ${messageOf(error)}`);
    }
  }
  return { removed, kept, failed };
}

/** The ids of the runs that `cleanDocker` would remove. Rejects when no engine answers. */
export async function abandonedRuns(docker = connectEngine()): Promise<readonly string[]> {
  return (await findClusters(docker)).filter((found) => reasonToKeep(found) === null).map(({ run }) => run);
}

/** Says why a cluster must stay, or returns null. One object that must stay protects the whole cluster. */
function reasonToKeep({ run, objects }: FoundCluster, ended: readonly string[] = []): string | null {
  for (const labels of objects) {
    if (isForeign(labels)) return "it belongs to another user";
    const owner = ownerOf(labels);
    const reason = owner === null ? "its labels name no owner" : reasonToKeepRun(run, owner, ended);
    if (reason !== null) return reason;
  }
  return null;
}

async function findClusters(docker: Docker): Promise<readonly FoundCluster[]> {
  const found = new Map<string, FoundCluster>();
  for (const object of (await listAll(docker, label.cluster)).flat()) {
    const labels: Labels = object.Labels ?? {};
    const cluster = labels[label.cluster];
    if (cluster === undefined) continue;
    found.set(cluster, { cluster, run: runOf(labels), objects: [...(found.get(cluster)?.objects ?? []), labels] });
  }
  return [...found.values()];
}

/** Whether an object of a cluster shows that a run may be alive, whichever user it belongs to. */
function showsLivingRun(labels: Labels): boolean {
  if (labels[label.role] === ("image-removal" satisfies Role)) return false;
  const owner = ownerOf(labels);
  return owner === null || mayLive(owner);
}

/** Removes an image and returns null, or returns the id of a run that may need the image. Rejects with EngineError. */
function removeImageUnlessNeeded(docker: Docker, image: string): Promise<string | null> {
  return announcingRemoval(docker, async () => {
    const living = (await findClusters(docker)).find(({ objects }) => objects.some(showsLivingRun));
    if (living !== undefined) return living.run;

    await callEngine(`remove the image ${image}`, (abortSignal) =>
      docker.getImage(image).remove({ abortSignal } as Docker.ImageRemoveOptions),
    );
    return null;
  });
}

/** The references of the images that dead processes of this user have built, in an order in which they can go. */
async function abandonedImages(docker: Docker): Promise<readonly string[]> {
  const filters = { label: [`${label.role}=image`] };
  const images = await callEngine("list the images", (abortSignal) => docker.listImages({ filters, abortSignal }));
  const abandoned = images.filter((image) => {
    const owner = ownerOf(image.Labels);
    return owner !== null && !mayLive(owner) && !isForeign(image.Labels);
  });

  // An image cannot be removed while another builds on it. So the newest goes first, and a child before its parent.
  const newestFirst = abandoned.toSorted((a, b) => b.Created - a.Created || (b.ParentId === a.Id ? -1 : 1));
  return newestFirst.flatMap((image) => {
    // Some engines list an untagged image as `<none>:<none>`, others without a name.
    const names = (image.RepoTags ?? []).filter((name) => name !== "<none>:<none>");
    // The user may have given the image a further tag. That tag must stay, so only the tags of Minos are removed.
    return names.length > 0 ? names.filter((tag) => tag.startsWith(`${repository}/`)) : [image.Id];
  });
}
