// Where a node keeps the data that faults of disks may hit.
import { posix } from "node:path";
import { jobsOf, type Model, type Mount, type Service } from "./model.js";
import type { Project } from "./project.js";
import { isOutside } from "./safety.js";

type Services = Pick<Project, "model" | "roles">;

/**
 * The writable volumes that only this node uses, or why it has none. A shared one, as for certificates, is left alone.
 * A job may prepare a volume, because it has ended before the first fault.
 */
export function dataMountsOf({ model, roles }: Services, node: string): readonly Mount[] | string {
  const jobs = jobsOf(model).filter((job) => !roles.nodes.some((one) => one === job));
  const whyNot = ({ source = "", target, volume }: Mount): string | null => {
    if (volume?.subpath !== undefined)
      return `${node} has no volume of its own: ${target} is a file, or a part of a folder that is mounted too`;
    const shares = ([name, { volumes = [], volumes_from: lenders = [] }]: [string, Service]): boolean =>
      volumes.some((one) => one.source === source && (!jobs.includes(name) || one.volume?.subpath !== undefined)) ||
      (!jobs.includes(name) && lenders.some((from) => from.split(":")[0] === node));
    const [other] = Object.entries(model.services).find((one) => one[0] !== node && shares(one)) ?? [];
    if (other !== undefined) return `${node} shares its volume with ${other}`;
    const resource = model.volumes?.[source] ?? {};
    if (isOutside(resource)) return `${node} keeps its data in an external volume, which Minos never damages`;
    return resource.driver_opts?.["type"] === "tmpfs" ? `${node} loses its tmpfs volume when it stops` : null;
  };
  const written = model.services[node]?.volumes?.filter((one) => one.type === "volume" && one.read_only !== true) ?? [];
  const own = written.filter((mount) => whyNot(mount) === null);
  return own.length > 0 ? own : (written.map(whyNot)[0] ?? `${node} has no volume for its data`);
}

/** A node without a volume of its own keeps its data in the `VOLUME` paths of its image, which `pathsOf` tells. */
export async function withVolumesOfImages(project: Services, pathsOf: (image: string) => Promise<string[]>) {
  const services = { ...project.model.services };
  const volumes = { ...project.model.volumes };
  const bare = project.roles.nodes.filter((node) => disksOf(project, node).length === 0);
  const declared = await Promise.all(bare.map((node) => pathsOf(services[node]?.image ?? "")));
  for (const [index, node] of bare.entries()) {
    const { volumes: mounts = [], volumes_from: lenders, tmpfs = [] } = services[node] ?? {};
    if (lenders !== undefined) continue;
    const covered = [...mounts.map(({ target }) => target), ...[tmpfs].flat().map((one) => one.split(":")[0] ?? "")];
    const paths = (declared[index] ?? []).filter((path) => covered.every((one) => posix.relative(one, path) !== ""));
    const added = paths.map((target, at) => ({ type: "volume", source: `minos-image-${node}-${at}`, target }));
    for (const { source } of added) volumes[source] = {};
    services[node] = { ...services[node], volumes: [...mounts, ...added] };
  }
  return { ...project.model, services, volumes } satisfies Model;
}

/** The keys of the volumes that are a node's disks. */
export function disksOf(project: Services, node: string): readonly string[] {
  const mounts = dataMountsOf(project, node);
  return typeof mounts === "string" ? [] : [...new Set(mounts.map(({ source = "" }) => source))];
}

/** The folder where the paths of crash points and of damaged files begin: a node's only volume, or else its root. */
export const dataDirectoryOf = (mounts: readonly Mount[] | string): string =>
  (typeof mounts !== "string" && mounts.length === 1 ? mounts[0]?.target : undefined) ?? "/";
