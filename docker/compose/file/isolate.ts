// Separates a run from the user's data. Faults destroy data, so a run must not write to anything that the user keeps.
//
// A writable bind mount, such as `./data:/var/lib/db`, becomes a volume, which ../copies.ts fills with a copy of the
// folder for each run. An external volume or network is replaced by a new, empty one.
//
// `:ro` does not keep a container from writing to a Unix socket or a FIFO. So within a read-only mount, each folder that
// holds one is covered by a copy too, in which nobody listens. The rest of the mount stays the original, whatever its size.
import { realpathSync } from "node:fs";
import { join, relative } from "node:path";
import { isWithin } from "../../../common/index.js";
import {
  assertSmall,
  hostPathOf,
  isSocketOrDevice,
  maxCopy,
  statsOf,
  waysOutOf,
  writableMountPoints,
  type WayOut,
} from "./host-paths.js";
import { escapeDollars, mapValues, without, type Model, type Mount, type Resource, type Service } from "./model.js";
import { isExternalVolume, type Allowance } from "./safety.js";

/** Maps the key of each volume that holds a copy to the path on this machine that is copied. */
export type Copies = Readonly<Record<string, string>>;

/**
 * Turns each bind mount that a run could change into a volume for a private copy. Mounts within one folder share its
 * copy, each with a `subpath`. A volume cannot be a single file, so a file's copy is stored in its volume under the
 * name `file`, which becomes the subpath. `folder` is the folder of the compose file.
 * Throws UsageError if a copy would be too large.
 */
export function withPrivateCopies(
  model: Model,
  folder: string,
  allowed: readonly Allowance[] = [],
): { readonly model: Model; readonly copies: Copies } {
  const changed = pathsToCopy(model, folder);
  for (const root of changed) assertSmall(root);
  const covers = allowed.includes("sockets-and-devices") ? [] : coversOf(model, changed);

  const roots = outermost([...changed, ...covers.map(({ path }) => path)]);
  const copies = Object.fromEntries(roots.map((root, index) => [`minos-copy-${index + 1}`, root]));

  const services = mapValues(model.services, (service, name) => {
    const { volumes: mounts = [] } = service;
    // A cover for a whole mount needs no mount of its own, because that mount is redirected to the copy.
    const nested = covers
      .filter(({ serviceName, mount }) => serviceName === name && mounts.every(({ target }) => target !== mount.target))
      .map(({ mount }) => mount);
    return { ...service, volumes: [...mounts, ...nested].map((mount) => redirectToCopy(mount, model, copies)) };
  });
  const volumes = { ...model.volumes, ...mapValues(copies, () => ({})) };
  return { model: withReadOnlySubmounts({ ...model, services, volumes }), copies };
}

/** A mount of a file or folder of this machine. */
interface Bind {
  readonly serviceName: string;
  readonly mount: Mount;
  /** The real path on this machine. */
  readonly path: string;
}

function bindsOf(model: Model): readonly Bind[] {
  const binds: Bind[] = [];
  for (const [serviceName, { volumes = [] }] of Object.entries(model.services)) {
    for (const mount of volumes) {
      const path = hostPathOf(mount, model);
      if (path !== null && !isSocketOrDevice(path, mount)) binds.push({ serviceName, mount, path });
    }
  }
  return binds;
}

/** Returns the paths that need a private copy. None of them lies within another. */
function pathsToCopy(model: Model, projectFolder: string): readonly string[] {
  const binds = bindsOf(model);
  // A path needs a copy if a mount may write to it. So does a missing path, even for a read-only mount, because the
  // engine would create a folder there.
  const missing = binds.filter(({ path }) => statsOf(path) === undefined);
  const changed = binds.filter((bind) => bind.mount.read_only !== true || missing.includes(bind));

  // A read-only folder must show what other mounts write into it, so it needs the copy too.
  const showingChanges = binds.filter(({ serviceName, mount, path }) => {
    const liesInside = (bind: Bind): boolean => isWithin(bind.path, path);
    const holdsProject = isWithin(realpathSync(projectFolder), path);
    if (!holdsProject) return changed.some(liesInside);

    // A read-only folder that contains the compose project is mounted for its code, and may be large. It is copied only
    // if the same service also mounts a missing folder inside it. The engine must create a mount point for that folder,
    // and must not do so among the user's files.
    const nested = missing.filter(
      (bind) => bind.serviceName === serviceName && isWithin(bind.mount.target, mount.target),
    );
    return nested.some(liesInside);
  });

  return outermost([...changed, ...showingChanges].map(({ path }) => path));
}

/** Returns the paths that lie within no other, each once. */
const outermost = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths)].filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));

/**
 * Returns a read-only mount for each way out of the mounts that stay originals, because they lie in none of `copied`.
 * Throws UsageError if the copy of such a folder would be too large.
 */
function coversOf(model: Model, copied: readonly string[]): readonly Bind[] {
  const originals = bindsOf(model).filter(({ path }) => !copied.some((root) => isWithin(path, root)));
  // Services often mount the same large folder, which is searched only once.
  const paths = new Set(originals.map(({ path }) => path));
  const waysOut = new Map([...paths].map((path) => [path, waysOutOf(path)]));

  return originals.flatMap(({ serviceName, mount, path }) =>
    (waysOut.get(path) ?? []).flatMap((wayOut) => {
      const inner = escapeDollars(relative(path, wayOut.folder));
      const target = inner === "" ? mount.target : join(mount.target, inner);
      if (isHidden(target, mount, model.services[serviceName] ?? {})) return [];

      assertCoverable(wayOut);
      const cover = { type: "bind", source: escapeDollars(wayOut.folder), target, read_only: true };
      return [{ serviceName, mount: cover, path: wayOut.folder }];
    }),
  );
}

/**
 * Gives each file system that is mounted inside a read-only bind mount a read-only mount of its own. Before version 25,
 * the engine leaves such a file system writable, as it does /sys/fs/cgroup in `/sys:/sys:ro`. Call this on a project
 * that has its private copies, in which each bind mount that is left shows an original.
 */
export function withReadOnlySubmounts(model: Model, mountPoints = writableMountPoints()): Model {
  const binds = bindsOf(model).filter(({ mount }) => mount.bind?.["recursive"] === undefined);

  const services = mapValues(model.services, (service, name) => {
    const submounts = binds
      .filter(({ serviceName }) => serviceName === name)
      .flatMap(({ mount, path }) =>
        mountPoints
          .filter((point) => point !== path && isWithin(point, path) && statsOf(point))
          .map((point) => ({ point, target: join(mount.target, escapeDollars(relative(path, point))) }))
          .filter(({ target }) => !isHidden(target, mount, service))
          .map(({ point, target }) => ({ type: "bind", source: escapeDollars(point), target, read_only: true })),
      );
    return submounts.length === 0 ? service : { ...service, volumes: [...(service.volumes ?? []), ...submounts] };
  });
  return { ...model, services };
}

/** Whether another mount of the service lies over the place `target` within the mount `outer`. */
function isHidden(target: string, outer: Mount, { volumes = [], tmpfs = [] }: Service): boolean {
  const tmpfsTargets = [tmpfs].flat().map((entry) => entry.split(":")[0] ?? "");
  const others = [...volumes.filter((mount) => mount !== outer).map((mount) => mount.target), ...tmpfsTargets];
  return others.some((other) => isWithin(other, outer.target) && isWithin(target, other));
}

function assertCoverable({ folder, socket }: WayOut): void {
  const advice =
    `it needs a copy because :ro does not protect ${socket ?? "a socket in it"}; ` +
    "mount a smaller folder in compose.minos.yml, or accept the risk with --allow sockets-and-devices";
  assertSmall(folder, maxCopy, advice);
}

/**
 * If a mount leads to a path of this machine that is copied, returns a mount of the volume with the copy. If the path
 * is not copied, returns a plain bind mount of it. Any other mount is returned unchanged.
 */
function redirectToCopy(mount: Mount, model: Model, copies: Copies): Mount {
  const { type, target, read_only: isReadOnly = false } = mount;
  const path = hostPathOf(mount, model);
  if (path === null) return mount;

  const copy = Object.entries(copies).find(([, root]) => isWithin(path, root));
  if (copy === undefined || isSocketOrDevice(path, mount))
    return type === "bind"
      ? withSharedLabel(mount)
      : { type: "bind", source: escapeDollars(path), target, read_only: isReadOnly };

  // `source` is the key of the volume with the copy, and `root` the path on this machine that is copied into it.
  const [source, root] = copy;
  const subpath = statsOf(root)?.isFile() === true ? "file" : escapeDollars(relative(root, path));
  // The engine fills an empty volume with the files that the image has at the mount point. A bind mount would hide
  // those files, so a volume that replaces one gets `nocopy`, which turns the filling off.
  const volume = { nocopy: type === "bind", ...(subpath === "" ? {} : { subpath }) };
  return { type: "volume", source, target, read_only: isReadOnly, volume };
}

/** With `:Z`, SELinux would reserve the user's files for the run, and lock the user's own containers out of them. */
const withSharedLabel = (mount: Mount): Mount =>
  mount.bind?.["selinux"] === "Z" ? { ...mount, bind: { ...mount.bind, selinux: "z" } } : mount;

/** Returns the note that tells the user about the copy of a path. */
export function describeCopy(path: string): string {
  if (statsOf(path) === undefined) return `each run gets an empty folder in place of the missing ${path}`;
  return `each run gets a private copy of ${path}`;
}

/**
 * Puts an empty volume or a new network in place of each external one that is not allowed. `notes` tell the user.
 * Also drops what the services tell programs outside the run.
 */
export function withPrivateResources(model: Model, allowed: readonly Allowance[]) {
  const notes: string[] = [];
  const replaceShared = (kind: "volume" | "network", isShared: (resource: Resource) => boolean) =>
    mapValues(model[`${kind}s`], (resource, key): Resource => {
      if (!isShared(resource) || allowed.includes(`external-${kind}s`)) return resource;

      // A volume that is really a bind mount gets a private copy, for which `describeCopy` has a note of its own.
      const isBind = hostPathOf({ type: "volume", source: key, target: "" }, model) !== null;
      if (!isBind) notes.push(`a new, empty ${kind} stands in for ${key}; --allow external-${kind}s uses the real one`);
      return {};
    });

  const networks = replaceShared("network", ({ external, driver }) => external === true || driver === "overlay");
  const volumes = replaceShared("volume", isExternalVolume);

  // A logging driver sends lines from the engine to a server. Labels make a proxy of this machine, such as Traefik, send
  // real requests to a container. They stay only if a service of the project may read them through the engine's socket.
  const dropped = allowed.includes("sockets-and-devices") ? ["logging"] : ["logging", "labels", "label_file"];
  const services = mapValues(model.services, (service) => without(service, ...dropped));
  return { model: { ...model, services, networks, volumes }, notes };
}
