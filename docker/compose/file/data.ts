// Finds the volumes in which a node keeps its data. Faults of disks, such as power cuts, hit only these volumes.
//
// A fault on one node must harm nobody else. So a volume counts as a node's data only if the node writes to it and no
// other service uses it. A shared volume, such as one with certificates, is left alone.
import { posix } from "node:path";
import { stepOfField } from "./containers.js";
import { jobsOf, type Model, type Mount, type Service } from "./model.js";
import type { Project } from "./project.js";
import { isExternalVolume } from "./safety.js";

type ModelWithRoles = Pick<Project, "model" | "roles">;

/** Returns the mounts of the node's data, or a sentence that says why the node has none. */
export function dataMountsOf(project: ModelWithRoles, node: string): readonly Mount[] | string {
  const mounts = project.model.services[node]?.volumes ?? [];
  const writable = mounts.filter((mount) => mount.type === "volume" && mount.read_only !== true);
  const objections = writable.map((mount) => whyNotDataMount(project, node, mount));

  const dataMounts = writable.filter((_, index) => objections[index] === null);
  if (dataMounts.length > 0) return dataMounts;
  return objections[0] ?? `${node} has no volume for its data`;
}

/** Returns why faults must not hit this mount of the node, or null if they may. */
function whyNotDataMount(project: ModelWithRoles, node: string, { source = "", target, volume }: Mount): string | null {
  if (volume?.subpath !== undefined)
    return `${node} has no volume of its own: ${target} is a file, or a part of a folder that is mounted too`;

  const sharer = otherUserOfVolume(project, node, source);
  if (sharer !== undefined) return `${node} shares its volume with ${sharer}`;

  const resource = project.model.volumes?.[source] ?? {};
  if (isExternalVolume(resource)) return `${node} keeps its data in an external volume, which Minos never damages`;
  return resource.driver_opts?.["type"] === "tmpfs" ? `${node} loses its tmpfs volume when it stops` : null;
}

/** Returns the first service besides `node` that uses the volume. */
function otherUserOfVolume({ model, roles }: ModelWithRoles, node: string, volumeKey: string): string | undefined {
  const jobs = jobsOf(model).filter((job) => !roles.nodes.some((name) => name === job));
  const usesVolume = (name: string, { volumes = [], volumes_from: lenders = [] }: Service): boolean => {
    const mounts = volumes.filter(({ source }) => source === volumeKey);
    // A job is a service for whose successful end another service waits. It has ended before the first fault, so it may
    // prepare the volume without counting as a user. It counts only if it mounts a part of the volume.
    if (jobs.includes(name)) return mounts.some(({ volume }) => volume?.subpath !== undefined);

    // With `volumes_from: ["NODE"]` or `["NODE:ro"]`, a service mounts all volumes of the node.
    return mounts.length > 0 || lenders.some((lender) => lender.split(":")[0] === node);
  };

  return Object.entries(model.services).find(([name, service]) => name !== node && usesVolume(name, service))?.[0];
}

/**
 * Gives each node that has no data volume a named volume for each path that its image declares with `VOLUME`, because
 * an image declares such paths for its data.
 * `volumePathsOf` returns those paths for an image.
 */
export async function withVolumesOfImages(
  project: ModelWithRoles,
  volumePathsOf: (image: string) => Promise<string[]>,
): Promise<Model> {
  const services = { ...project.model.services };
  const volumes = { ...project.model.volumes };
  const nodesWithoutData = project.roles.nodes.filter((node) => disksOf(project, node).length === 0);
  const imagePaths = await Promise.all(nodesWithoutData.map((node) => volumePathsOf(services[node]?.image ?? "")));

  for (const [nodeIndex, node] of nodesWithoutData.entries()) {
    const { volumes: mounts = [], volumes_from: lenders, tmpfs = [] } = services[node] ?? {};
    // A node with `volumes_from` mounts the volumes of another service, which may cover the same paths.
    if (lenders !== undefined) continue;

    const tmpfsTargets = [tmpfs].flat().map((entry) => entry.split(":")[0] ?? "");
    const targets = [...mounts.map(({ target }) => target), ...tmpfsTargets];
    const isMounted = (path: string): boolean => targets.some((target) => posix.relative(target, path) === "");
    const unmounted = (imagePaths[nodeIndex] ?? []).filter((path) => !isMounted(path));

    const added = unmounted.map((target, index) => ({
      type: "volume",
      source: `minos-image-${node}-${index}`,
      target,
    }));
    for (const { source } of added) volumes[source] = {};
    // The steps of `pre_start` share all volumes of their service, unless they mount something else at the same path.
    for (const [name, service] of Object.entries(services)) {
      if (name !== node && service[stepOfField] !== node) continue;
      const { volumes: own = [] } = service;
      const lacking = added.filter(({ target }) => own.every((mount) => mount.target !== target));
      services[name] = { ...service, volumes: [...own, ...lacking] };
    }
  }
  return { ...project.model, services, volumes };
}

/** Returns the keys, in the file's `volumes`, of the volumes with the node's data. */
export function disksOf(project: ModelWithRoles, node: string): readonly string[] {
  const mounts = dataMountsOf(project, node);
  return typeof mounts === "string" ? [] : [...new Set(mounts.map(({ source = "" }) => source))];
}

/**
 * Returns the folder in the container to which the paths of crash points and of damaged files are relative: the node's
 * data volume if it has exactly one, and otherwise the root. `mounts` is the result of `dataMountsOf`.
 */
export function dataDirectoryOf(mounts: readonly Mount[] | string): string {
  if (typeof mounts === "string" || mounts.length !== 1) return "/";
  return mounts[0]?.target ?? "/";
}
