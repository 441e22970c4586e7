// Removes what interrupted runs have left in the Docker engine, for `minos clean`.
//
// Each container, network, volume and image of Minos has labels that name its "owner", the process that created it
// (labels.ts). An object is removed only if its owner is known to be dead, and never if it belongs to another user.
import type Docker from "dockerode";
import { mayLive, reasonToKeepRun, type CleanReport, type Owner } from "../cluster/index.js";
import { callEngine, connectEngine, EngineError, messageOf, readEngine } from "./engine.js";
import { repository } from "./images.js";
import { isForeign, label, ownerOf, runOf, type Labels } from "./labels.js";
import { listAll, removeCluster } from "./remove.js";

interface FoundCluster {
  /** The random id of the cluster (see `RunIdentity`). */
  readonly cluster: string;
  /** The id of the run. */
  readonly run: string;
  /** Null if the labels of any of the cluster's objects name no owner. */
  readonly owner: Owner | null;
  /** Whether the cluster belongs to another user. */
  readonly foreign: boolean;
}

/**
 * Removes the clusters and images of dead owners. `ended` has the ids of runs that the user declares to be over (see
 * `reasonToKeepRun`). Rejects with ClusterError when no engine answers.
 */
export async function cleanDocker(engine?: Docker, ended: readonly string[] = []): Promise<CleanReport> {
  const docker = engine ?? connectEngine();
  await readEngine(docker);

  const removed: string[] = [];
  const kept: string[] = [];
  const failed: string[] = [];
  const clusters = await findClusters(docker);
  for (const found of clusters) {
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

  // Users share images, and a live run may need an image that no container uses yet. So while another user's run may
  // be alive, no image is removed.
  if (clusters.some(({ foreign, owner }) => foreign && owner !== null && mayLive(owner)))
    kept.push("all images: another user's run may need them");
  else await removeImages(docker, removed, failed);
  return { removed, kept, failed };
}

/** The ids of the runs that `cleanDocker` would remove. Rejects when no engine answers. */
export async function abandonedRuns(docker = connectEngine()): Promise<readonly string[]> {
  return (await findClusters(docker)).filter((found) => reasonToKeep(found) === null).map(({ run }) => run);
}

function reasonToKeep({ run, owner, foreign }: FoundCluster, ended: readonly string[] = []): string | null {
  if (foreign) return "it belongs to another user";
  if (owner === null) return "its labels name no owner";
  return reasonToKeepRun(run, owner, ended);
}

async function findClusters(docker: Docker): Promise<readonly FoundCluster[]> {
  const objects = (await listAll(docker, label.cluster)).flat();
  const labels: readonly (Labels | undefined)[] = objects.map((object) => object.Labels);

  const found = new Map<string, FoundCluster>();
  for (const objectLabels of labels) {
    const cluster = objectLabels?.[label.cluster];
    if (cluster === undefined) continue;
    const owner = ownerOf(objectLabels);
    // One object without a readable owner protects the whole cluster.
    const earlier = found.get(cluster);
    found.set(cluster, {
      cluster,
      run: runOf(objectLabels),
      foreign: isForeign(objectLabels),
      // Null if this object or an earlier one names no owner.
      owner: earlier === undefined ? owner : earlier.owner && owner,
    });
  }
  return [...found.values()];
}

/**
 * Removes the images of dead owners, and appends a line for each to `removed` or `failed`. A live run may use such an
 * image too, but the engine refuses to remove an image that a container uses.
 */
async function removeImages(docker: Docker, removed: string[], failed: string[]): Promise<void> {
  const filters = { label: [`${label.role}=image`] };
  const images = await callEngine("list the images", (abortSignal) => docker.listImages({ filters, abortSignal }));
  const dead = images.filter((image) => {
    const owner = ownerOf(image.Labels);
    return owner !== null && !mayLive(owner) && !isForeign(image.Labels);
  });

  // An image cannot be removed while another builds on it. So the newest goes first, and a child before its parent.
  for (const image of dead.sort((a, b) => b.Created - a.Created || (b.ParentId === a.Id ? -1 : 1))) {
    // Some engines list an untagged image as `<none>:<none>`, others without a name.
    const names = (image.RepoTags ?? []).filter((name) => name !== "<none>:<none>");
    // The user may have given the image a further tag. That tag must stay, so only the tags of Minos are removed.
    const references = names.length > 0 ? names.filter((tag) => tag.startsWith(`${repository}/`)) : [image.Id];
    for (const name of references) {
      try {
        await callEngine(`remove the image ${name}`, (abortSignal) =>
          docker.getImage(name).remove({ abortSignal } as Docker.ImageRemoveOptions),
        );
        removed.push(`image ${name}`);
      } catch (error) {
        // The engine answers 409 if a container uses the image, and 404 if the image is gone.
        const isInUseOrGone = error instanceof EngineError && (error.status === 409 || error.status === 404);
        if (!isInUseOrGone) failed.push(`image ${name}: ${messageOf(error)}`);
      }
    }
  }
}
